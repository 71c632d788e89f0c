/**
 * Answers questions about the space that repositories, packages and versions occupy. The work for an answer grows with what it lists, not
 * with the registry.
 */
import type pg from 'pg'
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import type { LabelledVersion, RetainablePackage, RetainableVersion } from '../../../protocol/format/retainable.js'
import { LargePackages } from '../../../protocol/registry/catalogue/large-packages.js'
import { newestFirst } from '../../../protocol/registry/catalogue/newest.js'
import { needsOf } from '../../../protocol/registry/catalogue/reader.js'
import { retainable } from '../../../protocol/registry/retention/retention.js'
import { firstPage } from '../../../protocol/rest/shapes/page.js'
import { cursorAt, placeOf } from '../../../protocol/runtime/cursor.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isAmong } from '../../database/postgres/among.js'
import { freedByEach } from './freed-bytes.js'
import type { StoredUsage } from './stored-usage.js'

export interface SpaceUse {
  /** Total size of all files. */
  bytes: number
  /** Bytes that deleting all of them would free. The rest is also used by other repositories or packages that the reader may see. */
  ownBytes: number
}

export interface RepositoryUse extends SpaceUse {
  files: number
  /** Like `bytes`, with files of the same content counted once. */
  storedBytes: number
  /** Growth of `storedBytes` in the given number of days; undefined if that is not known. */
  grownBytes: number | undefined
  /** ISO 8601. undefined: no download is known. */
  usedAt: string | undefined
}

export interface PackageUse extends SpaceUse {
  package: string
  files: number
  usedAt: string | undefined
}

export interface VersionUse extends SpaceUse {
  version: string
  tags: readonly string[]
  publishedAt: string
}

export interface UsagePage {
  after?: string | undefined
  limit: number
  /** Repositories that the reader may see. Only they count as other users of the same bytes. undefined: all. */
  seen?: readonly RepositoryRecord[] | undefined
}

export type PackageOrder = 'largest' | 'least_used'

export interface UsageReportsParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'version' | 'file'>
  stored: Pick<StoredUsage, 'catchUp'>
  formats: readonly Format[]
  /** Opens a local or remote repository. */
  open: (record: RepositoryRecord) => Repository
  nowMs: () => number
}

const DAY_MS = 86_400_000
/** The order of the rows, and which rows follow the last one of a page: $3 is its value, $4 its package. */
const ORDERS: Record<PackageOrder, { by: string; follows: string }> = {
  largest: {
    by: 'bytes desc, package',
    follows: 'bytes <= $3::bigint and (bytes < $3::bigint or package > $4)',
  },
  least_used: {
    by: 'used_at nulls first, package',
    follows: `case when $3::timestamptz is null then used_at is not null or package > $4
      else used_at > $3::timestamptz or (used_at = $3::timestamptz and package > $4) end`,
  },
}
const PLACES = {
  largest: z.tuple([z.number(), z.string()]),
  least_used: z.tuple([z.iso.datetime().nullable(), z.string()]),
}

export class UsageReports {
  readonly #parts: UsageReportsParts
  readonly #largePackages = new LargePackages<RetainablePackage<LabelledVersion>>()

  constructor(parts: UsageReportsParts) {
    this.#parts = parts
  }

  /** Returns the use by scope. Repositories that never had a file are left out. */
  async repositories(scopes: readonly string[], days: number): Promise<Map<string, RepositoryUse>> {
    const { pool, stored, nowMs } = this.#parts
    await stored.catchUp()
    type Row = Record<'scope' | 'files' | 'bytes' | 'stored_bytes' | 'own_bytes', string> & {
      before: string | null
      used_at: Date | null
    }
    const { rows } = await pool.query<Row>({
      name: 'usage_of_repositories',
      text: `select scope, files, bytes, stored_bytes, own_bytes,
               (select d.stored_bytes from repository_use_day d where d.scope = r.scope and day <= $2 order by day desc limit 1) as before,
               (select used_at from package_use p where p.scope = r.scope and used_at is not null order by used_at desc limit 1) as used_at
             from repository_use r where scope = any($1)`,
      values: [scopes, new Date(nowMs() - days * DAY_MS).toISOString().slice(0, 10)],
    })
    const useOf = (row: Row): RepositoryUse => ({
      files: Number(row.files),
      bytes: Number(row.bytes),
      storedBytes: Number(row.stored_bytes),
      ownBytes: Number(row.own_bytes),
      grownBytes: row.before === null ? undefined : Number(row.stored_bytes) - Number(row.before),
      usedAt: row.used_at?.toISOString(),
    })
    return new Map(rows.map((row) => [row.scope, useOf(row)]))
  }

