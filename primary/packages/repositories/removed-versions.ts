/** Lists the versions that were removed from a repository, the newest removal first. They can be restored for some days. */

import type pg from 'pg'
import type { Tables } from '../../../protocol/contract/records/rows.js'
import { isMark } from '../../../protocol/stores/metadata/review-mark.js'

export interface RemovedVersion {
  package: string
  version: string
  /** The version's entry. */
  meta: string
  /** The first file. Restoring it restores the version. */
  path: string
  /** ISO 8601. */
  removedAt: string
  /** Log number of the removal. */
  number: number
}

/** `before`: the log number of the last removal on the page before. `name`: only versions of this package. */
export async function removedVersions(
  pool: Pick<pg.Pool, 'query'>,
  scope: string,
  {
    before = Number.MAX_SAFE_INTEGER,
    name,
    limit,
  }: { before?: number | undefined; name?: string | undefined; limit: number },
): Promise<RemovedVersion[]> {
  const { rows } = await pool.query<{ since: string; value: string }>({
    // The conditions are those of the index record_removed. A page of records without files would end the list.
    text: `select since, value from record
           where kind = 'version' and until is null and value like '%"removedAt":%' and scope = $1 and since < $2 and ($4::text is null or name = $4)
             and value not like '%"files":[]%'
           order by since desc limit $3`,
    values: [scope, before, limit, name ?? null],
  })
  return rows.flatMap(({ since, value }): RemovedVersion[] => {
    const { package: own, version, meta, files, removedAt } = JSON.parse(value) as Tables['version']
    const path = files.find((file) => !isMark(file))?.path
    if (path === undefined || removedAt === undefined) return []
    return [{ package: own, version, meta, path, removedAt, number: Number(since) }]
  })
}
