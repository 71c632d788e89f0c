/**
 * Keeps a round from undoing what an administrator has taken away here. A grant's id follows from what it says, so the grant is replaced
 * when the source changes a rule, or when a new release translates the rule differently. A replacement for a grant that was removed or
 * edited here is left out and named. It is not adjusted to the edit, because that would be a guess.
 */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import { coverageOf, overlaps } from '../../../protocol/registry/access/grant-paths.js'
import { writtenPath } from '../../../protocol/registry/access/path.js'
import { isEverybody } from '../../../protocol/registry/access/rule.js'
import { matches } from '../../../protocol/runtime/glob.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import type { Directory } from '../../people/accounts/directory.js'
import type { Applied } from './applied.js'
import { importedGrantId } from './translate.js'

export interface GrantEdits {
  /** Grants of the source that are not written. */
  leftOut: GrantRecord[]
  /** Denies that an earlier release has imported, and that must stay although the source's rights no longer need them. */
  keptDenies: GrantRecord[]
}

interface EditedRegistry {
  pool: Pick<pg.Pool, 'query'>
  directory: Pick<Directory, 'all' | 'user' | 'repositories'>
  source: string
}

/** The groups that stand for all users of the source, or that earlier releases made up for a part of a group. */
const MADE_UP_GROUP = /^imported-users|-(un)?restricted-[0-9a-f]{6}/

export async function findGrantEdits(
  wanted: readonly GrantRecord[],
  before: Applied,
  { pool, directory, source }: EditedRegistry,
): Promise<GrantEdits> {
  const here = new Map(directory.all('grant').map((grant) => [grant.id, grant]))
  const wantedIds = new Set(wanted.map(({ id }) => id))
  const replaced = [...before.grant].filter(([id, applied]) => applied && !wantedIds.has(id)).map(([id]) => id)
  const isIntact = (grant: GrantRecord | undefined) => grant && importedGrantId(source, grant) === grant.id
  const intact = replaced.flatMap((id) => here.get(id) ?? []).filter(isIntact)
  const editedIds = replaced.filter((id) => !isIntact(here.get(id)) && here.get(id)?.effect !== 'deny')
  const originals = await originalsOf(editedIds, before, pool, source)
  const edited = [...originals, ...wanted.filter(({ id }) => before.grant.get(id) && !isIntact(here.get(id)))]
  const shrunk = groupsThatLostMembers(before, directory)
  const ofShrunk = intact.filter(({ subject }) => subject.kind === 'group' && shrunk.has(subject.name))
  const isTakenAway = (grant: GrantRecord) =>
    originals.length < editedIds.length ||
    edited.some((old) => replaces(grant, old)) ||
    ofShrunk.some((old) => old.subject.name !== grant.subject.name && replaces(grant, old))
  const leftOut = wanted.filter((grant) => {
    const applied = before.grant.get(grant.id)
    const { kind, name } = grant.subject
    const isDeletedUser = kind === 'user' && before.user.get(name) && !directory.user(name)
    if (here.has(grant.id) || isDeletedUser) return false
    return applied ? applied !== true && applied.isLeftOut : isTakenAway(grant)
  })
  const ownAllows = [...here.values()].filter(
    (grant) => grant.effect !== 'deny' && !(before.grant.has(grant.id) && isIntact(grant)),
  )
  const overridesOthers = (deny: GrantRecord) =>
    directory.repositories().some((one) => one.key === deny.repository && (one.public || one.project !== undefined)) ||
    ownAllows.some((one) => matches(one.repository, deny.repository) && overlaps(coverageOf(one), coverageOf(deny)))
  const keptDenies = replaced
    .flatMap((id) => here.get(id) ?? [])
    .filter((grant) => grant.effect === 'deny' && (!isIntact(grant) || overridesOthers(grant)))
  return { leftOut, keptDenies }
}

export function editsInWords({ leftOut, keptDenies }: GrantEdits): string[] {
  return [
    ...leftOut.map(
      (grant) =>
        `A grant for ${grant.subject.name} is left out, because it may give back a right that was removed or narrowed here. To make it, or a narrower one: ${creationOf(grant)}`,
    ),
    ...keptDenies.map(
      ({ id, subject, repository }) =>
        `The imported deny for ${subject.name} in ${repository} stays, because it was edited here or overrides a right that was given here. To end it: ${command`cairn grant remove ${id}`}`,
    ),
  ]
}

/** Whether `grant` may give what `old` decided about. */
function replaces(grant: GrantRecord, old: GrantRecord): boolean {
  const isSameSubject = grant.subject.kind === old.subject.kind && grant.subject.name === old.subject.name
  const isMadeUp = old.subject.kind === 'group' && MADE_UP_GROUP.test(old.subject.name)
  return (
    old.effect !== 'deny' &&
    (isSameSubject || (isMadeUp && (grant.subject.kind === 'group' || isEverybody(grant.subject)))) &&
    grant.repository === old.repository &&
    (grant.actions.includes('admin') ||
      old.actions.some((action) => action === 'admin' || grant.actions.includes(action))) &&
    overlaps(coverageOf(grant), coverageOf(old))
  )
}

/** The grants as they were imported. Earlier releases noted only their ids, so the past rows of the log are read, which may be gone. */
async function originalsOf(
  ids: readonly string[],
  before: Applied,
  pool: EditedRegistry['pool'],
  source: string,
): Promise<GrantRecord[]> {
  if (ids.length === 0) return []
  const { rows } = await pool.query<{ value: GrantRecord }>(
    `select value::json from record
     where kind = 'access' and scope = $1 and name = 'grant' and sub = any($2) and until is not null`,
    [FLEET, ids],
  )
  const past = new Map(rows.map(({ value }) => [importedGrantId(source, value), value]))
  return ids.flatMap((id) => {
    const applied = before.grant.get(id)
    return (applied === true ? past.get(id) : applied?.record) ?? []
  })
}

function groupsThatLostMembers({ user }: Applied, directory: EditedRegistry['directory']): Set<string> {
  return new Set(
    [...user].flatMap(([name, last]) => {
      const groups = directory.user(name)?.groups
      return last?.groups.filter((group) => groups && !groups.includes(group)) ?? []
    }),
  )
}

function creationOf(grant: GrantRecord): string {
  const { subject, repository, actions } = grant
  const { path, exact = false, except = [] } = coverageOf(grant)
  return [
    command`cairn grant create ${repository}`,
    subject.kind === 'group' ? command`--group ${subject.name}` : command`--user ${subject.name}`,
    ...actions.map((action) => command`--action ${action}`),
    ...(path === '' ? [] : [command`--path ${writtenPath(path, exact)}`]),
    ...except.map((one) => command`--except ${one}`),
  ].join(' ')
}