  async packages(
    { scope, format }: RepositoryRecord,
    { order, after, limit, seen }: UsagePage & { order: PackageOrder },
  ): Promise<{ items: PackageUse[]; next: string | null }> {
    const { pool, stored, formats } = this.#parts
    await stored.catchUp()
    type Row = { package: string; files: string; bytes: string; used_at: Date | null }
    const { by, follows } = ORDERS[order]
    const found = await pool.query<Row>({
      name: `usage_of_packages_${order}${after === undefined ? '' : '_after'}`,
      text: `select package, files, bytes, used_at from package_use
             where scope = $1 ${after === undefined ? '' : `and (${follows})`} order by ${by} limit $2`,
      values: [scope, limit + 1, ...(after === undefined ? [] : placeOf<unknown[]>(after, PLACES[order]))],
    })
    const { items: rows, next } = firstPage(found.rows, limit, (last) =>
      cursorAt([order === 'largest' ? Number(last.bytes) : (last.used_at?.toISOString() ?? null), last.package]),
    )
    const { parts } = formats.find(({ name }) => name === format) ?? {}
    const names = rows.flatMap((row) =>
      (parts?.namesOf(row.package) ?? [row.package]).map((recorded) => [row.package, recorded] as const),
    )
    const needed = await pool.query<{ package: string; bytes: string }>({
      name: 'usage_of_packages_shared',
      // Deleting a package frees each of its blobs once, unless another package has the blob too.
      text: `with names as (select known, array_agg(recorded) as own from unnest($2::text[], $3::text[]) as t(known, recorded) group by known)
             select known as package, sum(size * (files - (not exists (
               select from shared_blob as other where other.digest = held.digest and (scope <> $1 or package <> all(own))
                 and ($4::text[] is null or ${isAmong('scope', '$4')}) offset 0))::int)) as bytes
             from names cross join lateral (
               select digest, size, sum(files) as files from shared_blob where scope = $1 and package = any(own) group by digest, size
             ) as held group by known`,
      values: [
        scope,
        names.map(([known]) => known),
        names.map(([, recorded]) => recorded),
        seen?.map((record) => record.scope) ?? null,
      ],
    })
    const notFreed = new Map(needed.rows.map((row) => [row.package, Number(row.bytes)]))
    const items = rows.map((row) => ({
      package: row.package,
      files: Number(row.files),
      bytes: Number(row.bytes),
      ownBytes: Math.max(0, Number(row.bytes) - (notFreed.get(row.package) ?? 0)),
      usedAt: row.used_at?.toISOString(),
    }))
    return { items, next }
  }

  /** The versions of a package in a local repository, newest first. `after`: the last version of the page before. */
  async versions(
    record: RepositoryRecord,
    name: string,
    { after, limit, seen }: UsagePage,
  ): Promise<{ items: VersionUse[]; next: string | null }> {
    const { pool, metadata, formats, open } = this.#parts
    const format = formats.find((one) => one.name === record.format)
    if (!format || record.type !== 'local') return { items: [], next: null }
    const repository = open(record)
    const found = await this.#largePackages.get(repository, name, () => sortedPackage(format, repository, name))
    if (!found) return { items: [], next: null }
    const start = after === undefined ? 0 : found.versions.findIndex((one) => one.record.version === after) + 1
    const page = found.versions.slice(start, start + limit + 1)
    const { items, next } = firstPage(page, limit, (one) => one.record.version)
    const removals = await Promise.all(
      items.map(async ({ record: { version } }) => (await found.removal(new Set([version]))).get(version) ?? []),
    )
    const freed = await freedByEach({ pool, metadata, seen }, record.scope, removals)
    const useOf = async (version: LabelledVersion, i: number): Promise<VersionUse> => ({
      version: version.label,
      tags: version.tags,
      publishedAt: version.record.publishedAt,
      bytes: await this.#bytesOf(repository, version),
      ownBytes: sum([...(freed[i]?.values() ?? [])]),
    })
    return { items: await Promise.all(items.map(useOf)), next }
  }

  /** The size of a version's own files, and of those that it needs. */
  async #bytesOf(repository: Repository, version: RetainableVersion): Promise<number> {
    const sizeAt = async (path: string) => (await this.#parts.metadata.file(repository.record.scope, path))?.size ?? 0
    const others = await Promise.all((await needsOf(version, repository)).map(sizeAt))
    return sum([...version.record.files.map((file) => ('size' in file ? file.size : 0)), ...others])
  }
}

/** The package with its newest version first. */
async function sortedPackage(
  format: Format,
  repository: Repository,
  name: string,
): Promise<RetainablePackage<LabelledVersion> | undefined> {
  const found = await retainable(format, repository, name)
  if (!found) return undefined
  for (const one of found.versions) one.label = format.grammar?.version?.(one.record.meta) ?? one.record.version
  return { ...found, versions: newestFirst(found.versions, format.grammar) }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
