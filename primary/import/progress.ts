/**
 * How far a round is, and how long it will take. A file costs a fixed time, and a time for each byte. Both are fitted to the recent past,
 * so that the estimate stays true when small files are followed by large ones.
 */
import type { ImportProgress } from '../../protocol/rest/shapes/imports.js'
import { fileCountOf, type SourceItem } from './source.js'

export interface WorkAmount {
  files: number
  bytes: number
}

const SAMPLE_MS = 1000
/** The weight that a sample keeps at the next one: it counts for about ten minutes. */
const DECAY = 0.998
/** Until the two costs can be estimated separately, a file counts as this many bytes. */
const FILE_AS_BYTES = 256 * 1024

export class RoundProgress {
  readonly done: WorkAmount = { files: 0, bytes: 0 }
  repository = ''
  readonly #nowMs: () => number
  readonly #onSample: () => void
  /** undefined: the source is still being listed. */
  #left: (WorkAmount & { unsized: number }) | undefined
  /** The bytes received so far of files that are still in flight. */
  readonly #arrived = new Map<SourceItem, number>()
  /** Bytes that were really transferred, without those of files that were here already. */
  #moved = 0
  #sampled = { ms: 0, files: 0, moved: 0 }
  /** Sums of products of files, bytes and time, for least squares. */
  readonly #sums = { ff: 0, fb: 0, bb: 0, ft: 0, bt: 0, f: 0, b: 0, t: 0 }

  constructor(nowMs: () => number, onSample: () => void = () => undefined) {
    this.#nowMs = nowMs
    this.#onSample = onSample
  }

  listed(files: number, bytes: number): void {
    this.done.files += files
    this.done.bytes += bytes
    this.#onSample()
  }

  /** `unsized`: files whose size is not known. */
  beginCopying(work: WorkAmount & { unsized: number }): void {
    Object.assign(this.done, { files: 0, bytes: 0 })
    this.#left = { ...work }
    this.#sampled = { ms: this.#nowMs(), files: 0, moved: 0 }
  }

  async *counted(item: SourceItem, body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of body) {
      this.#arrived.set(item, (this.#arrived.get(item) ?? 0) + chunk.length)
      this.#moved += chunk.length
      this.done.bytes += chunk.length
      if (this.#left && item.size !== undefined) this.#left.bytes -= chunk.length
      this.#sample()
      yield chunk
    }
  }

  /** The file has come, or has failed. */
  ended(item: SourceItem): void {
    const arrived = this.#arrived.get(item) ?? 0
    this.#arrived.delete(item)
    this.done.files += fileCountOf(item)
    if (!this.#left) return
    // The journal counts a waiting item as at least one file.
    this.#left.files -= Math.max(1, fileCountOf(item))
    if (item.size === undefined) this.#left.unsized--
    else this.#left.bytes -= item.size - arrived
    this.#sample()
  }

  get status(): ImportProgress {
    const { done, repository } = this
    if (!this.#left) return { phase: 'listing', repository, done: { ...done }, total: null, seconds_left: null }
    const guessed = (this.#left.unsized * done.bytes) / Math.max(1, done.files + this.#arrived.size)
    const left = { files: Math.max(0, this.#left.files), bytes: Math.max(0, Math.round(this.#left.bytes + guessed)) }
    const total = { files: done.files + left.files, bytes: done.bytes + left.bytes }
    return { phase: 'copying', repository, done: { ...done }, total, seconds_left: this.#secondsFor(left) }
  }

  #sample(): void {
    const now = { ms: this.#nowMs(), files: this.done.files, moved: this.#moved }
    const t = now.ms - this.#sampled.ms
    if (t < SAMPLE_MS) return
    const [f, b] = [now.files - this.#sampled.files, now.moved - this.#sampled.moved]
    const added = { ff: f * f, fb: f * b, bb: b * b, ft: f * t, bt: b * t, f, b, t }
    for (const name of Object.keys(added) as (keyof typeof added)[])
      this.#sums[name] = this.#sums[name] * DECAY + added[name]
    this.#sampled = now
    this.#onSample()
  }

  #secondsFor({ files, bytes }: WorkAmount): number | null {
    const { ff, fb, bb, ft, bt, f, b, t } = this.#sums
    if (t === 0) return null
    const determinant = ff * bb - fb * fb
    const [perFile, perByte] = [(ft * bb - bt * fb) / determinant, (bt * ff - ft * fb) / determinant]
    const isFitted = determinant > 0.5 * ff * bb && perFile >= 0 && perByte >= 0
    const ms = isFitted
      ? files * perFile + bytes * perByte
      : (t * (files * FILE_AS_BYTES + bytes)) / Math.max(1, f * FILE_AS_BYTES + b)
    return Math.ceil(ms / 1000)
  }
}
