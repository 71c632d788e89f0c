/**
 * Finds the files that a report names. The sender must be allowed to see an input. An output must have been published by the sender's
 * account, according to the log, and the sender's token must be able to publish it. Hidden files get the same answer as missing ones.
 */

import type pg from 'pg'
import type { FileRecord, VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { beginsWith } from '../../../protocol/registry/access/path.js'
import { pathsInScope } from '../../../protocol/registry/access/rule.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import { inFull, readPackage, type ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type BuildFile, type BuildFileParts, buildFilesOf } from './build-file.js'
import { isPublishedBy } from './origin.js'

export interface ReportedFileParts extends BuildFileParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  gate: Gate
  registry: Pick<Registry, 'members' | 'recorded'>
}

export type ReportedInput =
  | { repository: string; path: string; sha256?: string | undefined }
  | ({ repository: string } & VersionKey)
  | { sha256: string }
export type ReportedOutput = ({ repository: string } & VersionKey) | { sha256: string } | { path: string; sha1: string }

interface PlacedFile {
  record: RepositoryRecord
  file: FileRecord
}

/** Copies of the same bytes that are looked at. */
const MOST_COPIES = 100

/** Whether the principal's token permits publishing a file, whatever its user may do by now. */
export function scopesPublish(principal: Principal, record: RepositoryRecord | undefined, path: string): boolean {
  return record !== undefined && pathsInScope(principal, 'write', record).some((prefix) => beginsWith(path, prefix))
}

/** Each method returns undefined if the entry is not known, and no files if it is an index or a layer. */
export class ReportedFiles {
  readonly #parts: ReportedFileParts
  readonly #principal: Principal

  constructor(parts: ReportedFileParts, principal: Principal) {
    this.#parts = parts
    this.#principal = principal
  }

