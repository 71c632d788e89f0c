/**
 * Writes an object whose length is not known beforehand: parts are uploaded while later ones arrive. Nothing is visible in the bucket until
 * `finish`. A body of one part is not uploaded at all, because its caller may know a better name for it.
 */
import type { CompletedPart } from '@aws-sdk/client-s3'
import type { OpenObject, S3Bucket } from './bucket.js'
import { PART_BYTES, type PartFile, type PartFiles } from './part-files.js'

/** Parts of one object that are uploaded at the same time. */
const AT_ONCE = 4

export interface ObjectWriterParts {
  bucket: S3Bucket
  files: PartFiles
  key: string
  /** Called before the first part is uploaded. */
  onBegin?: (object: OpenObject) => Promise<void>
}

export class ObjectWriter {
  readonly #parts: ObjectWriterParts
  readonly #uploads = new Set<Promise<void>>()
  readonly #uploaded: CompletedPart[] = []
  #part: PartFile
  #object: OpenObject | undefined
  #number = 0
  #size = 0
  #failure: { error: unknown } | undefined

  constructor(parts: ObjectWriterParts) {
    this.#parts = parts
    this.#part = parts.files.create()
  }

  /** Bytes that were pushed. */
  get size(): number {
    return this.#size
  }

  /** The chunk may be reused when this returns. */
  async push(chunk: Uint8Array): Promise<void> {
    for (let rest = chunk; rest.length > 0;) {
      if (this.#part.size === PART_BYTES) await this.#next()
      rest = await this.#part.push(rest)
    }
    this.#size += chunk.length
  }

  /** All bytes, if they are a single part. They are valid while `use` runs. undefined: `finish` is needed. */
  async single<T>(use: (bytes: Uint8Array) => Promise<T>): Promise<T | undefined> {
    if (this.#object) return undefined
    return this.#part.read(use)
  }

  /** The object exists, with all bytes, when this returns. */
  async finish(): Promise<void> {
    if (!this.#object) {
      await this.single((bytes) => this.#parts.bucket.put(this.#parts.key, bytes))
      return
    }
    this.#upload(this.#object)
    await Promise.all(this.#uploads)
    if (this.#failure) throw this.#failure.error
    await this.#parts.bucket.finishParts(this.#object, this.#uploaded, this.#size)
    this.#object = undefined
  }

  /** Must always be called last. Removes what was uploaded, unless the object is finished. */
  async close(): Promise<void> {
    await Promise.all(this.#uploads)
    await this.#part.discard()
    // The bucket may be away. What remains there is removed with the uploads that expire.
    if (this.#object) await this.#parts.bucket.dropParts(this.#object).catch(() => undefined)
  }

  async #next(): Promise<void> {
    if (!this.#object) {
      this.#object = await this.#parts.bucket.beginParts(this.#parts.key)
      await this.#parts.onBegin?.(this.#object)
    }
    this.#upload(this.#object)
    while (this.#uploads.size >= AT_ONCE) await Promise.race(this.#uploads)
    if (this.#failure) throw this.#failure.error
  }

  /** Uploads the current part, and begins another. A failure is thrown by the next call. */
  #upload(object: OpenObject): void {
    const { bucket, files } = this.#parts
    const part = this.#part
    const number = ++this.#number
    this.#part = files.create()
    const upload = part
      .read(async (bytes) => {
        if (!this.#failure) this.#uploaded.push(await bucket.putPart(object, number, bytes))
      })
      .catch((error: unknown) => {
        this.#failure ??= { error }
      })
      .then(() => part.discard())
      .finally(() => this.#uploads.delete(upload))
    this.#uploads.add(upload)
  }
}
