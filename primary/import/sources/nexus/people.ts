/** The users and roles of Nexus. A role becomes a group with the privileges of all roles inside it. */
import { z } from 'zod'
import type { Action } from '../../../../protocol/contract/records/people.js'
import { includedPrefix } from '../../people/paths.js'
import type { RightHolder, RightPath, SourcePeople, SourceRight, SourceUser } from '../../people/people.js'
import type { SourceAddress } from '../../source.js'
import { ask, askIfOffered, membersBelow, text, texts } from '../product/api.js'
import { type NexusRepository, REST, repositoryOf } from './repositories.js'
import { select } from './selector.js'

const user = z.object({
  userId: z.string(),
  emailAddress: text,
  source: text,
  status: text,
  roles: texts,
  externalRoles: texts,
})
const role = z.object({ id: z.string(), description: text, privileges: texts, roles: texts })
const privilege = z.object({
  name: z.string(),
  type: z.string(),
  pattern: text,
  format: text,
  repository: text,
  actions: texts,
  contentSelector: text,
})
type Privilege = z.output<typeof privilege>

interface RightsReader {
  repositories: readonly NexusRepository[]
  selectors: ReadonlyMap<string, string>
  losses: Set<string>
}

const ACTIONS: Record<string, Action[]> = {
  read: ['read'],
  add: ['write'],
  edit: ['write'],
  delete: ['delete'],
  all: ['read', 'write', 'delete'],
}
const EVERYTHING = /^nexus:\*$/
const VIEW = /^nexus:repository-view(?::([^:]+))?(?::([^:]+))?(?::([^:]+))?$/

export async function nexusPeople(
  place: SourceAddress,
  repositories: readonly NexusRepository[],
): Promise<SourcePeople> {
  const { http } = place
  const list = <T>(path: string, shape: z.ZodType<T>) => ask(http, `${REST}security/${path}`, z.array(shape))
  // Without a source, Nexus cuts the list off after 100 users.
  const listed = [...(await list('users', user)), ...(await list('users?source=default', user))]
  const accounts = [...new Map(listed.map((one) => [one.userId, one])).values()]
  const roles = new Map((await list('roles', role)).map((one) => [one.id, one]))
  const privileges = new Map((await list('privileges', privilege)).map((one) => [one.name, one]))
  const selectors = await list('content-selectors', z.object({ name: z.string(), expression: z.string() }))
  const anonymous = await askIfOffered(
    http,
    `${REST}security/anonymous`,
    z.object({ enabled: z.boolean(), userId: text }),
  )
  const held = (ids: readonly string[]): Privilege[] => {
    const all = new Set(ids)
    for (const id of all) for (const inner of roles.get(id)?.roles ?? []) all.add(inner)
    return [...all].flatMap((id) => roles.get(id)?.privileges ?? []).flatMap((name) => privileges.get(name) ?? [])
  }
  const losses = new Set<string>()
  const reader = { repositories, selectors: new Map(selectors.map((one) => [one.name, one.expression])), losses }
  const nobody = accounts.find(({ userId }) => userId === (anonymous?.userId ?? 'anonymous'))
  const users = accounts.filter((one) => one !== nobody).map((one) => userOf(one, held(one.roles)))
  const rights = [...roles.keys()].flatMap((name) => rightsOf({ kind: 'group', name }, held([name]), reader))
  if (anonymous?.enabled && nobody) rights.push(...rightsOf({ kind: 'everybody' }, held(nobody.roles), reader))
  if (users.some(({ kind }) => kind === 'external'))
    losses.add(
      'Nexus lists at most 100 users of a directory. The others keep the roles that are named like their groups.',
    )
  noteGroupPublishers(rights, reader)
  const external = new Set(accounts.flatMap(({ externalRoles }) => externalRoles))
  const groups = [...roles.values()].map(({ id: name, description }) => {
    const isExternal = external.has(name) && !users.some(({ groups }) => groups.includes(name))
    return { name, description, isExternal }
  })
  return { users, groups, rights: [...rights, ...throughGroups(rights, place, reader)], losses: [...losses] }
}

function userOf(
  { userId, emailAddress, source = 'default', status = 'active', roles }: z.output<typeof user>,
  held: Privilege[],
): SourceUser {
  return {
    name: userId,
    kind: source === 'default' ? 'person' : 'external',
    email: emailAddress,
    admin: held.some(({ pattern = '' }) => EVERYTHING.test(pattern)),
    disabled: status !== 'active' && status !== 'changepassword',
    groups: roles,
  }
}

