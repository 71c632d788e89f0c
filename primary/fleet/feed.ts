/**
 * Pushes signed batches of the log to connected nodes, in one stream per node. Entries that the node may not see are sent as leaf
 * hashes. A node that reads slowly gets checkpoints without entries, and fetches the missing part of the log itself, so the queue
 * of each stream is bounded.
 */
import { FLEET } from '../../protocol/contract/records/changes.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import type { SignedBatch, Signer } from '../database/log/signer.js'
import type { PieceRequests } from '../storage/content/piece-requests.js'
import type { ScopeFilter } from './blobs.js'
import type { HoldingsSurvey } from './holdings-survey.js'
import type { LockSurveys } from './lock-surveys.js'

const MAX_QUEUED_BYTES = 4 * 1024 * 1024
const HEARTBEAT_MS = 5_000

export interface FeedParts {
  signer: Signer
  pieceRequests: Pick<PieceRequests, 'listen'>
  holdings: Pick<HoldingsSurvey, 'listen'>
  lockSurveys: Pick<LockSurveys, 'listen'>
  /** Whether the node passes notices on to others. */
  isHub: boolean
}

/**
 * A stream of frames that starts with the newest checkpoint. It ends when the signal is aborted, and when the node is removed, which then
 * learns the reason from the refusal of its next request.
 */
export async function* feed(
  { signer, pieceRequests, holdings, lockSurveys, isHub }: FeedParts,
  sees: ScopeFilter,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const queue = new Queue()
  const stop = signer.onBatch((batch) => queue.add(batch, sees))
  const stopPieceRequests = pieceRequests.listen((wanted) => {
    const may = sees(wanted.scope)
    if (may) queue.push(encodeFrame({ type: 'notice', notice: { wanted } }))
    return may
  })
  const stopSurveys = holdings.listen(
    (asked) => queue.push(encodeFrame({ type: 'notice', notice: { holdings: asked } })),
    isHub,
  )
  const stopLocks = lockSurveys.listen((locks) => queue.push(encodeFrame({ type: 'notice', notice: { locks } })))
  const beat = setInterval(() => queue.push(encodeFrame({ type: 'notice', notice: { heartbeat: true } })), HEARTBEAT_MS)
  const wake = () => queue.wake()
  signal.addEventListener('abort', wake)
  try {
    queue.push(encodeBatch({ items: [], note: signer.latest.note, beginnings: signer.beginnings }, sees))
    while (!signal.aborted && sees(FLEET)) {
      const chunks = queue.take()
      if (chunks) yield* chunks
      else await queue.filled()
    }
  } finally {
    stop()
    stopPieceRequests()
    stopSurveys()
    stopLocks()
    clearInterval(beat)
    signal.removeEventListener('abort', wake)
  }
}

/** A batch as one node may see it. */
export function encodeBatch(batch: Pick<SignedBatch, 'items' | 'note' | 'beginnings'>, sees: ScopeFilter): Buffer {
  const begun = batch.beginnings.map((note) => encodeFrame({ type: 'beginning', note }))
  const frames = batch.items.map(({ scope, item, leaf }) =>
    encodeFrame({ type: 'item', item: sees(scope) ? item : { number: item.number, leaf } }),
  )
  return Buffer.concat([...begun, ...frames, encodeFrame({ type: 'checkpoint', note: batch.note })])
}

class Queue {
  #chunks: Uint8Array[] = []
  #bytes = 0
  #waiting: (() => void) | undefined

  add(batch: SignedBatch, sees: ScopeFilter): void {
    const checkpoint = encodeFrame({ type: 'checkpoint', note: batch.note })
    if (this.#bytes < MAX_QUEUED_BYTES) {
      this.push(encodeBatch(batch, sees))
      return
    }
    // The node reads slowly. It gets the newest checkpoint next, and requests the entries that it lacks.
    this.#chunks = [checkpoint]
    this.#bytes = checkpoint.length
  }

  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
    this.wake()
  }

  take(): Uint8Array[] | undefined {
    if (this.#chunks.length === 0) return undefined
    const taken = this.#chunks
    this.#chunks = []
    this.#bytes = 0
    return taken
  }

  filled(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting = resolve
    })
  }

  wake(): void {
    this.#waiting?.()
    this.#waiting = undefined
  }
}
