/**
 * Translates a source's people and rights into accounts, groups and grants. It writes nothing. Grants name single repositories, never a
 * pattern, so that they reach nothing that the import has not brought.
 */

import type { GrantRecord, Subject } from '../../../protocol/contract/records/people.js'
import { includesPath, overlaps, storedPaths } from '../../../protocol/registry/access/grant-paths.js'
import { namesOne, writtenPath } from '../../../protocol/registry/access/path.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { groupNamer, type NamedUser, type Naming, nameUsers } from './names.js'
import type { RightHolder, RightPath, SourceGroup, SourcePeople, SourceRight } from './people.js'

export interface WantedPeople {
  users: WantedUser[]
  /** Under their names here. */
  groups: SourceGroup[]
  grants: GrantRecord[]
}

export interface WantedUser extends NamedUser {
  groups: Set<string>
}

const ALL_USERS: SourceGroup = { name: 'imported-users', description: 'Everybody with an account at the old registry' }
const ANONYMOUS: Subject = { kind: 'user', name: 'anonymous' }
const WHOLE: RightPath[] = [{ path: '' }]

/** `keys`: the repositories that come along, by their names at the source. */
export function translatePeople(people: SourcePeople, keys: ReadonlyMap<string, string>, naming: Naming): WantedPeople {
  return new Translation(people, keys, naming).wanted()
}

/** The id follows from what the grant says, so a grant that no longer matches its id was edited here. The order of the fields is fixed. */
export function importedGrantId(source: string, grant: Omit<GrantRecord, 'id'>): string {
  const { repository, path, exact, within, except, actions, effect, denied, role } = grant
  const subject = { kind: grant.subject.kind, name: grant.subject.name }
  const says = { subject, repository, path, exact, within, except, actions, effect, denied, role }
  return `imported-${sha256(JSON.stringify([source, says])).slice(0, 27)}`
}

class Translation {
  readonly #rights: SourceRight[]
  readonly #keys: ReadonlyMap<string, string>
  readonly #naming: Naming
  readonly #nameGroup: (group: SourceGroup) => string
  /** Users and groups by their names at the source. */
  readonly #users = new Map<string, WantedUser>()
  readonly #groups = new Map<string, SourceGroup>()
  readonly #grants = new Map<string, GrantRecord>()

  constructor(people: SourcePeople, keys: ReadonlyMap<string, string>, naming: Naming) {
    this.#rights = people.rights.filter(({ repository, actions }) => keys.has(repository) && actions.length > 0)
    this.#keys = keys
    this.#naming = naming
    this.#nameGroup = groupNamer(naming)
    for (const group of people.groups) this.#addGroup(group.name, group)
    for (const [old, named] of nameUsers(people, naming)) {
      const groups = named.user.groups.flatMap((group) => this.#groups.get(group)?.name ?? [])
      this.#users.set(old, { ...named, groups: new Set(groups) })
    }
  }

  wanted(): WantedPeople {
    for (const right of this.#rights) this.#grant(right)
    return { users: [...this.#users.values()], groups: [...this.#groups.values()], grants: [...this.#grants.values()] }
  }

  /** undefined: the user or group does not come along. */
  #subjectOf(holder: RightHolder): Subject | undefined {
    if (!('name' in holder)) return holder.kind === 'users' ? this.#allUsers() : ANONYMOUS
    const named = (holder.kind === 'user' ? this.#users : this.#groups).get(holder.name)
    return named && { kind: holder.kind, name: named.name }
  }

  /** This group is made up here, and must not be confused with one of the source. */
  #allUsers(): Subject {
    const { name } = this.#addGroup(`\0${ALL_USERS.name}`, ALL_USERS)
    for (const { user, groups } of this.#users.values()) if (user.kind !== 'robot') groups.add(name)
    return { kind: 'group', name }
  }

  #addGroup(key: string, group: SourceGroup): SourceGroup {
    const named = this.#groups.get(key) ?? { ...group, name: this.#nameGroup(group) }
    this.#groups.set(key, named)
    return named
  }

  #grant({ holder, repository, actions, paths = WHOLE, except = [] }: SourceRight): void {
    const key = this.#keys.get(repository)
    const subject = this.#subjectOf(holder)
    if (!subject || key === undefined) return
    for (const path of paths) {
      if (except.some((one) => includesPath(one, path))) continue
      const exceptions = new Set(except.filter((one) => overlaps(one, path)).map(writtenException))
      const where = storedPaths({ ...path, except: [...exceptions] }, 'allow')
      const grant = { subject, repository: key, ...where, actions: [...new Set(actions)].sort() }
      const id = importedGrantId(this.#naming.source, grant)
      this.#grants.set(id, { id, ...grant })
    }
  }
}

/** A name that ends like a prefix, such as `lib_`, is written as its folder. */
function writtenException({ path, exact }: RightPath): string {
  return exact && !namesOne(path) ? `${path}/` : writtenPath(path, exact ?? false)
}
