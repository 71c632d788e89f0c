/**
 * Brings one repository back from a backup while the primary runs, by publishing what is missing: an ordinary change of the log for each
 * version, which nodes follow by themselves. The versions, tags and notes of the backup become what they were, as far as the rules of the
 * repository allow it; what was published since stays, down to the single file (grown-version.ts). Stored files are read, and replaced if
 * they are damaged. An interrupted restore is continued by repeating it.
 */

import type pg from 'pg'
import { formats } from '../../../formats/index.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { PackageFile, RecordedFile } from '../../../protocol/contract/records/files.js'
import { isIndexSet, type VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { rowKey, type Tables } from '../../../protocol/contract/records/rows.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { hasReviews, withReviews } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { marked, unmarked } from '../../../protocol/stores/metadata/review-mark.js'
import { sealedStageOf } from '../../../protocol/stores/metadata/sealed-stage.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { connectionUrlOf } from '../../database/postgres/pool.js'
import type { PostgresRows } from '../../database/postgres/rows.js'
import { filesOfReview } from '../../packages/admission/review-blobs.js'
import { includesFile } from '../../packages/admission/versions.js'
import { formerRepository, isSameRepository, type RestorableRepository } from '../../packages/repositories/former.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import { laterFileDates, type VersionFilesParts } from '../../packages/repositories/version-files.js'
import { type MergeTarget, repairOf } from './grown-version.js'
import { type RepositoryQuestion, withBackedUpRepository } from './records.js'
import { reserveLaterPaths, reserveRemovedPaths } from './removed-paths.js'
import { RestoredBytes, type RestoredBytesParts } from './restored-bytes.js'

export interface RepositoryRestoreParts extends RestoredBytesParts {
  declared: DeclaredState
  pool: Pick<pg.Pool, 'query' | 'options'>
  rows: Pick<PostgresRows, 'get' | 'scan'>
  metadata: Metadata
  ledger: Pick<Ledger, 'commit'>
  repositories: Pick<Repositories, 'recreate' | 'update'>
  /** Opens a repository, for formats that sign the entries of their versions. */
  openSingle: (record: RepositoryRecord) => Pick<Repository, 'target'>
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

export type RepositoryRestoreReport = {
  repository: string
  backup: string
  /** Position of the log at which the repository was like that, and the time of that change. */
  number: number
  at: string
  created: boolean
  /** Whether everybody can read the repository now. */
  isPublic: boolean
  /** The repository is remote, and the files that it had stored are not restored. */
  isRemote: boolean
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
    async ({ record: before, grants, metadata, rows, client, point }) => {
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
        isRemote: record.type === 'remote',
      }
      const done = { ...report, versions: 0, restored: 0, refused: 0 }
      // Remote and virtual repositories hold only what upstreams or members have.
      if (record.type !== 'local') return done
      const into = { ...parts, ...options, scope: record.scope }
      await reserveRemovedPaths({ record: before, rows }, into)
      // A copy has no former scopes. The newest comes first, because its bytes were the last that clients got.
      await reserveLaterPaths({ record: before, rows }, (record.formerScopes ?? []).toReversed(), into)
      const source = { format: formats.find(({ name }) => name === record.format), earlier: { metadata, pool: client } }
      const names = metadata.names(before.scope)[Symbol.asyncIterator]()
      const stop = new AbortController()
      const running = AbortSignal.any([signal, stop.signal])
      const work = async () => {
        for (let next = await names.next(); !next.done; next = await names.next()) {
          if (isIndexSet(next.value)) continue
          const one = new PackageRestore(parts, options, {
            record,
            old: before.scope,
            name: next.value,
            done,
            ...source,
          })
          await one.run(running)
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
  /** The records of the backup. */
  earlier: VersionFilesParts & { metadata: Metadata }
  /** undefined: the module of the format is not loaded. */
  format: Format | undefined
  name: string
  done: Pick<RepositoryRestoreReport, 'versions' | 'restored' | 'refused'>
}

class PackageRestore {
  readonly #parts: RepositoryRestoreParts
  readonly #options: RepositoryRestoreOptions
  readonly #package: RestoredPackage
  readonly #bytes: RestoredBytes

  constructor(parts: RepositoryRestoreParts, options: RepositoryRestoreOptions, one: RestoredPackage) {
    this.#parts = parts
    this.#options = options
    this.#package = one
    this.#bytes = new RestoredBytes(parts, options, { scope: one.record.scope, old: one.old })
  }

  async run(signal: AbortSignal): Promise<void> {
    const { old, name, format, earlier } = this.#package
    const before = earlier.metadata
    let some: VersionRecord[] = []
    for await (const version of before.versions(old, name)) {
      signal.throwIfAborted()
      if (!format?.merging?.isTransient?.(version)) some.push(version)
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
    await Promise.all(prepared.map((steps) => steps && this.#commit(steps)))
    for (const [i, version] of versions.entries()) if (!prepared[i]) await this.#merge(version)
    done.versions += versions.length
    this.#options.onProgress(done.versions)
  }

  /** Restores the tags of the package, and the notes on it. */
  async #settle(tags: Record<string, string>, notes: string): Promise<void> {
    const { record, name, format } = this.#package
    const { metadata } = this.#parts
    const now = await metadata.tags(record.scope, name)
    for (const [tag, version] of Object.entries(tags))
      if (now[tag] !== version) await this.#commit([{ kind: 'tag', package: name, tag, version }], { isVersion: false })
    // A package without versions is recorded too, because its name keeps virtual repositories from asking upstreams.
    const present = (await metadata.package(record.scope, name))?.meta
    const meta = format?.merging?.notes?.(present ?? '', notes, Object.keys(tags)) ?? notes
    if (present !== meta)
      await this.#commit([{ kind: 'amend', package: name, version: null, meta }], { isVersion: false })
  }

  /** undefined: the version is there with other files. */
  async #stepsFor(version: VersionRecord): Promise<Step[] | undefined> {
    const { record, name, done } = this.#package
    const now = await this.#parts.rows.get(rowKey('version', record.scope, name, version.version))
    const isSame = now !== undefined && sameFiles(unmarked(now).files, version.files)
    if (now && !now.removedAt && !isSame) return undefined
    const isKept = now?.meta === version.meta || (now && (await this.#hasLaterRevision(version)))
    const amended: Step[] = isKept
      ? []
      : [{ kind: 'amend', package: name, version: version.version, meta: version.meta }]
    const isPresent = isSame && !now.removedAt
    const files = recordedFiles(version)
    if (isPresent && (await this.#bytes.areIntact(files))) return amended
    if (!(await this.#fetchWhole(version))) return []
    // A repair alone is no change of the log, so no commit counts it.
    if (isPresent && amended.length === 0) done.restored++
    if (isPresent) return amended
    if (isSame) return [{ kind: 'restore', package: name, version: version.version }, ...amended]
    return [await this.#publishing(version)]
  }

  /** The files that joined the version later keep their dates, so that retention does not take them for as old as the version. */
  async #publishing(version: VersionRecord): Promise<Step> {
    const { earlier, old } = this.#package
    const dates = await laterFileDates(earlier, old, version)
    const files = version.files.map((file) => {
      const addedAt = dates.get(file.path)
      return addedAt === undefined ? file : { ...file, addedAt }
    })
    // A tag stays with its last allowed image in a copy, too.
    const { formerTags } = version
    return { kind: 'publish', manifest: { ...marked({ ...version, files }), ...(formerTags && { formerTags }) } }
  }

  /** The entry of a version with revisions describes the newest of them. */
  async #hasLaterRevision(version: VersionRecord): Promise<boolean> {
    const { record, old, earlier, format } = this.#package
    const revisions = format?.grammar?.revisions?.(version)
    if (revisions === undefined) return false
    for await (const one of this.#parts.metadata.versions(record.scope, revisions))
      if (!(await earlier.metadata.version(old, revisions, one.version))) return true
    return false
  }

  /** Gives a version that has other files now those that it lacks. The commit is refused if a client changes the package meanwhile. */
  async #merge(version: VersionRecord): Promise<void> {
    const { record, name, done, format } = this.#package
    const { metadata, openSingle } = this.#parts
    const unchanged = { package: name, last: (await metadata.package(record.scope, name))?.last ?? 0 }
    const present = await metadata.version(record.scope, name, version.version)
    const sign: MergeTarget['sign'] = (...asked) => openSingle(record).target?.sign(...asked) ?? refuseSigning(record)
    const repair =
      present && (await repairOf(present, version, { merging: format?.merging, redeploy: record.redeploy, sign }))
    if (!repair) {
      if (await this.#fetchWhole(version)) await this.#commit([await this.#publishing(version)], { unchanged })
      return
    }
    const { steps, returning, taken } = repair
    const staying = recordedFiles(version).filter((file) => includesFile(present.files, file))
    const damaged = (await this.#bytes.areIntact(staying)) ? [] : staying
    if (!(await this.#fetchFor(version, [...damaged, ...returning]))) return
    for (const path of taken)
      this.#options.onRefused(`${label(version)} is already published with other bytes in ${path}`)
    if (taken.length > 0) done.refused++
    else if (steps.length === 0 && damaged.length > 0) done.restored++
    await this.#commit(steps, { unchanged, isVersion: taken.length === 0 })
  }

  /** Like `#fetchFor`, for all files of a version, and for those that a reviewer may bring back. */
  async #fetchWhole(version: VersionRecord): Promise<boolean> {
    if (!(await this.#fetchFor(version, recordedFiles(version)))) return false
    for (const path of await this.#bytes.fetch(filesOfReview(version)))
      this.#options.onRefused(
        `${label(version)} is quarantined, and neither the backup nor a node has the earlier ${path}`,
      )
    return true
  }

  /** Returns false, and counts the version as refused, if nobody has the bytes of one of the files. */
  async #fetchFor(version: VersionRecord, files: readonly RecordedFile[]): Promise<boolean> {
    const lost = await this.#bytes.fetch(files)
    if (lost.length === 0) return true
    this.#package.done.refused++
    this.#options.onRefused(`${label(version)}: neither the backup nor a node has ${lost.join(', ')}`)
    return false
  }

  /** `isVersion`: the outcome counts in the report. */
  async #commit(
    steps: Step[],
    { isVersion = true, ...lock }: Pick<Proposal, 'unchanged'> & { isVersion?: boolean } = {},
  ): Promise<void> {
    const { record, name, done } = this.#package
    if (steps.length === 0) return
    try {
      await this.#parts.ledger.commit({ scope: record.scope, steps, by: this.#options.by, ...lock })
      if (isVersion) done.restored++
    } catch (error) {
      if (!(error instanceof RegistryError && ['conflict', 'missing'].includes(error.kind))) throw error
      if (isVersion) done.refused++
      this.#options.onRefused(`${name}: ${error.message}`)
    }
  }
}

function refuseSigning({ key }: RepositoryRecord): never {
  throw new RegistryError('conflict', `${key} accepts no publishes, so it cannot sign the restored files`)
}

function sameFiles(one: readonly PackageFile[], other: readonly PackageFile[]): boolean {
  const of = (files: readonly PackageFile[]) =>
    files.map((file) => `${file.path} ${'offered' in file ? '' : file.digest}`).sort()
  return of(one).join('\n') === of(other).join('\n')
}

function label({ package: name, version }: Pick<Tables['version'], 'package' | 'version'>): string {
  return version === '' ? name : `${name}@${version}`
}
