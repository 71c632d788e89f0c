/**
 * Decides what imported users and groups are called here. A name that is in use here is never taken over unless an option says so:
 * `user.OLD=NEW` and `group.OLD=NEW` choose another name, or join an account or group that exists.
 */

import { isService } from '../../../protocol/registry/access/rule.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Directory } from '../../people/accounts/directory.js'
import { isUserName } from '../../people/accounts/users.js'
import type { SourceGroup, SourcePeople, SourceUser } from './people.js'

export interface Naming {
  /** Address or folder of the old registry. */
  source: string
  options: Readonly<Record<string, string>>
  directory: Pick<Directory, 'user' | 'group' | 'all'>
  /** Groups that earlier rounds of this source have made or used. */
  ownGroups: ReadonlySet<string>
  note(sentence: string): void
  /** Notes that somebody gets less here than at the source. */
  noteLoss(sentence: string): void
}

export interface NamedUser {
  user: SourceUser
  name: string
  /** The account exists here. It gets groups and grants, and keeps everything else. */
  joins: boolean
}

const MAX_USER_CHARACTERS = 63
const MAX_GROUP_CHARACTERS = 110

/** The keys are the users' names at the source. Users that are left out are missing. */
export function nameUsers({ users, groups, rights }: SourcePeople, naming: Naming): Map<string, NamedUser> {
  const { source, options, directory, note, noteLoss } = naming
  const named = new Map<string, NamedUser>()
  const taken = new Set<string>()
  const holders = new Set(rights.flatMap(({ holder }) => (holder.kind === 'user' ? holder.name : [])))
  const localGroups = new Set(groups.flatMap(({ name, isExternal }) => (isExternal ? [] : name)))
  const hasPersonalRights = (user: SourceUser) =>
    user.admin || holders.has(user.name) || user.groups.some((group) => localGroups.has(group))
  // A name that needs no change has priority over one that only becomes the same.
  for (const user of users.toSorted((a, b) => Number(isUserName(b.name)) - Number(isUserName(a.name)))) {
    const chosen = options[`user.${user.name}`]
    const name = chosen ?? validName(user.name)
    const here = directory.user(name)
    const isOther = here !== undefined && !(here.imported?.source === source && here.imported.name === user.name)
    const leaveOut = (why: string, advice: string) =>
      noteLoss(
        `The user ${user.name} and their rights are left out: ${why}. The option user.${user.name}=NAME ${advice}.`,
      )
    if (!isUserName(name) || taken.has(name)) leaveOut(`${name || user.name} is no valid or free name`, 'chooses one')
    else if (isOther && (chosen === undefined || isService(here)))
      leaveOut(`there is an account ${name} here`, 'chooses another name, or gives an account here these rights')
    else if (user.kind === 'external' && options.provider === undefined && !isOther) {
      note(
        'People of a directory or of single sign-on get their accounts at their first log-in, with the rights of their groups only. The option provider=KEY keeps their personal rights for that identity provider.',
      )
      if (hasPersonalRights(user))
        noteLoss(`The personal rights of ${user.name} are left out without the option provider=KEY.`)
    } else {
      if (name !== user.name.toLowerCase() && user.kind !== 'robot') note(`The user ${user.name} is ${name} here.`)
      taken.add(name)
      named.set(user.name, { user, name, joins: isOther })
    }
  }
  return named
}

/** Returns a function that names each group once. It also takes groups that the import makes up. */
export function groupNamer({ source, options, directory, ownGroups, note }: Naming): (group: SourceGroup) => string {
  const granted = directory.all('grant').map(({ subject }) => subject)
  const holders = [...granted, ...directory.all('project').flatMap(({ members }) => members)]
  const inUse = new Set(directory.all('user').flatMap(({ groups }) => groups))
  for (const { kind, name } of holders) if (kind === 'group') inUse.add(name)
  const given = new Set<string>()
  return ({ name: old, isExternal }) => {
    const chosen = options[`group.${old}`]
    const wanted = (chosen ?? old).replace(/[\p{Cc}]/gu, '-').slice(0, MAX_GROUP_CHARACTERS)
    if (chosen) return wanted
    // A provider's group is meant to have members here already.
    const isForeign = !ownGroups.has(wanted) && (directory.group(wanted) || (!isExternal && inUse.has(wanted)))
    const name = isForeign || given.has(wanted) ? `${wanted}-${sha256(`${source} ${old}`).slice(0, 6)}` : wanted
    if (name !== wanted)
      note(`The group ${old} is ${name} here, since its name is in use. The option group.${old}=NAME joins another.`)
    given.add(name)
    return name
  }
}

function validName(name: string): string {
  const plain = name.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase()
  return plain
    .replace(/[^a-z0-9._@-]+/g, '-')
    .replace(/^[^a-z0-9]+/, '')
    .slice(0, MAX_USER_CHARACTERS)
}
