/**
 * Plans and writes the people and rights of a source. A round writes only what has changed at the source since the last one, so applying
 * twice changes nothing, and what an administrator has changed or removed here stays so. Rights that the source has withdrawn are removed,
 * and users that it has lost are disabled. A round that was interrupted is completed by the next.
 */
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { PrimaryAccounts } from '../../people/accounts/accounts.js'
import { foreignCheck } from '../../people/accounts/foreign/hash.js'
import { type Applied, type AppliedUser, readApplied, writeApplied } from './applied.js'
import { editsInWords, findGrantEdits, type GrantEdits } from './edited-grants.js'
import type { SourcePeople } from './people.js'
import { doubtAbout, doubtAboutPassword, doubtInWords, isSuccessor, ONLY_NAMES } from './reused-names.js'
import { translatePeople, type WantedPeople, type WantedUser } from './translate.js'

export interface PeopleImport {
  pool: Pick<pg.Pool, 'query'>
  accounts: Pick<PrimaryAccounts, 'directory' | 'users'>
  /** Address or folder of the old registry. */
  source: string
  options: Readonly<Record<string, string>>
  /** The keys of the repositories that come along, by their names at the source. */
  keys: ReadonlyMap<string, string>
}

export interface PeopleSummary {
  users: number
  groups: number
  grants: number
  notes: string[]
  /** The notes about users and rights that are left out or narrowed. */
  losses: string[]
}

const STEPS = 500
const MAX_NOTES = 1000

/** Whether applying would take users or rights away only because the source could not read them this time. */
export async function lacksEarlierPeople({ unread }: SourcePeople, { pool, source }: PeopleImport): Promise<boolean> {
  if (!unread?.users && !unread?.rights) return false
  const { user, grant } = await readApplied(pool, source)
  return (unread.users && [...user.values()].some((last) => !last?.disabled)) || (unread.rights && grant.size > 0)
}

/** Writes nothing. */
export async function planPeople(people: SourcePeople, target: PeopleImport): Promise<PeopleSummary> {
  return (await prepare(people, target)).summary
}

export async function applyPeople(people: SourcePeople, target: PeopleImport, by: string): Promise<PeopleSummary> {
  const { pool, source, accounts } = target
  const { wanted, before, summary, successors, doubts, edits } = await prepare(people, target)
  for (const name of successors) await removePredecessor(name, wanted, before, target, by)
  const spared = sparedGrants(edits)
  const after: Applied = {
    user: new Map(wanted.users.map((user) => [user.name, stateOf(user)])),
    group: new Map([...before.group.keys(), ...wanted.groups.map(({ name }) => name)].map((name) => [name, true])),
    grant: new Map([...wanted.grants.map((record) => [record.id, { record }] as const), ...spared]),
  }
  const { user, group, grant } = before
  await writeApplied(pool, source, {
    user: begun(user, after.user),
    group: begun(group, after.group),
    // If the round breaks off, the next one must not take the grants that this one has removed for an administrator's edits.
    grant: new Map([
      ...[...begun(grant, after.grant)].map(([id, last]) => [id, after.grant.has(id) ? last : null] as const),
      ...spared,
    ]),
  })
  for (const one of wanted.users) {
    const doubt = await applyUser(one, doubts.get(one.name), before, target, by)
    if (doubt === undefined) continue
    after.user.set(one.name, { ...stateOf(one), doubt })
    if (doubts.has(one.name)) continue
    for (const list of [summary.losses, summary.notes]) list.unshift(doubtInWords(one.name, doubt))
  }
  for (const [name, last] of user) {
    if (after.user.has(name)) continue
    const gone: AppliedUser = { email: '', admin: false, ...last, disabled: true, groups: [], isGone: true }
    await updateUser(name, last ?? { ...gone, disabled: false }, gone, target, by)
    after.user.set(name, gone)
  }
  await accounts.directory.turn.run(async () => {
    const steps = accessSteps(wanted, before, spared, target)
    for (let i = 0; i < steps.length; i += STEPS) await accounts.directory.commit(steps.slice(i, i + STEPS), by)
  })
  await writeApplied(pool, source, after)
  return summary
}

