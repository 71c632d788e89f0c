/** The processor time of a primary that runs without nodes, with everything that it has started, and the end of its background work. */
import type { Cairn } from './cairn.js'
import { commandLine, family, familySeconds, secondsWithEnded } from './proc.js'
import { metric } from './rest.js'
import { pause, until } from './until.js'

const DEADLINE_MS = 1_800_000
/** Longer than the pause between two looks at the queue of the inventory, whose backlog no metric shows. */
const QUIET_MS = 6000
const QUIET_SHARE = 0.02

/** Seconds so far. The other processes are `cairn up` and the primary's children apart from Postgres. */
export async function secondsByRole(cairn: Cairn): Promise<Map<string, number>> {
  const primary = await cairn.primaryPid()
  const seconds = new Map(['the primary', 'Postgres', 'other processes'].map((role) => [role, 0]))
  for (const pid of await family(cairn.dir)) {
    const isPostgres = /^(\S*\/)?postgres[: ]/.test(await commandLine(pid))
    const role = pid === primary ? 'the primary' : isPostgres ? 'Postgres' : 'other processes'
    seconds.set(role, (seconds.get(role) ?? 0) + (await secondsWithEnded(pid)))
  }
  return seconds
}

/** Waits until the followers have taken in the whole log, and all processes have then been quiet for some seconds. */
export async function untilPrimaryIdle({ primary, dir }: Cairn): Promise<void> {
  const isFollowed = async () => (await metric(primary, 'cairn_log_follower_lag')) === 0
  await until(isFollowed, { what: 'the followers catching up', deadlineMs: DEADLINE_MS, everyMs: 3000 })
  const isQuiet = async () => {
    const before = await familySeconds(dir)
    await pause(QUIET_MS)
    return (await familySeconds(dir)) - before < (QUIET_SHARE * QUIET_MS) / 1000
  }
  await until(isQuiet, { what: 'the end of background work', deadlineMs: DEADLINE_MS })
}
