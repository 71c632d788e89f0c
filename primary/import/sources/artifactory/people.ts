/** The users, groups and permission targets of Artifactory. Its free editions do not give them. */
import { z } from 'zod'
import { eachOf } from '../../../../formats/text/inventory.js'
import type { Action } from '../../../../protocol/contract/records/people.js'
import { excludedAnt, includedAnt } from '../../people/paths.js'
import type { RightHolder, SourcePeople, SourceRight, SourceUser } from '../../people/people.js'
import type { SourceHttp } from '../../source-http.js'
import { allOf, ask, askIfOffered, flag, maybe, membersBelow, text, texts } from '../product/api.js'
import { projectRights } from './projects.js'
import type { ArtifactoryRepository } from './repositories.js'

const names = z.array(z.object({ name: z.string() }))
const user = z.object({
  name: z.string(),
  email: text,
  admin: flag,
  realm: text,
  status: text,
  disabled: flag,
  groups: texts,
})
const group = z.object({ name: z.string(), description: text, adminPrivileges: flag, realm: text })
const holders = maybe(z.record(z.string(), z.array(z.string())))
const principals = maybe(z.object({ users: holders, groups: holders }))
/** The second version of the API, and the first. */
const target = z.object({
  name: z.string(),
  repo: maybe(
    z.object({ repositories: texts, actions: principals, 'include-patterns': texts, 'exclude-patterns': texts }),
  ),
  repositories: texts,
  principals,
  includesPattern: text,
  excludesPattern: text,
})

const ACTIONS: Record<string, Action> = {
  read: 'read',
  r: 'read',
  write: 'write',
  w: 'write',
  delete: 'delete',
  d: 'delete',
}
const ANY: Record<string, string[]> = { ANY: ['local', 'remote'], 'ANY LOCAL': ['local'], 'ANY REMOTE': ['remote'] }
const BUILT_IN = ['anonymous', 'access-admin', '_internal']

export async function artifactoryPeople(
  http: SourceHttp,
  root: string,
  repositories: readonly ArtifactoryRepository[],
): Promise<SourcePeople> {
  if ((await http.get(`${root}api/security/groups`)).status === 400)
    return {
      users: [],
      groups: [],
      rights: [],
      losses: ['The free editions of Artifactory do not give their users and rights.'],
    }
  const accounts = await readEach(http, `${root}api/security/users`, user)
  const groups = await readEach(http, `${root}api/security/groups`, group)
  const losses = new Set<string>()
  const remote = new Set(repositories.filter(({ type }) => type === 'remote').map(({ name }) => name))
  const given = [
    ...(await targetRights(http, root, repositories, losses)),
    ...(await projectRights(http, root, repositories, losses)),
  ].map((right) =>
    // In a remote repository, the right to deploy only allows filling the cache.
    remote.has(right.repository) ? { ...right, actions: right.actions.filter((action) => action !== 'write') } : right,
  )
  const isOpen = (await http.get(`${root}api/repositories`, { isAnonymous: true })).status === 200
  const openGroups = accounts.find(({ name }) => name === 'anonymous')?.groups ?? []
  const isAnonymous = ({ holder }: SourceRight) =>
    'name' in holder && (holder.kind === 'user' ? holder.name === 'anonymous' : openGroups.includes(holder.name))
  const rights = [
    ...given,
    ...given
      .filter((right) => isOpen && isAnonymous(right))
      .map((right): SourceRight => ({ ...right, holder: { kind: 'everybody' } })),
  ]
  return {
    users: accounts.filter(({ name }) => !BUILT_IN.includes(name)).map((one) => userOf(one, groups)),
    groups: groups.map(({ name, description, realm }) => ({ name, description, isExternal: isExternal(realm) })),
    rights: [...rights, ...toVirtual(rights, repositories, losses)],
    losses: [...losses],
  }
}

/** The rights that permission targets give. Throws if this edition or account does not get them. */
export async function targetRights(
  http: SourceHttp,
  root: string,
  repositories: readonly ArtifactoryRepository[],
  losses: Set<string> = new Set(),
): Promise<SourceRight[]> {
  const isSecond = await askIfOffered(http, `${root}api/v2/security/permissions`, names)
  const targets = await readEach(http, `${root}api/${isSecond ? 'v2/' : ''}security/permissions`, target)
  return targets.flatMap((one) => rightsOf(one, repositories, losses))
}

