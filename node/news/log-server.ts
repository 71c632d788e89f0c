/** Serves the log to peers: the newest checkpoint, proved ranges, and tails for older versions. */

import type { LogItem } from '../../protocol/contract/log/entry.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import { decodeRangeAsk } from '../../protocol/contract/wire/range.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { RangeAnswerer, shownTo } from '../../protocol/stores/proofs/ranges.js'
import type { ConnectedPeer, Mesh } from '../mesh/mesh.js'
import type { Replica } from '../replica/replica.js'

const MAX_TAIL = 5000
const FEED_LAG_MS = 1000

/**
 * `sees`: true if the peer may see a scope's changes. It must throw if that cannot be decided, since the peer would otherwise lack the
 * omitted entries. `isHub`: gossip can overtake this node's feed, so a request for entries that it lacks waits a moment for them.
 */
export function serveLog(
  mesh: Pick<Mesh, 'handle'>,
  replica: Replica,
  sees: (from: ConnectedPeer, scope: string) => boolean,
  isHub = false,
): void {
  const ranges = new RangeAnswerer(replica.ranges)
  const visible = (from: ConnectedPeer) => (item: LogItem) => shownTo(item, (scope) => sees(from, scope))
  mesh.handle('log', (from, payload) => tail(replica, visible(from), payload))
  mesh.handle('range', async function* (from, payload) {
    const ask = decodeRangeAsk(payload)
    if (isHub) await replica.reached({ epoch: replica.head.epoch, number: ask.length }, FEED_LAG_MS)
    yield await ranges.answer(ask, visible(from))
  })
  mesh.handle('note', async function* () {
    const { target } = replica
    if (!target || target.note === '') return
    yield* beginnings(replica)
    yield encodeFrame({ type: 'checkpoint', note: target.note })
  })
}

/** The missing tail of the log, as far as the peer may see it. */
async function* tail(
  replica: Replica,
  visible: (item: LogItem) => LogItem,
  payload: Buffer,
): AsyncGenerator<Uint8Array, void, undefined> {
  const asked: unknown = JSON.parse(payload.toString('utf8'))
  const { after, limit } = (typeof asked === 'object' && asked !== null ? asked : {}) as {
    after?: unknown
    limit?: unknown
  }
  if (typeof after !== 'number' || typeof limit !== 'number' || !Number.isSafeInteger(after) || after < 0)
    throw new RegistryError('invalid', 'That is no request for a tail of the log')
  const found = await replica.tail(after, Math.min(Math.max(1, limit), MAX_TAIL))
  if (!found) throw new RegistryError('missing', 'There is nothing newer here')
  yield* beginnings(replica)
  for (const item of found.items) yield encodeFrame({ type: 'item', item: visible(item) })
  yield encodeFrame({ type: 'checkpoint', note: found.note })
}

/** Beginnings of epochs, which precede everything that was signed in them. */
function* beginnings(replica: Replica): Generator<Uint8Array, void, undefined> {
  for (const note of replica.beginnings) yield encodeFrame({ type: 'beginning', note })
}