function rightsOf(holder: RightHolder, held: readonly Privilege[], reader: RightsReader): SourceRight[] {
  const origin = 'name' in holder ? `the role ${holder.name}` : 'anonymous access'
  const rights = new Map<string, SourceRight>()
  for (const given of held) {
    const view = viewOf(given)
    if (given.type === 'repository-admin')
      reader.losses.add(`The right of ${origin} to configure repositories is left out.`)
    if (!view) continue
    for (const repository of reader.repositories) {
      const isMeant = (pattern = '*', value = '') => pattern === '*' || pattern.split(',').includes(value)
      // Nexus stores "all repositories of a format" as the name *-FORMAT.
      const isNamed = [repository.name, `*-${repository.format}`].some((name) => isMeant(view.repository, name))
      if (!isMeant(view.format, repository.format) || !isNamed) continue
      if (holder.kind === 'everybody' && repository.docker?.forceBasicAuth) continue
      const paths =
        view.type === 'repository-content-selector'
          ? selected(view.contentSelector ?? '', origin, repository, reader)
          : undefined
      const isReadOnly = repository.storage?.writePolicy?.toUpperCase() === 'DENY'
      const actions = view.actions.flatMap((action) => ACTIONS[action.toLowerCase().replace('*', 'all')] ?? [])
      const key = JSON.stringify([repository.name, paths])
      const right = rights.get(key) ?? { holder, repository: repository.name, actions: [], paths, origin }
      right.actions.push(...actions.filter((action) => action === 'read' || !isReadOnly))
      rights.set(key, right)
    }
  }
  return [...rights.values()]
}

/** undefined: the privilege is not about what repositories hold. */
function viewOf(given: Privilege): Privilege | undefined {
  const { type, pattern = '' } = given
  if (type === 'repository-view' || type === 'repository-content-selector') return given
  const [found, format, repository, actions = '*'] = VIEW.exec(pattern) ?? EVERYTHING.exec(pattern) ?? []
  return found ? { ...given, format, repository, actions: actions.split(',') } : undefined
}

function selected(
  name: string,
  origin: string,
  repository: NexusRepository,
  { selectors, losses }: RightsReader,
): RightPath[] {
  const { ownFormat: format, support } = repository
  const { prefixes, isNarrowed } = select(selectors.get(name) ?? '', repository.format)
  const root = format === 'oci' ? '/v2/' : '/'
  const paths = prefixes.flatMap((prefix) => {
    if (root.startsWith(prefix)) return { path: '' }
    return (prefix.startsWith(root) && includedPrefix(prefix.slice(root.length), support.grantPaths)) || []
  })
  if (isNarrowed || paths.length < prefixes.length) {
    const left = paths.map(({ path }) => path || 'all paths').join(', ') || 'nothing'
    losses.add(
      `Cairn cannot express the content selector ${name} for ${format}, and narrows it to ${left} for ${origin}.`,
    )
  }
  return paths
}

/**
 * In Nexus, a right to a group repository covers its members' contents. Cairn also requires a right to the members, which opens their own
 * addresses, too.
 */
function throughGroups(
  rights: readonly SourceRight[],
  { url, options }: SourceAddress,
  reader: RightsReader,
): SourceRight[] {
  const all = reader.repositories.map((one) => repositoryOf(one, url))
  const reading = rights.filter(({ actions }) => actions.includes('read'))
  const whole = new Set(
    reading.filter(({ paths }) => !paths).map(({ origin, repository }) => `${origin}\0${repository}`),
  )
  const groups = new Map(
    all.filter(({ type }) => type === 'virtual').map(({ name }) => [name, membersBelow(name, all)]),
  )
  return reading.flatMap((right) => {
    const { origin, repository, paths } = right
    const closed = [...(groups.get(repository) ?? [])].filter((member) => !whole.has(`${origin}\0${member}`))
    if (closed.length === 0 || paths?.length === 0) return []
    if (options.members === 'read' && !paths)
      return closed.map((member): SourceRight => ({ ...right, repository: member, actions: ['read'] }))
    const advice = paths ? '' : ' The option members=read adds that right.'
    reader.losses.add(
      `Through ${repository}, ${origin} no longer reaches ${closed.join(', ')}: that takes a right to read each member.${advice}`,
    )
    return []
  })
}

/** A publish to a virtual repository takes the right to write in the member that receives it. */
function noteGroupPublishers(rights: readonly SourceRight[], { repositories, losses }: RightsReader): void {
  const writers = (name: string) =>
    new Set(
      rights.filter((one) => one.repository === name && one.actions.includes('write')).map(({ origin }) => origin),
    )
  for (const { name, group } of repositories) {
    if (!group?.writableMember) continue
    const allowed = writers(group.writableMember)
    for (const origin of writers(name))
      if (!allowed.has(origin))
        losses.add(`To publish to ${name}, ${origin} needs a grant to write in ${group.writableMember}.`)
  }
}
