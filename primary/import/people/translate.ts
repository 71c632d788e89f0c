/**
 * Translates a source's people and rights into accounts, groups and grants. It writes nothing. Grants name single repositories, never a
 * pattern, so that they reach nothing that the import has not brought.
 *
 * A source's exception limits only its own right, while a deny here overrides every grant. So members who hold the excepted paths by
 * another right are kept away from the deny.
 */

import type { Action, GrantRecord, Subject } from '../../../protocol/contract/records/people.js'
import { beginsWith, literalPrefix } from '../../../protocol/registry/access/path.js'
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
    for (const group of people.groups) this.#group(group, [])
    for (const [old, named] of nameUsers(people, naming)) {
      const groups = named.user.groups.flatMap((group) => this.#groups.get(group)?.name ?? [])
      this.#users.set(old, { ...named, groups: new Set(groups) })
    }
  }

  wanted(): WantedPeople {
    for (const right of this.#rights) {
      if (right.except?.length) this.#grantWithExceptions(right, right.except)
      else this.#grant(this.#subjectOf(right.holder), right)
    }
    return { users: [...this.#users.values()], groups: [...this.#groups.values()], grants: [...this.#grants.values()] }
  }

  #grantWithExceptions(right: SourceRight, except: RightPath[]): void {
    const { origin, repository } = right
    const { note, noteLoss } = this.#naming
    // Every user here may do what anonymous clients may do, and no deny can cover them all.
    const isOpen = right.holder.kind === 'everybody'
    if (isOpen && right.sparesNewUsers) {
      this.#grant(ANONYMOUS, { ...right, paths: except }, 'deny')
      this.#grant(ANONYMOUS, right)
      return
    }
    if (isOpen)
      noteLoss(
        `In ${repository}, ${origin} has exceptions, so it holds for imported users only, and not without a log-in.`,
      )
    const holder: RightHolder = isOpen ? { kind: 'users' } : right.holder
    const isExternal = holder.kind === 'group' && this.#groups.get(holder.name)?.isExternal
    const members = this.#membersOf(holder)
    for (const action of right.actions) {
      const part = { ...right, actions: [action] }
      const holders = except.map((path) => (isExternal ? new Set() : this.#holdersOf(repository, action, path)))
      // A deny would override another right to the same path, so members are grouped by the exceptions that remain for them.
      const parts = new Map<string, { closed: RightPath[]; members: WantedUser[] }>()
      for (const member of members) {
        const closed = except.filter((_, i) => !holders[i]?.has(member))
        const alike = parts.get(JSON.stringify(closed)) ?? { closed, members: [] }
        alike.members.push(member)
        parts.set(JSON.stringify(closed), alike)
      }
      for (const { closed, members: some } of parts.size > 0 ? parts.values() : [{ closed: except, members }]) {
        const isWholeHolder = parts.size <= 1 && closed.length === except.length
        const subject = isWholeHolder
          ? this.#subjectOf(holder)
          : this.#partOf(holder, closed.length === 0 ? 'unrestricted' : 'restricted', some)
        this.#grant(subject, { ...part, paths: closed }, 'deny')
        this.#grant(subject, part)
        if (closed.length > 0) note(`The exceptions of ${origin} become denies, which override other grants.`)
      }
    }
  }

  /** The users who may act on a path by some right. Exceptions of that right must lie within the path, and get denies of their own. */
  #holdersOf(repository: string, action: Action, path: RightPath): Set<WantedUser> {
    const covering = this.#rights.filter(
      ({ paths = WHOLE, except = [], ...right }) =>
        right.repository === repository &&
        right.actions.includes(action) &&
        paths.some((outer) => covers(outer, path)) &&
        except.every((inner) => covers(path, inner) && !covers(inner, path)),
    )
    return new Set(covering.flatMap(({ holder }) => this.#membersOf(holder)))
  }

  /** A group for some of a holder's members. */
  #partOf(holder: RightHolder, kind: 'restricted' | 'unrestricted', members: WantedUser[]): Subject | undefined {
    if (holder.kind === 'user') return this.#subjectOf(holder)
    const whole = 'name' in holder ? holder.name : ALL_USERS.name
    const mark = sha256(
      members
        .map(({ name }) => name)
        .sort()
        .join(),
    ).slice(0, 6)
    const description = `Members of ${whole} whom the old registry left ${kind} on some paths`
    return this.#group({ name: `${whole}-${kind}-${mark}`, description }, members)
  }

  #membersOf(holder: RightHolder): WantedUser[] {
    const all = [...this.#users.values()]
    if (holder.kind === 'user') return all.filter(({ user }) => user.name === holder.name)
    if (holder.kind === 'group') return all.filter(({ user }) => user.groups.includes(holder.name))
    return all.filter(({ user }) => user.kind !== 'robot')
  }

  /** undefined: the user or group does not come along. */
  #subjectOf(holder: RightHolder): Subject | undefined {
    if (!('name' in holder))
      return holder.kind === 'users' ? this.#group(ALL_USERS, this.#membersOf(holder)) : ANONYMOUS
    const named = (holder.kind === 'user' ? this.#users : this.#groups).get(holder.name)
    return named && { kind: holder.kind, name: named.name }
  }

  #group(group: SourceGroup, members: readonly WantedUser[]): Subject {
    // A group that is made up here must not be confused with one of the source.
    const key = members.length > 0 || group === ALL_USERS ? `\0${group.name}` : group.name
    const named = this.#groups.get(key) ?? { ...group, name: this.#nameGroup(group) }
    this.#groups.set(key, named)
    for (const { groups } of members) groups.add(named.name)
    return { kind: 'group', name: named.name }
  }

  #grant(subject: Subject | undefined, { repository, actions, paths = WHOLE }: SourceRight, effect?: 'deny'): void {
    const key = this.#keys.get(repository)
    if (!subject || key === undefined) return
    const sorted = [...new Set(actions)].sort()
    for (const { path, exact } of paths) {
      const where = exact ? { path: effect ? path : `${path}/`, exact } : { path }
      const what = effect ? { actions: [], effect, denied: sorted } : { actions: sorted }
      const grant = { subject, repository: key, ...where, ...what }
      const id = `imported-${sha256(JSON.stringify([this.#naming.source, grant])).slice(0, 27)}`
      this.#grants.set(id, { id, ...grant })
    }
  }
}

function covers(outer: RightPath, inner: RightPath): boolean {
  if (outer.path === inner.path && outer.exact === inner.exact) return true
  return beginsWith(literalPrefix(inner.path), outer.exact ? `${outer.path}/` : outer.path)
}
