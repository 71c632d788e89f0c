/**
 * Chooses a base for each large file of one repository's export. A base has crossed with an earlier export or precedes the file in this one,
 * and the exporter may still download it. `cairn export` makes the patches.
 */
import type pg from 'pg'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { LEAST_PATCHED_BYTES } from '../../../protocol/contract/wire/patch.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { type SimilarFilesParts, similarFiles } from '../../../protocol/registry/similar-files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { bestBase } from '../../../protocol/stores/deltas/best-base.js'
import { crossingFingerprint } from '../../../protocol/stores/export/crossed-files.js'
import type { ExportedFile } from '../../../protocol/stores/export/manifest.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { holdersIn } from '../../database/postgres/holders.js'
import { isFileUnchanged } from './changes.js'

export interface ExportBasesParts extends SimilarFilesParts {
  metadata: Metadata
  pool: Pick<pg.Pool, 'query'>
  key: string
  repository: Pick<Repository, 'open'>
  /** The fingerprints of the files that crossed up to the log number `since`. */
  crossed: ReadonlySet<string>
  since: number
  mayDownload: (file: FileRecord) => Promise<boolean>
}

/** The number of candidates whose beginnings are compared. */
const COMPARED = 6

export class ExportBases {
  readonly #parts: ExportBasesParts
  /** The digests of this export's large files so far, by path. */
  readonly #carried = new Map<string, string>()

  constructor(parts: ExportBasesParts) {
    this.#parts = parts
  }

  /** Takes the files in the order of the manifest. */
  async next(file: FileRecord): Promise<ExportedFile['base']> {
    if (file.size < LEAST_PATCHED_BYTES) return undefined
    const base = (await this.#identical(file)) ?? (await this.#similar(file))
    this.#carried.set(file.path, file.digest)
    return base && { path: base.path, size: base.size, sha256: base.digest }
  }

  async #identical({ digest }: FileRecord): Promise<FileRecord | undefined> {
    const { pool, metadata, scope } = this.#parts
    for (const { path } of await holdersIn(pool)(digest, scope)) {
      const twin = await metadata.file(scope, path)
      if (twin?.digest === digest && (await this.#isEligible(twin))) return twin
    }
    return undefined
  }

  async #similar(file: FileRecord): Promise<FileRecord | undefined> {
    const candidates: FileRecord[] = []
    for (const other of await similarFiles(file, this.#parts))
      if ((await this.#isEligible(other)) && candidates.push(other) === COMPARED) break
    try {
      return (await bestBase(file, candidates, (one) => this.#parts.repository.open(one)))?.base
    } catch (error) {
      // The command reports an unreadable file when it downloads it.
      if (error instanceof RegistryError) return undefined
      throw error
    }
  }

  async #isEligible(file: FileRecord): Promise<boolean> {
    const { pool, scope, key, crossed, since, mayDownload } = this.#parts
    const { path, digest } = file
    if (this.#carried.get(path) === digest) return mayDownload(file)
    if (!crossed.has(crossingFingerprint(key, path, digest))) return false
    // The other side has followed the removal of a file that has come back since.
    return (await isFileUnchanged(pool, scope, path, since)) && mayDownload(file)
  }
}
