/**
 * The bytes of a file that is still arriving at the primary (protocol/contract/wire/arriving.ts). They come from the primary, from the file's home in
 * this site or region, or, once it is recorded, through the mesh. Whenever one of these stops, the next goes on at the same byte. While the file has no
 * reader here, it leaves the line to others. The caller compares the digest of the whole with the record.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { ARRIVING_HEADERS, type ArrivingAsk, confirmedBlocks } from '../../protocol/contract/wire/arriving.js'
import type { ByteRange, Bytes } from '../../protocol/runtime/bytes.js'
import { copiedChunks } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Pulse } from '../../protocol/runtime/pulse.js'
import { interruption, resumed } from '../../protocol/stores/blobs/resumed.js'
import { isNearlyHere } from '../cache/upstream-arrivals.js'
import type { LinkReply } from '../link/link.js'
import type { SiteArrivals } from './site-arrivals.js'

export interface ArrivingFileParts {
  scope: string
  path: string
  /** The file takes the place of a held one. No client waits for that, so it never pauses. */
  isReplacement: boolean
  /** Throws for statuses from 400 on, except 404. */
  request: (ask: ArrivingAsk, signal: AbortSignal) => Promise<LinkReply>
  thinLine: Pick<ArrivingAsk, 'rate' | 'least'> | undefined
  site: Pick<SiteArrivals, 'homeOf' | 'read'> | undefined
  /** The file's record: the one that a 204 names, or without a reply the one that this node has by now. */
  record: (reply?: LinkReply) => Promise<StoredBlob | undefined>
  open: (blob: StoredBlob) => Promise<Bytes>
  /** Called for all bytes from the primary, and delays them as the bandwidth limits demand. */
  received: (bytes: number) => Promise<void>
  /** Called for bytes that have waited for nothing but the line, with the time since which they did. */
  crossedLine: (bytes: number, sinceMs: number) => void
  now: () => number
  /** Aborted when the node stops. */
  ending: AbortSignal
}

type Chunks = AsyncIterable<Uint8Array>

/** A smaller rest is fetched even without a reader. */
const LEAST_PAUSED_BYTES = 1_048_576
/** A file without a reader is dropped after this long. The primary goes on with it. */
const PAUSED_MS = 60_000
const LOOK_MS = 100

export class ArrivingFile {
  size: number | undefined
  /** undefined: the primary is of an earlier version, and sends the file only whole. */
  tag: string | undefined
  /** The primary sends only slices, because the record is near. */
  isHeldUp = false
  readonly #parts: ArrivingFileParts
  readonly #awaited = new Pulse()
  #home: string | undefined
  #stop = new AbortController()
  #isPaused = false
  #at = 0
  #begunMs = 0

  constructor(parts: ArrivingFileParts) {
    this.#parts = parts
    this.#home = parts.site?.homeOf(parts.scope, parts.path)
  }

  /** Sends the first request. */
  async begin(): Promise<LinkReply> {
    const reply = await this.#request(0, this.#stop.signal)
    this.#begunMs = performance.now()
    const { tag, size } = ARRIVING_HEADERS
    this.tag = reply.headers[tag]?.toString()
    const length = Number(reply.headers[this.tag === undefined ? 'content-length' : size])
    this.size = Number.isSafeInteger(length) ? length : undefined
    return reply
  }

