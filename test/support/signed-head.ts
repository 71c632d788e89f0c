import { type TestFleet, until } from './fleet.js'

/** Waits until the primary has signed all changes so far. A request for a proof waits only a second, which a busy machine can exceed. */
export async function untilSigned({ api }: TestFleet): Promise<void> {
  const { number } = (await api('GET', '/health')) as { number: number }
  await until(async () => {
    const { checkpoint } = (await api('GET', '/api/v1/log')) as { checkpoint: string }
    return Number(checkpoint.split('\n')[1]) >= number
  })
}
