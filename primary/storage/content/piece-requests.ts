/**
 * Fetches pieces of blobs that the primary's disk lost from nodes that may still have them. Requests go out on the nodes' feeds, so that
 * nodes that cannot be dialled help too: to a few nodes first, then to all. A piece is accepted from any node if its proof is right.
 */
import { setTimeout } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import { LEAF_BYTES } from '../../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { MOST_WANTED_LEAVES, type WantedLeaves } from '../../../protocol/contract/wire/wanted.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type BlobPiece, verifyPiece } from '../../../protocol/stores/blobs/piece.js'

/** Sends a request to a node. False: the node may not see the scope. */
type NotifyNode = (wanted: WantedLeaves) => boolean

interface PieceRequest {
  stored: StoredBlob
  answered: (bytes: Uint8Array | undefined) => void
}

/** How many nodes have been asked at the end of each round. */
const ROUNDS = [3, 30, Number.POSITIVE_INFINITY]
const ROUND_MS = 300
const POLL_MS = 100
/** After a request that no node answered, the blob is not requested again for this time, since each reader would wait in vain. */
const GIVEN_UP_MS = 30_000
const GIVEN_UP = 10_000
/** Longest wait for one piece of a whole blob. */
const PIECE_MS = 10_000
const PIECE_BYTES = MOST_WANTED_LEAVES * LEAF_BYTES

export class PieceRequests {
  readonly #nodes = new Set<NotifyNode>()
  readonly #open = new Map<string, Set<PieceRequest>>()
  readonly #givenUp = new LRUCache<Digest, true>({ max: GIVEN_UP, ttl: GIVEN_UP_MS })

  /** Adds a connected node. Returns the function that removes it. */
  listen(tell: NotifyNode): () => void {
    this.#nodes.add(tell)
    this.#givenUp.clear()
    return () => this.#nodes.delete(tell)
  }

  /** Number of connected nodes. */
  get nodes(): number {
    return this.#nodes.size
  }

  /** Waits until this many nodes are connected, or the time is up. Returns how many are. */
  async waitForNodes(count: number, timeoutMs: number): Promise<number> {
    const endMs = Date.now() + timeoutMs
    while (this.nodes < count && Date.now() < endMs) await setTimeout(POLL_MS)
    return this.nodes
  }

  /** Allows a new request for a blob that no node gave. */
  retry(digest: Digest): void {
    this.#givenUp.delete(digest)
  }

  /** Fetches the bytes [start, end) of a blob: a piece of at most 16 leaves. undefined: no node gave them. */
  async fetch(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    if (this.#givenUp.has(stored.digest)) return undefined
    const first = start / LEAF_BYTES
    const { digest, size, root } = stored
    const wanted = { scope, digest, size, root, first, count: Math.ceil(end / LEAF_BYTES) - first }
    const key = keyOf(wanted)
    const requests = this.#open.get(key) ?? new Set()
    const stop = new AbortController()
    const ended = AbortSignal.any([signal, stop.signal])
    const request: PieceRequest = { stored, answered: () => undefined }
    const answer = new Promise<Uint8Array | undefined>((resolve) => {
      request.answered = resolve
    })
    this.#open.set(key, requests.add(request))
    ended.addEventListener('abort', () => request.answered(undefined))
    void this.#sendRequest(wanted, ended).then((told) => told || request.answered(undefined))
    try {
      const bytes = await answer
      if (!bytes) this.#givenUp.set(stored.digest, true)
      return bytes
    } finally {
      stop.abort()
      requests.delete(request)
      if (requests.size === 0) this.#open.delete(key)
    }
  }

  /** Takes a piece that a node sent. False: it was not requested, or its proof is wrong. */
  receive(wanted: Pick<WantedLeaves, 'digest' | 'first'>, piece: BlobPiece): boolean {
    const requests = [...(this.#open.get(keyOf(wanted)) ?? [])]
    const right = requests.filter(({ stored }) => verifyPiece(stored, wanted.first, piece) !== undefined)
    for (const { answered } of right) answered(piece.bytes)
    return right.length > 0
  }

  /** Sends the request to more nodes in each round. False: no node may see the scope. */
  async #sendRequest(wanted: WantedLeaves, signal: AbortSignal): Promise<boolean> {
    const nodes = [...this.#nodes].sort(() => Math.random() - 0.5)
    let told = 0
    for (const most of ROUNDS) {
      while (told < most && nodes.length > 0) if (nodes.pop()?.(wanted)) told++
      if (nodes.length === 0) break
      await setTimeout(ROUND_MS, undefined, { signal }).catch(() => undefined)
      if (signal.aborted) break
    }
    return told > 0
  }
}

/** Bytes of a blob, each piece checked. Throws `missing` if no node gives one. */
export async function* piecesFromNodes(
  stored: StoredBlob,
  scope: string,
  pieceRequests: Pick<PieceRequests, 'fetch'>,
  ...signals: AbortSignal[]
): AsyncGenerator<Uint8Array, void, undefined> {
  for (let start = 0; start < stored.size; start += PIECE_BYTES) {
    const end = Math.min(start + PIECE_BYTES, stored.size)
    const bytes = await pieceRequests.fetch(stored, scope, start, end, deadline(PIECE_MS, ...signals))
    if (!bytes) throw new RegistryError('missing', 'No node has the bytes')
    yield bytes
  }
}

function keyOf({ digest, first }: Pick<WantedLeaves, 'digest' | 'first'>): string {
  return `${digest} ${first}`
}
