/** Notes what one request writes to a blob store, for the node that has forwarded it (wire/receipt.ts). */

import { MOST_RECEIPT_ENTRIES, type ReceiptEntry } from '../../contract/wire/receipt.js'
import type { Blobs, Upload } from './store.js'

/** A multiple of three, so that the base64 of a file begins with that of its beginning. */
export const BEGINNING_BYTES = 48

export class WriteReceipt {
  readonly entries: ReceiptEntry[] = []

  /** The same store, whose writes are noted. */
  watching(blobs: Blobs): Blobs {
    return {
      open: (file, scope) => blobs.open(file, scope),
      has: (digest) => blobs.has(digest),
      write: async (body, options) => {
        let beginning = Buffer.alloc(0)
        async function* watched(): AsyncGenerator<Uint8Array, void, undefined> {
          for await (const chunk of body) {
            const missing = BEGINNING_BYTES - beginning.length
            if (missing > 0) beginning = Buffer.concat([beginning, chunk.subarray(0, missing)])
            yield chunk
          }
        }
        const stored = await blobs.write(watched(), options)
        this.#note({ kind: 'file', digest: stored.digest, beginning: beginning.toString('base64') })
        return stored
      },
      begin: async (id) => this.#watched(await blobs.begin(id)),
      resume: async (id) => {
        const upload = await blobs.resume(id)
        return upload && this.#watched(upload)
      },
    }
  }

  #watched(upload: Upload): Upload {
    const { id } = upload
    return {
      id,
      get offset() {
        return upload.offset
      },
      append: async (body, options) => {
        const start = upload.offset
        const end = await upload.append(body, options)
        this.#note({ kind: 'part', upload: id, start, end })
        return end
      },
      commit: async (options) => {
        const stored = await upload.commit(options)
        this.#note({ kind: 'end', upload: id, digest: stored.digest })
        return stored
      },
      abort: () => {
        this.#note({ kind: 'end', upload: id })
        return upload.abort()
      },
    }
  }

  #note(entry: ReceiptEntry): void {
    if (this.entries.length < MOST_RECEIPT_ENTRIES) this.entries.push(entry)
  }
}
