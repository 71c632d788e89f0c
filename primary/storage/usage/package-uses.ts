/** Sizes and downloads of packages, for lists that are sorted by them. */
import type pg from 'pg'
import type { PackageUses, SizeAndDownloads, UsedPackage, UsePage } from '../../../protocol/registry/catalogue/uses.js'
import { isAmong } from '../../database/postgres/among.js'
import type { StoredUsage } from './stored-usage.js'

type Row = Record<'scope' | 'package' | 'bytes' | 'downloads', string>

/** For this many repositories, one pass over all packages is quicker than a look into the index for each. */
const MANY_SCOPES = 500

export function packageUses(pool: Pick<pg.Pool, 'query'>, stored: Pick<StoredUsage, 'recount'>): PackageUses {
  return {
    async of(scope: string, names: readonly string[]): Promise<Map<string, SizeAndDownloads>> {
      await stored.recount()
      const { rows } = await pool.query<Row>({
        name: 'uses_of_packages',
        text: 'select package, bytes, downloads from package_use where scope = $1 and package = any($2)',
        values: [scope, names],
      })
      return new Map(rows.map((row) => [row.package, useOf(row)]))
    },

    async ofFiles(scopes: readonly string[], paths: readonly string[]): Promise<Map<string, number>> {
      const { rows } = await pool.query<{ path: string; downloads: string }>({
        name: 'downloads_of_files',
        text: 'select path, sum(count) as downloads from download where scope = any($1) and path = any($2) group by path',
        values: [scopes, paths],
      })
      return new Map(rows.map(({ path, downloads }) => [path, Number(downloads)]))
    },

    async sorted(
      scopes: readonly string[],
      { by, isDescending, prefix, after, limit }: UsePage,
    ): Promise<UsedPackage[]> {
      await stored.recount()
      const [order, beyond] = isDescending ? ['desc', '<'] : ['asc', '>']
      const isMany = scopes.length >= MANY_SCOPES
      const { rows } = await pool.query<Row>({
        name: `sorted_packages_${by}_${order}${isMany ? '_of_many' : ''}`,
        text: `select scope, package, bytes, downloads from package_use
               where ${isMany ? isAmong('scope', '$1') : 'scope = any($1)'}
                 and starts_with(package, $2) and ($3::bigint is null or (${by}, package) ${beyond} ($3, $4))
               order by ${by} ${order}, package ${order} limit $5`,
        values: [scopes, prefix, after?.value ?? null, after?.name ?? '', limit],
      })
      return rows.map((row) => ({ scope: row.scope, name: row.package, ...useOf(row) }))
    },
  }
}

function useOf({ bytes, downloads }: Row): SizeAndDownloads {
  return { bytes: Number(bytes), downloads: Number(downloads) }
}
