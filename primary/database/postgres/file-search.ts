/**
 * Finds the files that may match a search in many repositories with one query. The most selective term chooses the index: a checksum, else
 * the name, else the version, else the path. Repositories are read in order, and the query ends when it has enough files. The caller judges
 * each file again, so a condition here may let too much through, but never too little.
 */
import type pg from 'pg'
import type { FileQuestion, FindFiles } from '../../../protocol/rest/api/search.js'

/** Adds a value to a query, and returns its placeholder. */
type AddValue = (value: unknown) => string

const CURRENT_FILES = `record where kind = 'file' and until is null`
const PACKAGE = `value::json ->> 'package'`
const HASHES_BY_LENGTH: Readonly<Record<number, string>> = { 32: 'md5', 40: 'sha1', 128: 'sha512' }

/**
 * The names of the packages in the repository `t`. A remote repository can have files without a row for their package, so its names are
 * taken from the index of files, with one step for each.
 */
const PACKAGE_NAMES = `
  select name from record where t.is_hosted and kind = 'package' and scope = t.scope and until is null
  union all
  (with recursive found(name) as (
     (select ${PACKAGE} from ${CURRENT_FILES} and scope = t.scope order by 1 limit 1)
     union all
     select (select ${PACKAGE} from ${CURRENT_FILES} and scope = t.scope and ${PACKAGE} > found.name order by 1 limit 1)
     from found where name is not null
   ) select name collate "C" from found where not t.is_hosted)`

export function fileSearchIn(pool: Pick<pg.Pool, 'query'>): FindFiles {
  return async (question) => {
    const { repositories, after = '', limit, terms } = question
    if ([after, ...Object.values(terms)].some((text) => text?.includes('\0'))) return []
    const values: unknown[] = [
      repositories.map(({ scope }) => scope),
      repositories.map(({ type }) => type === 'local'),
      after,
      limit,
    ]
    const add: AddValue = (value) => `$${values.push(value)}::text`
    const searched = 'unnest($1::text[], $2::boolean[]) with ordinality as t(scope, is_hosted, at)'
    const isDue = [`name > case when t.at = 1 then $3::text else '' end`, ...conditionsOf(terms, add)].join(' and ')
    const files =
      terms.checksum === undefined
        ? `cross join lateral (select name from ${filesIn(terms, add)} as file where ${isDue} order by name limit $4) as file`
        : `join (select scope, name, value from ${filesWith(terms.checksum, add)} offset 0) as file using (scope) where ${isDue}`
    const { rows } = await pool.query<{ scope: string; path: string }>(
      `select t.scope, file.name as path from ${searched} ${files} order by t.at, file.name limit $4`,
      values,
    )
    return rows
  }
}

/** The files of the repository `t`, as few as an index can select. `offset 0` keeps the planner from choosing the order of paths instead. */
function filesIn({ name, version }: FileQuestion['terms'], add: AddValue): string {
  const files = `select name, value from ${CURRENT_FILES} and scope = t.scope`
  if (name !== undefined)
    return `(select file.* from (select name from (${PACKAGE_NAMES}) as names where ${nameCondition(name, add)} offset 0) as package
             cross join lateral (${files} and ${PACKAGE} = package.name collate "default" offset 0) as file)`
  if (version === undefined) return `(${files})`
  return `(${files} and left(value::json ->> 'version', 16) = left(${add(version)}, 16) offset 0)`
}

function filesWith(checksum: string, add: AddValue): string {
  const hash = HASHES_BY_LENGTH[checksum.length]
  if (hash === undefined) return `${CURRENT_FILES} and digest = ${add(checksum)}`
  return `${CURRENT_FILES} and value like '%"${hash}":%' and left(value::json #>> '{hashes,${hash}}', 7) = left(${add(checksum)}, 7)`
}

/** A search by path alone has no condition on the value, so that it reads nothing but the index. */
function conditionsOf({ path, version, name, checksum }: FileQuestion['terms'], add: AddValue): string[] {
  const prefix = path?.split('*', 1)[0]
  return [
    ...(path === undefined ? [] : [`name like ${add(like(path))}`]),
    // A plan that is made without the pattern cannot take this range from it.
    ...(prefix ? [`name between ${add(prefix)} and ${add(`${prefix}\u{10ffff}`)}`] : []),
    ...(version === undefined ? [] : [`strpos(value, ${add(`"version":${JSON.stringify(version)}`)}) > 0`]),
    ...((version ?? name ?? checksum) === undefined ? [] : [`value not like '%"removedAt":%'`]),
  ]
}

function like(glob: string): string {
  return glob.replace(/[\\%_]/g, '\\$&').replaceAll('*', '%')
}

/**
 * Postgres lowers only ASCII in these columns. Any other character that may have a capital form therefore matches everything, but only in
 * names that are not all ASCII.
 */
function nameCondition(glob: string, add: AddValue): string {
  const pattern = like(glob.replace(/[^\p{ASCII}\p{Lo}]/gu, '*'))
  return `lower(name) like ${add(pattern)}${/\P{ASCII}/u.test(glob) ? ` and name ~ '[^ -~]'` : ''}`
}
