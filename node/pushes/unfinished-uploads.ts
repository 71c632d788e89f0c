/** The copies of the parts of uploads in several requests, until the primary has joined them. An upload with a gap is dropped. */
import type { BodyCopy } from './body-copy.js'

interface CopiedUpload {
  parts: BodyCopy[]
  size: number
  /** The path of the request that brought the last part. */
  path: string
  grownMs: number
}

const IDLE_MS = 3_600_000
/** This limit is for all uploads together. Each part has a few kilobytes in memory. */
const MOST_PARTS = 4096

export class UnfinishedUploads {
  readonly #uploads = new Map<string, CopiedUpload>()
  readonly #nowMs: () => number
  #parts = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Returns true if it has taken the copy over. */
  async add(part: { upload: string; start: number; end: number }, copy: BodyCopy, path: string): Promise<boolean> {
    const { parts = [], size = 0 } = this.#uploads.get(part.upload) ?? {}
    if (part.start !== size || part.end - part.start !== copy.size || this.#parts >= MOST_PARTS) {
      await dropAll(this.take(part.upload))
      return false
    }
    this.#parts++
    this.#uploads.set(part.upload, { parts: [...parts, copy], size: part.end, path, grownMs: this.#nowMs() })
    return true
  }

  /** The caller must drop the parts. */
  take(id: string): BodyCopy[] {
    const parts = this.#uploads.get(id)?.parts ?? []
    this.#uploads.delete(id)
    this.#parts -= parts.length
    return parts
  }

  /** For a request that has failed without telling which upload it belongs to. */
  dropAt(path: string): Promise<void> {
    return this.#dropIf((upload) => upload.path === path)
  }

  dropIdle(): Promise<void> {
    return this.#dropIf(({ grownMs }) => this.#nowMs() - grownMs >= IDLE_MS)
  }

  #dropIf(isOver: (upload: CopiedUpload) => boolean): Promise<void> {
    return dropAll([...this.#uploads].flatMap(([id, upload]) => (isOver(upload) ? this.take(id) : [])))
  }
}

export async function dropAll(copies: readonly BodyCopy[]): Promise<void> {
  for (const copy of copies) await copy.drop()
}