async function prepare(people: SourcePeople, { pool, accounts, source, options, keys }: PeopleImport) {
  const before = await readApplied(pool, source)
  const [losses, notes] = [new Set(people.losses), new Set(people.notes)]
  const naming = { source, options, directory: accounts.directory, ownGroups: new Set(before.group.keys()) }
  const wanted = translatePeople(people, keys, {
    ...naming,
    note: (sentence) => void notes.add(sentence),
    noteLoss: (sentence) => void losses.add(sentence),
  })
  const edits = await findGrantEdits(wanted.grants, before, { pool, directory: accounts.directory, source })
  for (const sentence of editsInWords(edits)) losses.add(sentence)
  // A deny that stays keeps the members of its group, also if an earlier release has made up that group.
  const denied = new Set(edits.keptDenies.flatMap(({ subject }) => (subject.kind === 'group' ? subject.name : [])))
  for (const { name } of wanted.groups) denied.delete(name)
  for (const { name, groups } of wanted.users)
    for (const group of before.user.get(name)?.groups ?? []) if (denied.has(group)) groups.add(group)
  const own = wanted.users.filter(({ joins }) => !joins)
  const administrators = own.filter(({ user }) => user.admin).map(({ name }) => name)
  const successors = own.filter((one) => isSuccessor(one, before, accounts.directory)).map(({ name }) => name)
  const doubts = new Map<string, string>()
  for (const one of own) {
    const doubt = doubtAbout(one.name, stateOf(one), before, accounts.directory)
    if (doubt === undefined) continue
    doubts.set(one.name, doubt)
    losses.add(doubtInWords(one.name, doubt))
  }
  if (own.some(({ user }) => user.id === undefined && user.kind !== 'robot')) notes.add(ONLY_NAMES)
  const withoutPassword: string[] = []
  for (const { name, user } of own) {
    if (user.kind !== 'person' || foreignCheck(user.passwordHash ?? '')) continue
    const isKept = accounts.directory.user(name) && !successors.includes(name)
    if (!isKept || !(await accounts.users.storedHash(name))) withoutPassword.push(name)
  }
  const sentences = [
    ...successors.map(
      (name) =>
        `The name ${name} now belongs to another account at the source. The account here is made anew, without its password, tokens and rights.`,
    ),
    ...(administrators.length > 0
      ? [`These users administer all of this registry: ${administrators.join(', ')}.`]
      : []),
    ...(withoutPassword.length > 0
      ? [
          `Users without a password: ${withoutPassword.length}. "cairn import secrets" takes hashes and tokens from a file, and "cairn user link" makes links for the others.`,
        ]
      : []),
    ...losses,
    ...notes,
  ]
  const more = sentences.length > MAX_NOTES ? [`${sentences.length - MAX_NOTES} more notes are not shown.`] : []
  const counts = { users: wanted.users.length, groups: wanted.groups.length, grants: wanted.grants.length }
  const summary = { ...counts, notes: [...sentences.slice(0, MAX_NOTES), ...more], losses: [...losses] }
  return { wanted, before, successors, doubts, summary, edits }
}

/** The grants that the round neither adds nor removes, with what it notes about each. */
function sparedGrants({ leftOut, keptDenies }: GrantEdits): Applied['grant'] {
  const spared: Applied['grant'] = new Map(keptDenies.map(({ id }) => [id, true]))
  for (const record of leftOut) spared.set(record.id, { record, isLeftOut: true })
  return spared
}

/** Removes the account, whose credentials must not reach the rights of the name's new holder, and lets the round create it again. */
async function removePredecessor(
  name: string,
  { grants }: WantedPeople,
  before: Applied,
  { accounts }: PeopleImport,
  by: string,
): Promise<void> {
  if (accounts.directory.user(name)) await accounts.users.remove(name, by)
  before.user.delete(name)
  for (const { id, subject } of grants) if (subject.kind === 'user' && subject.name === name) before.grant.delete(id)
}