  async input(named: ReportedInput): Promise<BuildFile[] | undefined> {
    if (!('repository' in named)) return this.#describe((await this.#withDigest(named.sha256)).find(this.#maySee))
    const record = this.#repository(named.repository)
    if (!record) return undefined
    // A virtual repository has indexes of its own. Local members answer before remote ones.
    const members = new Set([record, ...this.#parts.registry.members(record).map((member) => member.record)])
    const holders = [...members].sort((a, b) => Number(a.type === 'remote') - Number(b.type === 'remote'))
    return 'path' in named ? this.#downloaded(holders, named.path, named.sha256) : this.#locked(record, holders, named)
  }

  async output(named: ReportedOutput): Promise<BuildFile[] | undefined> {
    const own: BuildFile[][] = []
    for (const placed of await this.#meantBy(named))
      if (await this.#isOwn(placed)) own.push((await this.#describe(placed)) ?? [])
    return own.length === 0 ? undefined : own.flat()
  }

  /** The path may have got other bytes since, or may have been removed. */
  async #downloaded(holders: readonly RepositoryRecord[], path: string, sha256: string | undefined) {
    const { metadata, gate } = this.#parts
    const found: PlacedFile[] = []
    for (const record of holders.filter((one) => gate.maySeeMetadata(this.#principal, one, path))) {
      const file = (await metadata.file(record.scope, path)) ?? (await metadata.removed(record.scope, path))
      if (file) found.push({ record, file })
    }
    const placed = found.find(({ file }) => file.digest === sha256) ?? found[0]
    return (await this.#describe(placed))?.map((file) => ({ ...file, digest: sha256 ?? file.digest }))
  }

  /** A lock file does not say which of several files was installed, and may name what was never downloaded here. */
  async #locked(named: RepositoryRecord, holders: readonly RepositoryRecord[], { package: name, version }: VersionKey) {
    const key = { package: this.#canonical(named, name), version }
    const held = await this.#files(
      `scope = any($1) and value::json ->> 'package' = $2 and value::json ->> 'version' = $3`,
      [holders.map(({ scope }) => scope), key.package, version],
    )
    const seen = held.filter(this.#maySee)
    const holder = holders.find(({ scope }) => seen.some(({ record }) => record.scope === scope))
    const [only, other] = seen.filter(({ record }) => record.scope === holder?.scope)
    if (only && !other) return this.#describe(only)
    return buildFilesOf(this.#parts, (holder ?? named).scope, [{ ...key, path: null, digest: null }])
  }

  async #meantBy(named: ReportedOutput): Promise<PlacedFile[]> {
    if ('repository' in named) return this.#ofVersion(named)
    if ('sha256' in named) return this.#withDigest(named.sha256)
    const scopes = this.#parts.metadata.repositories().map(({ scope }) => scope)
    const files = await this.#files('scope = any($1) and name = $2', [scopes, named.path])
    return files.filter(({ file }) => file.hashes.sha1 === named.sha1)
  }

  async #ofVersion(named: { repository: string } & VersionKey): Promise<PlacedFile[]> {
    const record = this.#repository(named.repository)
    if (record?.type !== 'local') return []
    const version = await this.#version(record, this.#canonical(record, named.package), named.version)
    const files: PlacedFile[] = []
    for (const { path } of version?.files ?? []) {
      const file = await this.#parts.metadata.file(record.scope, path)
      if (file) files.push({ record, file })
    }
    return files
  }

  /** `wanted`: the version as it is recorded or as people know it, or a tag. */
  async #version(record: RepositoryRecord, name: string, wanted: string): Promise<VersionRecord | undefined> {
    const { metadata, registry, formats } = this.#parts
    const format = formats.find((one) => one.name === record.format)
    const revisions = format?.grammar?.revisions?.({ package: name, version: wanted })
    const recorded = registry.recorded(record)
    const recordOf = async (found: ShownVersion | undefined) => found && (await inFull(recorded, found)).record
    if (revisions !== undefined) return recordOf((await readPackage(format, recorded, revisions))?.versions.at(-1))
    const known =
      (await metadata.version(record.scope, name, wanted)) ??
      (await metadata.version(record.scope, name, (await metadata.tag(record.scope, name, wanted)) ?? wanted))
    if (known) return known
    const read = await readPackage(format, recorded, name)
    return recordOf(read?.versions.findLast(({ label }) => label === wanted))
  }

  async #isOwn({ record, file }: PlacedFile): Promise<boolean> {
    const { user } = this.#principal
    if (!user || record.type !== 'local' || record.snapshot || !this.#parts.gate.sees(this.#principal, record))
      return false
    if (!scopesPublish(this.#principal, record, file.path)) return false
    return await isPublishedBy(this.#parts, user, record.scope, file.path)
  }

  #withDigest(digest: string): Promise<PlacedFile[]> {
    return this.#files('digest = $1', [digest])
  }

  async #files(condition: string, values: unknown[]): Promise<PlacedFile[]> {
    const { rows } = await this.#parts.pool.query<{ scope: string; value: string }>(
      `select scope, value from (
         select * from record where kind = 'file' and until is null and ${condition} offset 0) as file
       where value not like '%"removedAt":%' order by since limit ${MOST_COPIES}`,
      values,
    )
    return rows.flatMap(({ scope, value }) => {
      const record = this.#parts.metadata.scope(scope)
      return record ? { record, file: JSON.parse(value) as FileRecord } : []
    })
  }

  async #describe(placed: PlacedFile | undefined): Promise<BuildFile[] | undefined> {
    return placed && (await buildFilesOf(this.#parts, placed.record.scope, [placed.file]))
  }

  readonly #maySee = ({ record, file }: PlacedFile): boolean =>
    this.#parts.gate.maySeeMetadata(this.#principal, record, file.path)

  #repository(key: string): RepositoryRecord | undefined {
    const record = this.#parts.metadata.repository(key)
    return record && this.#parts.gate.sees(this.#principal, record) ? record : undefined
  }

  #canonical(record: RepositoryRecord, name: string): string {
    const format = this.#parts.formats.find((one) => one.name === record.format)
    return format ? canonicalName(format, name) : name
  }
}
