/**
 * Finds the affected versions of which snapshots keep a file. The table of dependencies has no rows for snapshots, so their own rows are
 * read, within a budget. What was not read is a gap.
 */

import type pg from 'pg'
import { type FileRecord, isIndexSet, keyText, type VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import { parseRange } from '../../../protocol/registry/rules/range.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { useOf } from './former-versions.js'
import type { FoundUse } from './uses.js'

interface SnapshotSearchParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'scope' | 'files' | 'version' | 'versions' | 'allVersions' | 'tags'>
  registry: Pick<Registry, 'recorded'>
  gate: Gate
}

/** The database has no rows for the files of a snapshot, so their paths come along. */
export type SnapshotUse = FoundUse & { paths: string[] }

type KeptVersion = VersionKey & { meta: string; paths: string[] }

/** The work for one question, in rows. A lookup and the reading of a package's header count as several. */
const [MOST_ROWS, ROWS_OF_LOOKUP, ROWS_OF_HEADER] = [100_000, 20, 200]
const PAGE = 1000

/** `meant`: the distributions whose snapshots are read whole, since only a package itself tells its source package. */
export async function versionsInSnapshots(
  parts: SnapshotSearchParts,
  principal: Principal,
  { packages }: UseQuestion,
  meant: readonly Format[],
): Promise<{ found: SnapshotUse[]; gaps: Gap[] }> {
  const { metadata, gate } = parts
  const search = new SnapshotSearch(parts, principal)
  const gaps: Gap[] = []
  for (const snapshot of metadata.repositories()) {
    if (!snapshot.snapshot || snapshot.type === 'virtual' || !gate.sees(principal, snapshot)) continue
    const own = packages.filter(({ format }) => format.name === snapshot.format && !format.isPlain)
    try {
      if (!own[0]?.format.advisories?.distribution) for (const one of own) await search.byName(snapshot, one)
      else if (meant.includes(own[0].format)) await search.bySource(snapshot, own)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      const isCut = error.kind === 'too_large'
      gaps.push({ kind: 'unread', reason: isCut ? error.message : `The snapshot ${snapshot.key} cannot be read` })
      if (isCut) break
    }
  }
  return { found: [...search.found.values()], gaps }
}

class SnapshotSearch {
  readonly found = new Map<string, SnapshotUse>()
  readonly #parts: SnapshotSearchParts
  readonly #principal: Principal
  #rows = 0

  constructor(parts: SnapshotSearchParts, principal: Principal) {
    this.#parts = parts
    this.#principal = principal
  }

  async byName(snapshot: RepositoryRecord, asked: AffectedPackage): Promise<void> {
    const { metadata } = this.#parts
    const { scope, type } = snapshot
    const { format, name } = asked
    await this.#spend(snapshot, ROWS_OF_LOOKUP)
    const affected = await this.#withOwnTags(snapshot, asked)
    for await (const version of metadata.versions(scope, name)) {
      await this.#spend(snapshot, 1)
      this.#note(snapshot, affected, { ...version, paths: version.files.map(({ path }) => path) })
    }
    // The files of an upstream, and those of revisions, are in no record of their version.
    if (type !== 'remote' && !format.grammar?.release) return
    for await (const page of this.#files(snapshot, format.grammar?.path?.(name) ?? name))
      for (const file of page) {
        const key = format.grammar?.release?.(file.package) ?? { package: file.package, version: file.version }
        if (file.version === '' || canonicalName(format, key.package) !== name) continue
        const { meta = '' } = (format.grammar?.version && (await metadata.version(scope, name, key.version))) || {}
        this.#note(snapshot, affected, { ...key, meta, paths: [file.path] })
      }
  }

  async bySource(snapshot: RepositoryRecord, packages: readonly AffectedPackage[]): Promise<void> {
    const note = (kept: KeptVersion) => {
      for (const one of packages)
        if (canonicalName(one.format, kept.package) === one.name || kept.meta.includes(one.name))
          this.#note(snapshot, one, kept)
    }
    if (snapshot.type === 'local') {
      for await (const version of this.#parts.metadata.allVersions(snapshot.scope)) {
        await this.#spend(snapshot, 1)
        note({ ...version, paths: version.files.map(({ path }) => path) })
      }
      return
    }
    const held = this.#parts.registry.recorded(snapshot).held()
    for await (const page of this.#files(snapshot, ''))
      for (const file of await this.#notInSource(snapshot, page)) {
        if (file.version === '' || isIndexSet(file.package)) continue
        await this.#spend(snapshot, ROWS_OF_HEADER)
        // Without its bytes, a file would pass for a package without a source package. Opening it throws instead.
        await held.open(file)
        const identity = await held.upstream?.identify?.(file, file.path)
        note({ package: file.package, version: file.version, meta: identity?.meta ?? '', paths: [file.path] })
      }
  }

  /** The files that the source still has were searched there, if the caller sees it. */
  async #notInSource(snapshot: RepositoryRecord, files: FileRecord[]): Promise<FileRecord[]> {
    const { pool, metadata, gate } = this.#parts
    const source = metadata.scope(sourceScope(snapshot))
    if (!source || gate.maySeeMetadataBelow(this.#principal, source, '') !== true) return files
    const { rows } = await pool.query<{ name: string; digest: string }>(
      `select name, digest from record where ${IS_FILE_BY_KEY} and scope = $1 and name = any($2) and value not like '%"removedAt":%'`,
      [source.scope, files.map(({ path }) => path)],
    )
    const digests = new Map(rows.map(({ name, digest }) => [name, digest]))
    return files.filter(({ path, digest }) => digests.get(path) !== digest)
  }

  /** A tag may name another image in the snapshot than it does elsewhere. */
  async #withOwnTags({ scope }: RepositoryRecord, affected: AffectedPackage): Promise<AffectedPackage> {
    const { images, versions, format, name, verdict } = affected
    if (!images || versions === undefined) return affected
    const includes = parseRange(versions, format.grammar ?? {})
    const tags = Object.entries(await this.#parts.metadata.tags(scope, name))
    const digests = new Set(tags.flatMap(([tag, digest]) => (includes(tag) ? digest : [])))
    return { ...affected, verdict: (version) => (digests.has(version) ? 'affected' : verdict(version)) }
  }

  async *#files(snapshot: RepositoryRecord, prefix: string): AsyncGenerator<FileRecord[], void, undefined> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: FileRecord[] = await this.#parts.metadata.files(snapshot.scope, {
        prefix,
        limit: PAGE,
        ...(after !== '' && { after }),
      })
      await this.#spend(snapshot, page.length)
      yield page
      after = page[PAGE - 1]?.path
    }
  }

  #note(snapshot: RepositoryRecord, affected: AffectedPackage, { paths, ...kept }: KeptVersion): void {
    const files = paths.map((path) => ({ path, offered: true as const }))
    const use = useOf(snapshot, affected, { ...kept, files, publishedAt: '', first: 0 })
    if (!use || !this.#parts.gate.maySeeMetadata(this.#principal, snapshot, use.details.path)) return
    const key = `${snapshot.scope} ${keyText(use)}`
    const known = this.found.get(key)
    if (known) known.paths.push(...paths)
    else this.found.set(key, { ...use, paths })
  }

  /** Throws `too_large` when the budget is used up. */
  async #spend({ key }: RepositoryRecord, rows: number): Promise<void> {
    if (pace.isDue) await pace.rest()
    this.#rows += rows
    if (this.#rows > MOST_ROWS)
      throw new RegistryError('too_large', `Not all snapshots were searched: the search ended in ${key}`)
  }
}
