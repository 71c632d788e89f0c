/** Makes sure that the content store has the bytes of restored files. It takes them from the store itself, the backup or the nodes. */
import type pg from 'pg'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type PieceRequests, piecesFromNodes } from '../../storage/content/piece-requests.js'
import type { SealedBackup } from '../contents/sealed-backup.js'

export interface RestoredBytesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories'>
  blobs: Pick<ContentStore, 'has' | 'check' | 'write' | 'unverified'>
  pieceRequests: Pick<PieceRequests, 'fetch' | 'retry'>
}

interface BytesSource {
  contents: SealedBackup
  signal: AbortSignal
}

/** The scope of the repository now, and in the backup. */
type RestoreScopes = Record<'scope' | 'old', string>

export class RestoredBytes {
  readonly #parts: RestoredBytesParts
  readonly #options: BytesSource
  readonly #scopes: RestoreScopes

  constructor(parts: RestoredBytesParts, options: BytesSource, scopes: RestoreScopes) {
    this.#parts = parts
    this.#options = options
    this.#scopes = scopes
  }

  /** Returns the paths of files whose bytes nobody has. */
  async fetch(files: readonly RecordedFile[]): Promise<string[]> {
    if (files.length === 0) return []
    const kept = await this.#keptDigests(files)
    const lost: string[] = []
    for (const file of files) {
      // The check comes first, because a bucket replaces an object only after a check has found it damaged.
      const isSafe = (await this.areIntact([file])) && kept.has(file.digest)
      if (!isSafe && !(await this.#fetchOne(file))) lost.push(file.path)
    }
    return lost
  }

  async areIntact(files: readonly RecordedFile[]): Promise<boolean> {
    const { blobs } = this.#parts
    try {
      for (const file of files) {
        // A check would ask the nodes for a missing blob, but the backup is nearer.
        if (!(await blobs.has(file.digest))) return false
        for await (const _ of blobs.check(file, this.#scopes.scope, this.#options.signal));
      }
      return true
    } catch (error) {
      return orAbsent(error)
    }
  }

  /** Garbage collection leaves blobs of visible files alone. It may be about to delete others, which are therefore written again. */
  async #keptDigests(files: readonly RecordedFile[]): Promise<Set<string>> {
    const scopes = this.#parts.metadata.repositories().map(({ scope }) => scope)
    const { rows } = await this.#parts.pool.query<{ digest: string }>(
      `select distinct digest from record where kind = 'file' and digest = any($1) and until is null
         and scope = any($2) and value::json ->> 'removedAt' is null`,
      [files.map(({ digest }) => digest), scopes],
    )
    return new Set(rows.map(({ digest }) => digest))
  }

  async #fetchOne(file: RecordedFile): Promise<boolean> {
    const { contents } = this.#options
    const { blobs, pieceRequests } = this.#parts
    const { digest, size, root, hashes } = file
    const expected = { digest, size, root, hashes }
    pieceRequests.retry(digest)
    const sources = [
      () => blobs.unverified(digest),
      () => contents.blob(file),
      ...[this.#scopes.scope, this.#scopes.old].map((scope) => () => piecesFromNodes(expected, scope, pieceRequests)),
    ]
    for (const source of sources) {
      const isThere = await blobs.write(source(), { limit: size, expected }).then(() => true, orAbsent)
      if (isThere) return true
    }
    return false
  }
}

function orAbsent(error: unknown): false {
  // Other errors, such as a full disk, do not mean that the blob is missing.
  const isAbsent =
    error instanceof RegistryError &&
    (['missing', 'corrupt', 'too_large'].includes(error.kind) || error.code === 'blob_missing')
  if (isAbsent) return false
  throw error
}
