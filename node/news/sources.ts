/** The sources of the log: peers that hold at least what this node may see, and the primary. */

import { MAX_PARTS_BYTES } from '../../protocol/contract/log/baseline.js'
import { encodeRangeAsk, MAX_RANGE, MAX_RANGE_ANSWER_BYTES } from '../../protocol/contract/wire/range.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'
import type { Mesh } from '../mesh/mesh.js'
import type { Replica } from '../replica/replica.js'
import type { LogPeer } from './follow.js'
import type { LogSource } from './range-fetch.js'

type Asked = Pick<Mesh, 'peers' | 'request' | 'hubs'>

const IDLE_MS = 5_000
const TAIL_LIMIT_BYTES = 64 * 1024 * 1024
const MAX_NOTE_BYTES = 65_536

/** Hubs first, because they have the newest entries. */
export function logPeers(mesh: Asked, repositories: readonly string[]): (LogPeer & LogSource)[] {
  const hubs = new Set(mesh.hubs())
  return mesh
    .peers()
    .filter((peer) => repositories.every((glob) => peer.repositories.includes(glob) || peer.repositories.includes('*')))
    .sort((one, other) => Number(hubs.has(other.peer)) - Number(hubs.has(one.peer)))
    .map(({ peer }) => ({
      name: peer,
      isHub: hubs.has(peer),
      note: (signal) => mesh.request(peer, 'note', Buffer.of(), { signal, limit: MAX_NOTE_BYTES }),
      tail: (after, limit, signal) =>
        mesh.request(peer, 'log', Buffer.from(JSON.stringify({ after, limit })), { signal, limit: TAIL_LIMIT_BYTES }),
      range: (ask, signal) =>
        mesh.request(peer, 'range', encodeRangeAsk(ask), { signal, limit: MAX_RANGE_ANSWER_BYTES, idleMs: IDLE_MS }),
      baseline: (signal) => mesh.request(peer, 'snapshot', Buffer.of(), { signal, limit: MAX_PARTS_BYTES }),
    }))
}

/**
 * Returns the sources, best first. The primary is asked for the newest few entries by nodes that listen to it, and for entries that no peer
 * has. So it need not serve every node that was away. A hub always asks the primary first, since its region is no further than itself.
 */
export function logSources(
  mesh: Asked,
  link: Pick<PrimaryLink, 'request' | 'reachable'>,
  repositories: readonly string[],
  { target, head }: Pick<Replica, 'target' | 'head'>,
  isHub = false,
): LogSource[] {
  const peers = logPeers(mesh, repositories)
  const primary: LogSource = {
    name: 'primary',
    mayHide: true,
    range: (ask, signal) => {
      const headers = { 'content-type': 'application/json' }
      const body = encodeRangeAsk(ask).toString('utf8')
      return answerOf(link.request('POST', '/fleet/v1/range', { headers, body, signal, idleMs: IDLE_MS }))
    },
    baseline: (signal) => answerOf(link.request('GET', '/fleet/v1/snapshot', { signal, idleMs: IDLE_MS })),
  }
  if (!link.reachable) return peers
  if (isHub) return [primary, ...peers.map((peer) => ({ ...peer, isReserve: true }))]
  const isNear = (target?.checkpoint.number ?? 0) - head.number <= MAX_RANGE
  return isNear && !peers[0]?.isHub ? [primary, ...peers] : [...peers, { ...primary, isReserve: true }]
}

async function* answerOf(answer: ReturnType<PrimaryLink['request']>): AsyncGenerator<Uint8Array, void, undefined> {
  const reply = await answer
  if (reply.status === 200) {
    yield* reply.body
    return
  }
  await reply.body.dump()
  throw new RegistryError(reply.status === 404 ? 'missing' : 'unavailable', `The primary answered ${reply.status}`)
}
