/**
 * Brings one repository back from a backup while the primary runs, by publishing what is missing: an ordinary change of the log for each
 * version, which nodes follow by themselves. The versions, tags and notes of the backup become what they were, as far as the rules of the
 * repository allow it; what was published since stays. Stored files are read, and replaced if they are damaged. An interrupted restore is
 * continued by repeating it.
 */

import type pg from 'pg'
import type { ContentStore } from '../../../protocol/blobs/store.js'
import { RegistryError } from '../../../protocol/errors.js'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import type { Ledger } from '../../../protocol/ledger.js'
import { marked, unmarked } from '../../../protocol/metadata/review-mark.js'
import { rowKey, type Tables } from '../../../protocol/metadata/rows.js'
import { sealedStageOf } from '../../../protocol/metadata/sealed-stage.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { Step } from '../../../protocol/records/changes.js'
import type { PackageFile, RecordedFile } from '../../../protocol/records/files.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { recordedFiles } from '../../../protocol/retention.js'
import { hasReviews, withReviews } from '../../../protocol/rules/review.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { connectionUrlOf } from '../../database/postgres/pool.js'
import type { PostgresRows } from '../../database/postgres/rows.js'
import { filesOfReview } from '../../packages/admission/review-blobs.js'
import { formerRepository, isSameRepository, type RestorableRepository } from '../../packages/repositories/former.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import { type PieceRequests, piecesFromNodes } from '../../storage/content/piece-requests.js'
import { type RepositoryQuestion, withBackedUpRepository } from './records.js'
import { reserveRemovedPaths } from './removed-paths.js'

export interface RepositoryRestoreParts {
  declared: DeclaredState
  pool: Pick<pg.Pool, 'query' | 'options'>
  rows: Pick<PostgresRows, 'get'>
  metadata: Metadata
  ledger: Pick<Ledger, 'commit'>
  blobs: Pick<ContentStore, 'has' | 'check' | 'write' | 'unverified'>
  pieceRequests: Pick<PieceRequests, 'fetch' | 'retry'>
  repositories: Pick<Repositories, 'recreate' | 'update'>
}

export interface RepositoryRestoreOptions extends RepositoryQuestion {
  /** Key of a new repository. undefined: the repository itself, which is created again if it was removed. */
  as: string | undefined
  /** Name of the user. */
  by: string
  signal: AbortSignal
  onProgress: (versions: number) => void
  /** Tells why something could not be restored. */
  onRefused: (sentence: string) => void
}

export interface RepositoryRestoreReport extends Record<string, unknown> {
  repository: string
  backup: string
  /** Position of the log at which the repository was like that, and the time of that change. */
  number: number
  at: string
  created: boolean
  /** Whether everybody can read the repository now. */
  isPublic: boolean
  /** Number of versions that the backup has. */
  versions: number
  /** Number of those that were published, changed back or repaired. */
  restored: number
  /** Number of those that are not as in the backup, because a rule forbids it or their bytes are lost. */
  refused: number
}

/** Versions of one package that are prepared at the same time. */
const AT_ONCE = 16
const PACKAGES_AT_ONCE = 8

