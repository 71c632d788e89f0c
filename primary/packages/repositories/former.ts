/**
 * Describes a repository as it was before it was removed, or before its contents are copied. Rights belong to a key, but contents belong to
 * a repository. Code that restores contents under a key must therefore ensure that nobody gains read access to them.
 */
import { randomUUID } from 'node:crypto'
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'

export interface FormerRepository {
  record: RestorableRepository
  /** All grants of that time. */
  grants: readonly GrantRecord[]
}

export type RestorableRepository = RepositoryRecord & {
  /** Scope of the repository that this one continues, as it was first created. */
  restoredFrom?: string
}

type Queryable = Pick<pg.Pool, 'query'>

/** Tells whether one repository is the other, restored or not. */
export function isSameRepository(one: RestorableRepository, other: RestorableRepository): boolean {
  return lineageOf(one) === lineageOf(other)
}

export function lineageOf({ scope, restoredFrom }: RestorableRepository): string {
  return restoredFrom ?? scope
}

/** The repository as it is, or as it was just before its removal. undefined: this database has never had it. */
export async function formerRepository(
  db: Queryable,
  wanted: RestorableRepository,
): Promise<FormerRepository | undefined> {
  const { rows } = await db.query<{ value: string; until: string | null }>(
    // The indexes are of current or of past rows.
    `select value, until from record
     where kind = 'repository' and scope = $1 and name = $2 and (until is null or until > 0) order by since desc`,
    [FLEET, wanted.key],
  )
  for (const { value, until } of rows) {
    const { number: _, project, ...record } = JSON.parse(value) as RestorableRepository & { number?: number }
    if (!isSameRepository(record, wanted)) continue
    const number = until === null ? Number.MAX_SAFE_INTEGER : Number(until) - 1
    const isKept = project !== undefined && (await isSameProject(db, project, number))
    return { record: { ...record, ...(isKept ? { project } : {}) }, grants: await grantsAt(db, number) }
  }
  return undefined
}

/** Whether nobody has removed the project since a position of the log, and created another one with its key. */
async function isSameProject(db: Queryable, key: string, since: number): Promise<boolean> {
  const { rows } = await db.query(
    `select distinct value::json ->> 'createdAt' from record
     where kind = 'access' and scope = $1 and name = 'project' and sub = $2 and (until is null or until > $3)`,
    [FLEET, key, since],
  )
  return rows.length === 1
}

/** All grants as they were at a position of the log. */
export async function grantsAt(db: Queryable, number: number): Promise<GrantRecord[]> {
  const { rows } = await db.query<{ value: string }>(
    `select value from record where kind = 'access' and scope = $1 and name = 'grant'
       and since <= $2 and (until is null or until > $2)`,
    [FLEET, number],
  )
  return rows.map(({ value }) => JSON.parse(value) as GrantRecord)
}

/**
 * Returns the grants that deny at `key` what was denied at the former repository. Throws `conflict` if another grant allows there what was
 * not allowed before; one for a pattern with both keys does not count.
 */
export function deniesFor(
  { record, grants }: FormerRepository,
  key: string,
  current: readonly GrantRecord[],
): GrantRecord[] {
  const before = grants.filter(({ repository }) => matches(repository, record.key))
  const here = current.filter(({ repository }) => matches(repository, key))
  const isIn = (list: readonly GrantRecord[], grant: GrantRecord) => list.some((one) => saysOf(one) === saysOf(grant))
  const opening = here.find(
    (grant) =>
      grant.effect !== 'deny' &&
      !isIn(before, grant) &&
      !(grant.repository.includes('*') && matches(grant.repository, record.key)),
  )
  if (opening)
    throw new RegistryError(
      'conflict',
      `The grant ${opening.id} gives ${opening.subject.kind} ${opening.subject.name} rights on ${key} that did not exist before: remove the grant first, or choose another key`,
    )
  return before
    .filter((grant) => grant.effect === 'deny' && !isIn(here, grant))
    .map((grant) => ({ ...grant, id: randomUUID(), repository: key }))
}

/** What a grant says, wherever it applies. */
function saysOf({ subject, path, exact, except, within, actions, role, effect, denied }: GrantRecord): string {
  return JSON.stringify([subject.kind, subject.name, path, exact, except, within, actions, role, effect, denied])
}
