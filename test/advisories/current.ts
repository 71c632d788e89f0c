/**
 * Who-uses and the lists of advisories wait two seconds for the newest changes, which a busy machine can exceed. Their answer then says so,
 * and asks the caller to ask again.
 */
import { type TestFleet, until } from '../support/fleet.js'

function saysBehind(answer: unknown): boolean {
  return JSON.stringify(answer).includes('are still being read')
}

/** Returns the first answer that has taken in all changes. The contents of versions may still be unread. */
export async function currentAnswer<T>(
  ask: () => Promise<T>,
  isBehind: (answer: T) => boolean = saysBehind,
): Promise<T> {
  let answer: T = await ask()
  if (isBehind(answer))
    await until(async () => {
      answer = await ask()
      return !isBehind(answer)
    })
  return answer
}

/** Waits until who-uses has taken in all changes so far. */
export async function untilCurrent({ api }: Pick<TestFleet, 'api'>): Promise<void> {
  await currentAnswer(() => api('GET', '/api/v1/who-uses?q=absent'))
}