export async function restoreRepository(
  parts: RepositoryRestoreParts,
  options: RepositoryRestoreOptions,
): Promise<RepositoryRestoreReport> {
  return await withBackedUpRepository(
    connectionUrlOf(parts.pool),
    options,
    async ({ record: before, grants, metadata, rows, point }) => {
      const { as, key, by, backup, signal } = options
      const existing = parts.metadata.repository(as ?? key)
      if (existing) refuseOther(existing, before, as)
      refuseSealedTarget({ key: as ?? key, type: before.type }, parts.metadata)
      // If the database has no trace of the repository, nobody knows who should see it by now.
      const { project: _, ...unowned } = before
      const former = (await formerRepository(parts.pool, before)) ?? { record: { ...unowned, public: false }, grants }
      const record = existing ?? (await parts.repositories.recreate(former, as ?? key, by))
      await parts.declared.adoptRows(parts.pool, record)
      if (hasReviews(before) && !hasReviews(record))
        await parts.repositories.update(record.key, ({ rules }) => ({ rules: withReviews(rules) }), by)
      const report = {
        repository: record.key,
        backup: backup.id,
        ...point,
        created: !existing,
        isPublic: record.public,
      }
      const done = { ...report, versions: 0, restored: 0, refused: 0 }
      // Remote and virtual repositories hold only what upstreams or members have.
      if (record.type !== 'local') return done
      await reserveRemovedPaths({ record: before, rows }, { ...parts, ...options, scope: record.scope })
      const names = metadata.names(before.scope)[Symbol.asyncIterator]()
      const stop = new AbortController()
      const running = AbortSignal.any([signal, stop.signal])
      const work = async () => {
        for (let next = await names.next(); !next.done; next = await names.next()) {
          if (isIndexSet(next.value)) continue
          const one = new PackageRestore(parts, options, { record, old: before.scope, name: next.value, done })
          await one.run(metadata, running)
        }
      }
      // One that fails stops the others, which need the connection to the backup until they end.
      await Promise.all(Array.from({ length: PACKAGES_AT_ONCE }, () => work().catch((error) => stop.abort(error))))
      stop.signal.throwIfAborted()
      return done
    },
  )
}

/** Contents go only into the repository that they come from, and not before people who could not see them there. */
function refuseOther(existing: RestorableRepository, before: RestorableRepository, as: string | undefined): void {
  const { key } = existing
  if (as !== undefined) throw new RegistryError('conflict', `There is a repository ${key} already; choose another key`)
  if (!isSameRepository(existing, before))
    throw new RegistryError(
      'conflict',
      `Another repository has the key ${key} now: restore this one under a new key, with --as (REST: as)`,
    )
  if (existing.public && !before.public)
    throw new RegistryError(
      'conflict',
      `${key} is public now, and was private then: make it private first, or restore it under a new key, with --as`,
    )
}

/** A backup may hold versions that were rolled back or deleted for a reason. */
function refuseSealedTarget(repository: Pick<RepositoryRecord, 'key' | 'type'>, metadata: Metadata): void {
  const stage = sealedStageOf(repository, metadata)
  if (stage)
    throw new RegistryError(
      'forbidden',
      `${repository.key} belongs to the sealed stage ${stage.id}. To restore it, run cairn stage update ${stage.id} --no-sealed first, and seal the stage again afterwards`,
      { code: 'stage_sealed' },
    )
}

interface RestoredPackage {
  /** The repository into which the package is restored. */
  record: RepositoryRecord
  /** Scope of the repository in the backup. */
  old: string
  name: string
  done: Pick<RepositoryRestoreReport, 'versions' | 'restored' | 'refused'>
}

class PackageRestore {
  readonly #parts: RepositoryRestoreParts
  readonly #options: RepositoryRestoreOptions
  readonly #package: RestoredPackage

  constructor(parts: RepositoryRestoreParts, options: RepositoryRestoreOptions, one: RestoredPackage) {
    this.#parts = parts
    this.#options = options
    this.#package = one
  }

  /** `before`: the records of the backup. */
  async run(before: Metadata, signal: AbortSignal): Promise<void> {
    const { old, name } = this.#package
    let some: VersionRecord[] = []
    for await (const version of before.versions(old, name)) {
      signal.throwIfAborted()
      some.push(version)
      if (some.length < AT_ONCE) continue
      await this.#bringBack(some)
      some = []
    }
    await this.#bringBack(some)
    await this.#settle(await before.tags(old, name), (await before.package(old, name))?.meta ?? '')
  }

