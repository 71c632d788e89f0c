/** Counts the pauses that some work offers to other requests, without depending on time: every pause is due. */
import { pace } from '../../protocol/runtime/reading/pace.js'

export async function pausesOf(work: () => Promise<unknown>): Promise<number> {
  let pauses = 0
  const rest = async (): Promise<void> => void pauses++
  Object.defineProperties(pace, {
    isDue: { value: true, configurable: true },
    rest: { value: rest, configurable: true },
  })
  try {
    await work()
  } finally {
    for (const name of ['isDue', 'rest']) Reflect.deleteProperty(pace, name)
  }
  return pauses
}
