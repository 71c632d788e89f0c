/** Waits for a state of a fleet, as its metrics show it. Primary and nodes are named by their URLs. */
import { cpuSeconds } from './proc.js'
import { metric } from './rest.js'
import { pause, until } from './until.js'

/** Waits until the nodes have applied the primary's log, and have loaded all records. */
export async function untilSettled(primary: string, nodes: readonly string[], deadlineMs = 60_000): Promise<void> {
  const number = (await metric(primary, 'cairn_log_number')) ?? Number.NaN
  for (const node of nodes) {
    const caughtUp = async () =>
      ((await metric(node, 'cairn_log_number')) ?? 0) >= number && !(await metric(node, 'cairn_records_borrowed'))
    await until(caughtUp, { what: `${node} reaching change ${number}`, deadlineMs })
  }
}

/** Waits until these processes have finished their background work: together they use less than a twentieth of a core for two seconds. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  const used = async () => (await Promise.all(pids.map(cpuSeconds))).reduce<number>((sum, one = 0) => sum + one, 0)
  const isIdle = async () => {
    const before = await used()
    await pause(2000)
    return (await used()) - before < 0.1
  }
  await until(isIdle, { what: 'the end of background work', deadlineMs: 3_600_000 })
}

/** Waits until every node is connected to every other. */
export async function untilMeshed(nodes: readonly string[], deadlineMs = 60_000): Promise<void> {
  for (const node of nodes) await untilPeers(node, nodes.length - 1, deadlineMs)
}

export async function untilPeers(node: string, peers: number, deadlineMs: number): Promise<void> {
  const hasMet = async () => ((await metric(node, 'cairn_peers')) ?? 0) >= peers
  await until(hasMet, { what: `${node} meeting ${peers} peers`, deadlineMs, everyMs: 400 })
}
