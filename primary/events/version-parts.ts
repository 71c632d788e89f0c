/**
 * Tells the events about what people call a version from those about its parts (format/composition.ts). A description, such as a
 * signature, is a part. So is a record without a tag that contains no other: clients push the platforms of an image that way, before the
 * index that names them.
 */
import type pg from 'pg'
import type { Manifest, VersionKey } from '../../protocol/contract/records/packages.js'
import type { Format } from '../../protocol/format/format.js'

/** A version with all tags that it has had up to some change. */
export interface TaggedManifest {
  manifest: Manifest
  tags: readonly string[]
}

/** The fields that an event about a part has. `describes`: the version that a description is about. */
export function partFields({ parts, grammar }: Format, { manifest, tags }: TaggedManifest): object {
  const { composition } = parts ?? {}
  if (!composition || grammar?.version?.(manifest.meta) !== undefined) return {}
  const subjects = tags.map(composition.subjectOf)
  if (subjects.includes(undefined)) return {}
  const { contains, subject = subjects[0] } = composition.linksOf(manifest)
  if (subject !== undefined) return { part: true, describes: subject }
  return contains.length > 0 ? {} : { part: true }
}

/** Reads a version as it was after the change with this number, also if it had been removed by then. */
export async function taggedManifestAt(
  pool: Pick<pg.Pool, 'query'>,
  scope: string,
  { package: name, version }: VersionKey,
  number: number,
): Promise<TaggedManifest | undefined> {
  const rowsOf = (kind: string, condition: string) =>
    ['until is null', 'until is not null']
      .map(
        (when) =>
          `select sub, value, since from record where kind = '${kind}' and scope = $1 and name = $2 and since <= $4 and ${condition} and ${when}`,
      )
      .join(' union all ')
  const { rows } = await pool.query<{ value: string; tags: string[] }>(
    `select value, array(select distinct sub from (${rowsOf('tag', 'strpos(value, $3) > 0')}) as tag) as tags
     from (${rowsOf('version', 'sub = $3')}) as version order by since desc limit 1`,
    [scope, name, version, number],
  )
  return rows[0] && { manifest: JSON.parse(rows[0].value) as Manifest, tags: rows[0].tags }
}