  /** The whole file, beginning with the reply of `begin`. The chunks stay valid. */
  async *body(reply: LinkReply): AsyncGenerator<Uint8Array, void, undefined> {
    const first = this.#chunksOf(reply, 0, this.#stop.signal)
    for await (const chunk of resumed({ ...this.#retries, start: 0, first, open: (at) => this.#rest(at) })) {
      this.#at += chunk.length
      yield chunk
    }
  }

  /** A client's range, which the primary may pass on to the upstream. */
  async *part({ start, end }: ByteRange): AsyncGenerator<Uint8Array, void, undefined> {
    if (this.tag === undefined) return
    const stop = new AbortController()
    try {
      const reply = await this.#parts.request({ tag: this.tag, from: start, to: end }, stop.signal)
      const blob = reply.status === 204 ? await this.#parts.record(reply) : undefined
      if (blob && isNearlyHere(this.size, { bytes: this.#at, ms: performance.now() - this.#begunMs })) return
      if (blob) yield* (await this.#recordedBytes(blob, { start, end }, stop.signal)) ?? []
      else if (this.#isSameVersion(reply)) yield* this.#fromPrimary(reply)
    } finally {
      stop.abort()
    }
  }

  setAwaited(isAwaited: boolean): void {
    const isLarge = (this.size ?? Number.POSITIVE_INFINITY) - this.#at >= LEAST_PAUSED_BYTES
    this.#isPaused = !isAwaited && isLarge && this.tag !== undefined && !this.#parts.isReplacement
    if (this.#isPaused) this.#stop.abort(interruption())
    else this.#awaited.beat()
  }

  get #retries(): { isPassing: (error: unknown) => boolean; pause: (ms: number) => Promise<void> } {
    const { ending } = this.#parts
    return {
      isPassing: (error) => !ending.aborted && (!(error instanceof RegistryError) || error.kind === 'unavailable'),
      pause: (ms) => delay(ms, undefined, { signal: ending }),
    }
  }

  #request(from: number, signal: AbortSignal): Promise<LinkReply> {
    const { request, thinLine } = this.#parts
    return request({ from, tag: this.tag, ...thinLine, near: this.#home === undefined ? undefined : 1 }, signal)
  }

  async #rest(start: number): Promise<Chunks | undefined> {
    const { record, ending } = this.#parts
    if (this.#isPaused) await this.#awaited.next({ signal: ending, timeoutMs: PAUSED_MS })
    if (this.#isPaused) return undefined
    this.#stop = new AbortController()
    const { signal } = this.#stop
    let blob = await record()
    if (!blob && this.tag !== undefined) {
      const reply = await this.#request(start, signal)
      if (this.#isSameVersion(reply)) return this.#chunksOf(reply, start, signal)
      if (reply.status === 204) blob = await record(reply)
      else this.#stop.abort()
    }
    this.isHeldUp = false
    return blob && this.#recordedBytes(blob, { start, end: blob.size }, signal)
  }

  #isSameVersion({ status, headers }: LinkReply): boolean {
    return status === 200 && headers[ARRIVING_HEADERS.tag] === this.tag
  }

  async #recordedBytes(blob: StoredBlob, range: ByteRange, signal: AbortSignal): Promise<Chunks | undefined> {
    if (blob.size !== (this.size ?? blob.size) || range.start > blob.size) return undefined
    return copiedChunks((await this.#parts.open(blob)).read(range, signal))
  }

  async *#chunksOf(reply: LinkReply, from: number, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const kind = reply.headers[ARRIVING_HEADERS.body]
    this.isHeldUp = kind === 'slice'
    try {
      if (kind === 'hashes') yield* this.#fromHome(reply, from, signal)
      else yield* this.#measured(this.#fromPrimary(reply))
    } catch (error) {
      throw signal.aborted ? interruption() : error
    }
    if (kind === 'slice') throw interruption()
  }

  async *#fromPrimary({ body }: LinkReply): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of body) {
      await this.#parts.received(chunk.length)
      yield chunk
    }
  }

  /** A home that fails is not asked again for this file. */
  async *#fromHome(reply: LinkReply, from: number, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const { site, scope, path } = this.#parts
    const [home, tag] = [this.#home, this.tag]
    if (!site || home === undefined || tag === undefined)
      throw new RegistryError('upstream', 'The primary sent hashes that were not asked for')
    try {
      yield* confirmedBlocks(site.read(home, { scope, path, tag, from }, signal), this.#fromPrimary(reply))
    } catch {
      if (!signal.aborted) this.#home = undefined
      throw interruption()
    }
  }

  /** Once the file is recorded, its rest shows how fast the line is. A node that fetches only such files learns that in no other way. */
  async *#measured(chunks: Chunks): AsyncGenerator<Uint8Array, void, undefined> {
    const { record, crossedLine, now } = this.#parts
    let lookMs = now() + LOOK_MS
    let recordedMs: number | undefined
    for await (const chunk of chunks) {
      if (recordedMs === undefined && now() >= lookMs) {
        if (await record()) recordedMs = now()
        lookMs = now() + LOOK_MS
      }
      if (recordedMs !== undefined) crossedLine(chunk.length, recordedMs)
      yield chunk
    }
  }
}