async function readEach<T>(http: SourceHttp, list: string, shape: z.ZodType<T>): Promise<T[]> {
  const listed = await ask(http, list, names)
  return allOf(
    eachOf(http, listed, async ({ name }) => [await ask(http, `${list}/${encodeURIComponent(name)}`, shape)]),
  )
}

function isExternal(realm = 'internal'): boolean {
  return realm !== 'internal' && realm !== 'artifactory'
}

function userOf(one: z.output<typeof user>, all: readonly z.output<typeof group>[]): SourceUser {
  const own = all.filter(({ name, realm }) => one.groups.includes(name) && !isExternal(realm))
  return {
    name: one.name,
    kind: isExternal(one.realm) ? 'external' : 'person',
    email: one.email,
    admin: one.admin || own.some(({ adminPrivileges }) => adminPrivileges),
    disabled: one.disabled || /^(?:disabled|locked)$/i.test(one.status ?? ''),
    groups: own.map(({ name }) => name),
  }
}

function rightsOf(
  one: z.output<typeof target>,
  repositories: readonly ArtifactoryRepository[],
  losses: Set<string>,
): SourceRight[] {
  const origin = `the permission ${one.name}`
  const patterns = (list: string[] | undefined, joined = '') =>
    (list ?? joined.split(',')).map((each) => each.trim()).filter(Boolean)
  const included = patterns(one.repo?.['include-patterns'], one.includesPattern)
  const excluded = patterns(one.repo?.['exclude-patterns'], one.excludesPattern)
  const { users = {}, groups = {} } = one.repo?.actions ?? one.principals ?? {}
  const held = [
    ...Object.entries(users).map(([name, actions]): [RightHolder, string[]] => [{ kind: 'user', name }, actions]),
    ...Object.entries(groups).map(([name, actions]): [RightHolder, string[]] => [{ kind: 'group', name }, actions]),
  ]
  if (held.some(([, actions]) => actions.includes('manage') || actions.includes('m')))
    losses.add(`The right to manage ${origin} is left out.`)
  const meant = one.repo?.repositories ?? one.repositories
  return repositories.flatMap(({ name: repository, type, format, grantPaths }) => {
    const isMeant = (key: string) =>
      key === repository || (type === 'remote' && key === `${repository}-cache`) || ANY[key]?.includes(type)
    if (type === 'virtual' || !meant.some(isMeant)) return []
    const lost = [
      ...included.filter((each) => !includedAnt(each, grantPaths)),
      ...excluded.filter((each) => !excludedAnt(each, grantPaths)),
    ]
    const paths = included.length === 0 ? undefined : included.flatMap((each) => includedAnt(each, grantPaths) ?? [])
    const except = excluded.flatMap((each) => excludedAnt(each, grantPaths) ?? [])
    const isLeftOut = except.length < excluded.length
    if (lost.length > 0)
      losses.add(
        `Cairn cannot express ${lost.join(', ')} for ${format}, so ${origin} is ${isLeftOut ? 'left out' : 'narrowed'} there.`,
      )
    if (isLeftOut) return []
    return held.map(([holder, actions]) => {
      const kept = actions.flatMap((action) => ACTIONS[action] ?? [])
      return { holder, repository, actions: kept, paths, except, origin }
    })
  })
}

/** Artifactory has no rights to virtual repositories: everybody gets there what the members allow. */
function toVirtual(
  rights: readonly SourceRight[],
  repositories: readonly ArtifactoryRepository[],
  losses: Set<string>,
): SourceRight[] {
  return repositories
    .filter(({ type }) => type === 'virtual')
    .flatMap(({ name: repository, hasCommonIndex }) => {
      const members = membersBelow(repository, repositories)
      const reading = rights.filter((right) => members.has(right.repository) && right.actions.includes('read'))
      for (const { paths, origin } of reading)
        if (hasCommonIndex && paths?.every(({ path }) => path !== ''))
          losses.add(
            `The index of ${repository} takes the right to read all of each member, which ${origin} does not allow.`,
          )
      return reading.map(({ holder, origin }): SourceRight => ({ holder, repository, actions: ['read'], origin }))
    })
}
