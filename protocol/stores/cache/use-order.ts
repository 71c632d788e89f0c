/**
 * Stores the order in which blobs were last used in a small file: one digest a line, least recently used first. File times cannot be used
 * for this, since DiskBlobs trusts a verified file only while they do not change. The file is not synced, because losing it costs only a
 * few wrong evictions.
 */
import { createReadStream } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import type { Digest } from '../../contract/records/files.js'
import { DIGEST_BYTES } from './by-use.js'

const LINES_AT_ONCE = 1000

export class BlobUseOrder {
  readonly #path: string
  readonly #onFault: (error: unknown) => void
  #saving: Promise<void> = Promise.resolve()

  constructor(path: string, onFault: (error: unknown) => void) {
    this.#path = path
    this.#onFault = onFault
  }

  /** Calls `each` with the lines of the file, as far as it can be read. */
  async read(each: (digest: Digest) => void): Promise<void> {
    let rest = ''
    try {
      for await (const text of createReadStream(this.#path, 'latin1')) {
        const lines = `${rest}${text}`.split('\n')
        rest = lines.pop() ?? ''
        for (const line of lines) each(line as Digest)
      }
    } catch {
      // A new cache has no such file.
    }
    each(rest as Digest)
  }

  /** `digests`: 32 bytes for each. Resolves when the file has been written or the attempt has failed. */
  save(digests: Buffer): Promise<void> {
    this.#saving = this.#saving
      .then(() => writeFile(`${this.#path}.new`, linesOf(digests)))
      .then(() => rename(`${this.#path}.new`, this.#path))
      .catch(this.#onFault)
    return this.#saving
  }
}

function* linesOf(digests: Buffer): Generator<string, void, undefined> {
  for (let at = 0; at < digests.length;) {
    let text = ''
    for (let line = 0; line < LINES_AT_ONCE && at < digests.length; line++, at += DIGEST_BYTES)
      text += `${digests.toString('hex', at, at + DIGEST_BYTES)}\n`
    yield text
  }
}
