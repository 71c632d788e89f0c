/**
 * Spares the download of a large file that the same repository has under another path, as the weights of a forked model are. A listed hash
 * alone must not give access to the bytes of another package, so the upstream has to send a piece from a random place of the file.
 */
import { randomInt } from 'node:crypto'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { FindHolders } from '../../../protocol/rest/api/search.js'
import { collect, copiedChunks } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isDigest } from '../../../protocol/stores/blobs/layout.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamReply } from './client.js'
import { contentRangeOf } from './reply.js'

export interface StoredTwinParts {
  holders: FindHolders
  metadata: Pick<Metadata, 'file'>
  blobs: Pick<Blobs, 'has' | 'open'>
}

const SAMPLE_BYTES = 64 * 1024
const LEAST_BYTES = 16 * SAMPLE_BYTES

interface ListedFile {
  scope: string
  path: string
  sha256: string | undefined
  size: number | undefined
}

export class StoredTwins {
  readonly #parts: StoredTwinParts

  constructor(parts: StoredTwinParts) {
    this.#parts = parts
  }

  /** A reply with the stored bytes in place of the upstream's. undefined: the file must be downloaded. `request` asks the upstream for it. */
  async replyFor(
    file: ListedFile,
    request: (headers: Record<string, string>) => Promise<UpstreamReply | undefined>,
  ): Promise<UpstreamReply | undefined> {
    const twin = await this.#twinOf(file)
    if (!twin) return undefined
    const start = randomInt(twin.size - SAMPLE_BYTES + 1)
    const end = start + SAMPLE_BYTES
    try {
      const stored = await this.#parts.blobs.open(twin, file.scope)
      const expected = await collect(stored.read({ start, end }))
      const reply = await request({ range: `bytes=${start}-${end - 1}` })
      if (!reply || contentRangeOf(reply)?.size !== twin.size) return void reply?.cancel()
      if (!expected.equals(await collect(reply.body, SAMPLE_BYTES))) return undefined
      // The store reuses its buffer, and the clients of an arriving file read earlier chunks.
      const body = copiedChunks(stored.read())
      return { status: 200, url: reply.url, headers: new Map(), body, cancel: () => undefined }
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      return undefined
    }
  }

  async #twinOf({ scope, path, sha256, size = 0 }: ListedFile): Promise<FileRecord | undefined> {
    const { holders, metadata, blobs } = this.#parts
    if (sha256 === undefined || !isDigest(sha256) || size < LEAST_BYTES || !(await blobs.has(sha256))) return undefined
    // A recorded file is fetched again only if its bytes are damaged, and a twin has the same blob.
    if (await metadata.file(scope, path)) return undefined
    const holder = (await holders(sha256, scope)).find((one) => one.scope === scope)
    const twin = holder && (await metadata.file(scope, holder.path))
    return twin?.size === size ? twin : undefined
  }
}