/** Returns the doubt about the account's holder, which may arise only here. An account in doubt is disabled before it gains anything. */
async function applyUser(
  wanted: WantedUser,
  known: string | undefined,
  before: Applied,
  target: PeopleImport,
  by: string,
): Promise<string | undefined> {
  const { accounts, source, options } = target
  const { directory, users } = accounts
  const { name, user, joins } = wanted
  const [state, last] = [stateOf(wanted), before.user.get(name)]
  const disable = async () => directory.user(name)?.disabled || users.update(name, { disabled: true }, by)
  if (known !== undefined) await disable()
  if (directory.user(name)) {
    const from = last ?? { ...state, groups: [] }
    await updateUser(name, from, known === undefined ? state : { ...state, disabled: from.disabled }, target, by)
  } else if (last) return undefined
  else {
    const imported: UserRecord['imported'] = { source, name: user.name }
    if (user.kind === 'robot') imported.robot = true
    if (user.kind === 'external' && options.provider !== undefined) imported.provider = options.provider
    await users.create({ name, ...state, imported }, by)
  }
  const { passwordHash = '' } = user
  if (joins || !foreignCheck(passwordHash)) return known
  const hadPassword = Boolean(await users.storedHash(name))
  const isReplaced = (await users.importHash(name, passwordHash, by)) && hadPassword
  const doubt = known ?? (isReplaced ? doubtAboutPassword(name, state, before, directory) : undefined)
  if (doubt !== undefined) await disable()
  return doubt
}

/** Applies the difference between two states at the source. An existing account that was only joined gets just the groups. */
async function updateUser(name: string, last: AppliedUser, next: AppliedUser, target: PeopleImport, by: string) {
  const { directory, users } = target.accounts
  const here = directory.user(name)
  if (!here) return
  const isOwn = here.imported?.source === target.source
  const field = <K extends 'email' | 'admin' | 'disabled'>(key: K) =>
    (isOwn && last[key] !== next[key] ? next : here)[key]
  const kept = here.groups.filter((group) => next.groups.includes(group) || !last.groups.includes(group))
  const groups = [...new Set([...kept, ...next.groups.filter((group) => !last.groups.includes(group))])]
  const changes = { email: field('email'), admin: field('admin'), disabled: field('disabled'), groups }
  if (JSON.stringify({ ...here, ...changes }) !== JSON.stringify(here)) await users.update(name, changes, by)
}

/** The steps are ordered so that, wherever they are interrupted, nobody has more rights than before or afterwards. */
function accessSteps(
  { groups, grants }: WantedPeople,
  before: Applied,
  spared: Applied['grant'],
  { accounts: { directory } }: PeopleImport,
): Step[] {
  const createdAt = new Date().toISOString()
  const newGroups = groups.filter(
    ({ name, isExternal }) => !isExternal && !before.group.get(name) && !directory.group(name),
  )
  const wantedIds = new Set(grants.map(({ id }) => id))
  const here = directory.all('grant')
  const hereIds = new Set(here.map(({ id }) => id))
  const exists = ({ kind, name }: { kind: string; name: string }) =>
    kind !== 'user' || name === 'anonymous' || directory.user(name)
  const added = grants.filter(
    ({ id, subject }) => !before.grant.get(id) && !hereIds.has(id) && !spared.has(id) && exists(subject),
  )
  const removed = here.filter(({ id }) => before.grant.has(id) && !wantedIds.has(id) && !spared.has(id))
  const add = added.map((record): Step => ({ kind: 'access', subject: 'grant', id: record.id, record }))
  const remove = (effect?: 'deny') =>
    removed
      .filter((grant) => grant.effect === effect)
      .map(({ id }): Step => ({ kind: 'access', subject: 'grant', id, record: null }))
  const described = newGroups.map(({ name, description = '' }): Step => {
    return {
      kind: 'access',
      subject: 'group',
      id: name,
      record: { name, description: description.slice(0, 500), createdAt },
    }
  })
  return [...described, ...remove(), ...add, ...remove('deny')]
}

function stateOf({ user, groups }: WantedUser): AppliedUser {
  const email = /^[^\s\p{Cc}]{1,254}$/u.test(user.email ?? '') ? (user.email ?? '') : ''
  return {
    id: user.id,
    email,
    admin: user.admin ?? false,
    disabled: user.disabled ?? false,
    groups: [...groups].sort(),
  }
}

function begun<V>(before: ReadonlyMap<string, V | null>, after: ReadonlyMap<string, V | null>): Map<string, V | null> {
  return new Map([...[...after.keys()].map((key): [string, null] => [key, null]), ...before])
}
