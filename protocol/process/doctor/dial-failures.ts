/** Why a node cannot dial another one, and what the doctor says about it. */
import { z } from 'zod'

const OPEN_MESH_PORT = 'Set CAIRN_MESH_HOST and CAIRN_MESH_PORT, and open that port to other nodes'
const FIREWALL = 'Give the other node a fixed CAIRN_MESH_PORT, and open it in the firewalls on the way'
const CONTAINER =
  'If the other node runs in a container or behind a NAT, publish its CAIRN_MESH_PORT, and name the address outside in CAIRN_MESH_ANNOUNCE'
const FAMILY = 'Give both nodes an address of the same family, and let them listen on it with CAIRN_HOST=::'

const CAUSES = {
  loopback: [
    "is on the other node's own machine, and it listens nowhere else",
    'Start the other node with CAIRN_HOST=::',
  ],
  no_ipv4: ['needs IPv4, which this machine lacks', FAMILY],
  no_ipv6: ['needs IPv6, which this machine lacks', FAMILY],
  no_route: ['cannot be routed to', CONTAINER],
  other_node: ['leads to another node', CONTAINER],
  refused: ['refuses connections', `Check that the other node runs. ${CONTAINER}`],
  silent: ['does not answer', `${FIREWALL}. ${CONTAINER}`],
  unknown_name: ['cannot be resolved', 'Correct CAIRN_MESH_ANNOUNCE or CAIRN_PUBLIC_URLS of the other node'],
  handshake: [
    'answers, but the handshake fails',
    'Check that the port leads to a node of this fleet, and read its log',
  ],
} as const

export type DialCause = keyof typeof CAUSES

export const failedDialSchema = z.object({
  /** Host and port. Only the primary is told, since everybody may read a node's health. */
  address: z.string().max(300).optional(),
  cause: z.enum(Object.keys(CAUSES) as DialCause[]),
})
export type FailedDial = z.infer<typeof failedDialSchema>

/** `other` names the node that was dialled. `text` is empty, or begins with the full stop of the sentence before it. */
export function explainDials(other: string, failures: readonly FailedDial[]): { text: string; remedy: string } {
  if (failures.length === 0) return { text: '', remedy: OPEN_MESH_PORT }
  // A missing family is no obstacle if the nodes have the other one in common.
  const shared = failures.filter(({ cause }) => cause !== 'no_ipv4' && cause !== 'no_ipv6')
  const telling = shared.length > 0 ? shared : failures
  const unnamed = telling.length > 1 ? 'one of its addresses' : 'its address'
  const clauses = new Set(telling.map(({ address = unnamed, cause }) => `${address} ${CAUSES[cause][0]}`))
  const remedies = new Set(telling.flatMap(({ cause }) => CAUSES[cause][1].split('. ')))
  return { text: `. It has tried ${other}: ${[...clauses].join('; ')}`, remedy: [...remedies].join('. ') }
}
