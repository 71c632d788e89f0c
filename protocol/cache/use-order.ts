/**
 * Stores the order in which blobs were last used in a small file: one digest a line, least recently used first. File times cannot be used
 * for this, since DiskBlobs trusts a verified file only while they do not change. The file is not synced, because losing it costs only a
 * few wrong evictions.
 */
import { readFile, rename, writeFile } from 'node:fs/promises'
import type { Digest } from '../records/files.js'

export class BlobUseOrder {
  readonly #path: string
  readonly #onFault: (error: unknown) => void
  #saving: Promise<void> = Promise.resolve()

  constructor(path: string, onFault: (error: unknown) => void) {
    this.#path = path
    this.#onFault = onFault
  }

  /** Returns the position of a blob in the order. Unknown blobs come last. */
  async read(): Promise<(digest: Digest) => number> {
    const text = await readFile(this.#path, 'utf8').catch(() => '')
    const order = new Map(text.split('\n').map((digest, at) => [digest, at]))
    return (digest) => order.get(digest) ?? Number.MAX_SAFE_INTEGER
  }

  /** Resolves when the file has been written or the attempt has failed. */
  save(digests: Iterable<Digest>): Promise<void> {
    const text = [...digests].join('\n')
    this.#saving = this.#saving
      .then(() => writeFile(`${this.#path}.new`, text))
      .then(() => rename(`${this.#path}.new`, this.#path))
      .catch(this.#onFault)
    return this.#saving
  }
}
