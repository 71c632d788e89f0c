/** Files that the snapshot of a remote repository lists, and that are fetched on their first use. */

import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OwningVersion, UpstreamProtocol } from '../../../protocol/format/upstream.js'
import type { OriginFileRequest } from '../../../protocol/registry/kinds/origin.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import { OfferedFiles, type OfferedFilesParts } from './offered.js'

export interface LateFilesParts extends OfferedFilesParts {
  blobs: Pick<Blobs, 'open' | 'has'>
  ledger: Pick<Ledger, 'commit'>
  /** Author of the changes in the log. */
  by: string
}

export class LateFiles {
  readonly offered: OfferedFiles
  readonly #parts: LateFilesParts

  constructor(parts: LateFilesParts) {
    this.#parts = parts
    this.offered = new OfferedFiles(parts)
  }

  /**
   * Returns the request for the upstream. undefined: none is needed, because the snapshot does not offer the file, or has just got it from
   * its source.
   */
  async request(
    record: RepositoryRecord,
    upstream: UpstreamProtocol,
    wanted: OriginFileRequest,
  ): Promise<OriginFileRequest | undefined> {
    const { metadata, blobs, ledger, by } = this.#parts
    const { scope } = record
    // The source's cache had evicted the bytes before the snapshot was taken.
    if (await metadata.file(scope, wanted.path)) return wanted
    const owner = await this.offered.owner(record, upstream, wanted)
    if (!owner) return undefined
    const fetched = await metadata.file(sourceScope(record), wanted.path)
    if (!fetched || !isPromised(fetched, owner) || !(await blobs.has(fetched.digest)))
      return { ...wanted, owner: async () => owner }
    const { package: name, version, path, digest, size, root, hashes, upstreamAt = '' } = fetched
    const file = { path, digest, size, root, hashes, upstreamAt }
    await ledger.commit({ scope, steps: [{ kind: 'hold', package: name, version, file }], by })
    return undefined
  }
}

/** Returns false if the listing had no hashes, because the source may have another upstream by now. */
function isPromised({ digest, hashes }: FileRecord, { promised = {} }: OwningVersion): boolean {
  const actual: Record<string, string | undefined> = { ...hashes, sha256: digest }
  const compared = Object.entries(promised).filter(([name]) => actual[name] !== undefined)
  return compared.length > 0 && compared.every(([name, hash]) => actual[name] === hash)
}