  /** Versions in the order of their publication. */
  async #bringBack(versions: readonly VersionRecord[]): Promise<void> {
    const { done } = this.#package
    const prepared = await Promise.all(versions.map((version) => this.#stepsFor(version)))
    // The ledger writes what arrives together in one transaction, in this order.
    await Promise.all(prepared.map((steps) => this.#commit(steps)))
    done.versions += versions.length
    this.#options.onProgress(done.versions)
  }

  /** Restores the tags of the package, and the notes on it. */
  async #settle(tags: Record<string, string>, meta: string): Promise<void> {
    const { record, name } = this.#package
    const { metadata } = this.#parts
    const now = await metadata.tags(record.scope, name)
    for (const [tag, version] of Object.entries(tags))
      if (now[tag] !== version) await this.#commit([{ kind: 'tag', package: name, tag, version }], false)
    // A package without versions is recorded too, because its name keeps virtual repositories from asking upstreams.
    if ((await metadata.package(record.scope, name))?.meta !== meta)
      await this.#commit([{ kind: 'amend', package: name, version: null, meta }], false)
  }

  async #stepsFor(version: VersionRecord): Promise<Step[]> {
    const { record, name, done } = this.#package
    const now = await this.#parts.rows.get(rowKey('version', record.scope, name, version.version))
    const isSame = now !== undefined && sameFiles(unmarked(now).files, version.files)
    const amended: Step[] =
      now?.meta === version.meta ? [] : [{ kind: 'amend', package: name, version: version.version, meta: version.meta }]
    const isPresent = isSame && !now.removedAt
    const files = recordedFiles(version)
    if (isPresent && (await this.#areIntact(files))) return amended
    const lost = await this.#fetchBytes(files)
    if (lost.length > 0) {
      done.refused++
      this.#options.onRefused(`${label(version)}: neither the backup nor a node has ${lost.join(', ')}`)
      return []
    }
    for (const path of await this.#fetchBytes(filesOfReview(version)))
      this.#options.onRefused(
        `${label(version)} is quarantined, and neither the backup nor a node has the earlier ${path}`,
      )
    // A repair alone is no change of the log, so no commit counts it.
    if (isPresent && amended.length === 0) done.restored++
    if (isPresent) return amended
    if (isSame) return [{ kind: 'restore', package: name, version: version.version }, ...amended]
    // A tag stays with its last allowed image in a copy, too.
    const { formerTags } = version
    return [{ kind: 'publish', manifest: { ...marked(version), ...(formerTags && { formerTags }) } }]
  }

  async #commit(steps: Step[], isVersion = true): Promise<void> {
    const { record, name, done } = this.#package
    if (steps.length === 0) return
    try {
      await this.#parts.ledger.commit({ scope: record.scope, steps, by: this.#options.by })
      if (isVersion) done.restored++
    } catch (error) {
      if (!(error instanceof RegistryError && ['conflict', 'missing'].includes(error.kind))) throw error
      if (isVersion) done.refused++
      this.#options.onRefused(`${name}: ${error.message}`)
    }
  }

  /** Returns the paths of files whose bytes nobody has. */
  async #fetchBytes(files: readonly RecordedFile[]): Promise<string[]> {
    if (files.length === 0) return []
    const kept = await this.#keptDigests(files)
    const lost: string[] = []
    for (const file of files) {
      // The check comes first, because a bucket replaces an object only after a check has found it damaged.
      const isSafe = (await this.#areIntact([file])) && kept.has(file.digest)
      if (!isSafe && !(await this.#fetch(file))) lost.push(file.path)
    }
    return lost
  }

  async #areIntact(files: readonly RecordedFile[]): Promise<boolean> {
    const { blobs } = this.#parts
    try {
      for (const file of files) {
        // A check would ask the nodes for a missing blob, but the backup is nearer.
        if (!(await blobs.has(file.digest))) return false
        for await (const _ of blobs.check(file, this.#package.record.scope, this.#options.signal));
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

  async #fetch(file: RecordedFile): Promise<boolean> {
    const { contents } = this.#options
    const { blobs, pieceRequests } = this.#parts
    const { digest, size, root, hashes } = file
    const expected = { digest, size, root, hashes }
    pieceRequests.retry(digest)
    const sources = [
      () => blobs.unverified(digest),
      () => contents.blob(file),
      ...[this.#package.record.scope, this.#package.old].map(
        (scope) => () => piecesFromNodes(expected, scope, pieceRequests),
      ),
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

function sameFiles(one: readonly PackageFile[], other: readonly PackageFile[]): boolean {
  const of = (files: readonly PackageFile[]) =>
    files.map((file) => `${file.path} ${'offered' in file ? '' : file.digest}`).sort()
  return of(one).join('\n') === of(other).join('\n')
}

function label({ package: name, version }: Pick<Tables['version'], 'package' | 'version'>): string {
  return version === '' ? name : `${name}@${version}`
}
