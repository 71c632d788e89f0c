/** Waits for a state of a fleet, as its metrics show it. Primary and nodes are named by their URLs. */
import { metric } from './rest.js'
import { until } from './until.js'

/** Waits until the nodes have applied the primary's log. */
export async function untilSettled(primary: string, nodes: readonly string[], deadlineMs = 60_000): Promise<void> {
  const number = (await metric(primary, 'cairn_log_number')) ?? Number.NaN
  for (const node of nodes) {
    const caughtUp = async () => ((await metric(node, 'cairn_log_number')) ?? 0) >= number
    await until(caughtUp, { what: `${node} reaching change ${number}`, deadlineMs })
  }
}

/** Waits until every node is connected to every other. */
export async function untilMeshed(nodes: readonly string[]): Promise<void> {
  for (const node of nodes) {
    const all = async () => ((await metric(node, 'cairn_peers')) ?? 0) >= nodes.length - 1
    await until(all, { what: `${node} meeting ${nodes.length - 1} peers`, deadlineMs: 60_000, everyMs: 200 })
  }
}
