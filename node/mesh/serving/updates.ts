/** What a node tells a peer that follows a blob: its pieces, other nodes that want the blob, and that it is still fetching. */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { encodeSwarmNews } from '../../../protocol/contract/wire/swarm.js'
import { pause, type TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import { geometryOf } from '../fetching/pieces.js'
import type { Transfer } from '../fetching/transfer.js'
import type { Roster } from './rosters.js'

/** The least time between two updates; the first ones are the most urgent. */
const [FIRST_NEWS_MS, NEWS_MS] = [5, 100]
/** A peer that waits for this node hears from it at least this often. */
const SIGN_OF_LIFE_MS = 500
const FIRST_PIECES = 16
const NEWS_PIECES = 4096
const NEWS_PEERS = 64

interface NewsParts {
  roster: Roster
  transfer: Transfer | undefined
  stored: StoredBlob
  /** True if the peer waits for this node to fetch the blob. */
  fetch: boolean
  clock: TimerClock
  signal: AbortSignal
}

/**
 * Yields the updates for a peer that follows a blob: first what is here, then pieces as they arrive and other nodes that want the blob.
 * Ends when the transfer fails.
 */
export async function* updates(
  to: string,
  { transfer, stored, fetch, clock, signal, ...parts }: NewsParts,
): AsyncGenerator<Uint8Array, void, undefined> {
  // Only providers introduce nodes to each other. Every other peer would repeat the same names.
  const roster = fetch || !transfer ? parts.roster : { peers: [], joined: new Pulse() }
  let told = transfer?.arrivals.length ?? 0
  const first = roster.peers.slice(0, NEWS_PEERS)
  let introduced = first.length
  yield encodeSwarmNews({
    have: transfer ? transfer.map() : everything(stored),
    peers: first.flatMap((peer) => (peer === undefined || peer === to ? [] : [peer])),
  })
  const due = new Pulse()
  const pulses = transfer ? [roster.joined, transfer.changed, due] : [roster.joined]
  const { pieces } = geometryOf(stored.size)
  // A complete transfer closes at once, before its last pieces have been reported.
  const whole = (): boolean => !transfer || transfer.arrivals.length === pieces
  const change = async (): Promise<void> => {
    const cancel = fetch && !whole() ? clock.after(SIGN_OF_LIFE_MS, () => due.beat()) : undefined
    await Pulse.any(pulses, { signal })
    cancel?.()
  }
  while (!signal.aborted && (whole() || transfer?.open)) {
    if (fetch && transfer?.cutOff) throw cutOff()
    const add = transfer?.arrivals.slice(told, told + NEWS_PIECES) ?? []
    const others = roster.peers.slice(introduced, introduced + NEWS_PEERS)
    told += add.length
    introduced += others.length
    const peers = others.flatMap((peer) => (peer === undefined || peer === to ? [] : [peer]))
    const hasNews = add.length + peers.length > 0
    const fetching = fetch || (hasNews && transfer?.isFedByPrimary) ? transfer?.fetching : undefined
    if (hasNews || fetching) yield encodeSwarmNews({ add, peers, fetching, helps: transfer?.helps ?? false })
    if (hasNews) await pause(clock, told < FIRST_PIECES ? FIRST_NEWS_MS : NEWS_MS, signal)
    else if (told === (transfer?.arrivals.length ?? 0) && introduced === roster.peers.length) await change()
  }
}

function cutOff(): RegistryError {
  return new RegistryError('unavailable', 'This node does not reach the primary')
}

function everything(stored: StoredBlob): { pieceLeaves: number; bitmap: Uint8Array } {
  const { pieces, pieceLeaves } = geometryOf(stored.size)
  return { pieceLeaves, bitmap: new Uint8Array(Math.ceil(pieces / 8)).fill(0xff) }
}
