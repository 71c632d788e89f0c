/**
 * The users and package rules of Verdaccio. Its first matching rule decides, so a rule's right has the earlier rules as exceptions, unless
 * they give the same right.
 */
import type { Action } from '../../../../protocol/contract/records/people.js'
import type { RightHolder, SourcePeople, SourceRight, SourceUser } from '../../people/people.js'
import type { SourceRepository } from '../../source.js'
import { sentences } from '../product/api.js'
import type { PackageRule, VerdaccioConfiguration } from './configuration.js'
import { overlap, pathAround, pathOf, pathsBeside } from './patterns.js'

const EVERYBODY = ['$all', '@all', '$anonymous', '@anonymous']
const LOGGED_IN = ['$authenticated', '@authenticated', 'all']
const LISTS: [Action, (rule: PackageRule) => string[]][] = [
  ['read', ({ access }) => access],
  ['write', ({ publish }) => publish],
  ['delete', ({ unpublish, publish }) => (unpublish.length > 0 ? unpublish : publish)],
]

export function verdaccioPeople(
  { rules, plugins, missing }: VerdaccioConfiguration,
  repositories: readonly SourceRepository[],
  names: readonly string[],
  htpasswd: string,
): SourcePeople {
  const users = htpasswd.split(/\r?\n/).flatMap((line): SourceUser[] => {
    const [name = '', passwordHash] = line.split(':').map((part) => part.trim())
    return passwordHash === undefined || name.startsWith('#')
      ? []
      : [{ name, kind: 'person', groups: [], passwordHash }]
  })
  const named = new Set(rules.flatMap(({ access, publish, unpublish }) => [...access, ...publish, ...unpublish]))
  const holderOf = (word: string): RightHolder => {
    if (EVERYBODY.includes(word)) return { kind: 'everybody' }
    if (LOGGED_IN.includes(word)) return { kind: 'users' }
    return { kind: plugins.length === 0 || users.some(({ name }) => name === word) ? 'user' : 'group', name: word }
  }
  const notes = new Set([
    'Verdaccio keeps no list of its tokens. Clients log in again, unless "cairn import secrets" is given the values.',
  ])
  const losses = new Set(
    sentences(
      ...missing.map(
        (file) =>
          `The folder has no file ${file}, so the users or rights in that file are left out. Copy it into the folder.`,
      ),
      plugins.length > 0 &&
        `People who log in through ${plugins.join(', ')} need an identity provider here. Only rights of their groups are prepared.`,
    ),
  )
  const rights: SourceRight[] = []
  for (const [action, listOf] of LISTS)
    for (const word of new Set([...named, '$authenticated'])) {
      const holder = holderOf(word)
      const holds = (rule: PackageRule) =>
        listOf(rule).some((other) => other === word || includes(holderOf(other), holder))
      const own = rules.filter((rule) => holds(rule) && (listOf(rule).includes(word) || holder.kind === 'users'))
      for (const rule of own) {
        const path = pathOf(rule.pattern)
        if (!path) {
          losses.add(
            `Cairn cannot express the pattern ${rule.pattern}, so the rights that it gives to ${word} are left out.`,
          )
          continue
        }
        const earlier = rules.slice(0, rules.indexOf(rule))
        const closed = earlier.filter((one) => !holds(one) && overlap(pathAround(one.pattern), path))
        for (const { name: repository, type, settings } of repositories) {
          const asks = ({ proxy }: PackageRule) => proxy.some((uplink) => repository.endsWith(`-${uplink}`))
          // The rights to the members guard their packages, and decide who may publish.
          if (type !== 'local' && (action !== 'read' || (type === 'remote' && !asks(rule)))) continue
          const exceptions = { local: closed, remote: closed.filter(asks), virtual: [] }[type]
          const except = exceptions.map(({ pattern }) => pathAround(pattern))
          const right = {
            holder,
            repository,
            actions: [action],
            paths: [path],
            except,
            origin: `the rule ${rule.pattern}`,
          }
          const secret = exceptions.filter((one) => !listOf(one).some((other) => LOGGED_IN.includes(other)))
          const isPublicUplink = type === 'remote' && !settings?.credential
          rights.push(...forAnonymous(right, secret.length === 0 || isPublicUplink, names))
          if (holder.kind !== 'everybody' || secret.length === 0) continue
          const patterns = secret.map(({ pattern }) => pattern).join(', ')
          notes.add(
            isPublicUplink
              ? `The uplink of ${repository} needs no credentials, so users who are created here later may read ${patterns} from it.`
              : `In ${repository}, clients without a log-in get the open names by their first letters. A new name that begins like ${patterns} may need another grant for anonymous.`,
          )
        }
      }
    }
  const groups = [...named]
    .filter((word) => holderOf(word).kind === 'group')
    .map((name) => ({ name, isExternal: true }))
  return {
    users: [...new Map(users.map((user) => [user.name, user])).values()],
    groups,
    rights,
    losses: [...losses],
    notes: [...notes],
    unread: { users: missing.includes('htpasswd'), rights: missing.includes('config.yaml') },
  }
}

function includes(wider: RightHolder, holder: RightHolder): boolean {
  return wider.kind === 'everybody' || (wider.kind === 'users' && holder.kind !== 'everybody')
}

/**
 * Every user here may do what anonymous clients may do. An open right can therefore have exceptions only if future users may ignore them.
 * Otherwise anonymous clients get the paths beside the exceptions. `names`: the packages that were published.
 */
function forAnonymous(right: SourceRight, isHarmless: boolean, names: readonly string[]): SourceRight[] {
  const { holder, paths = [], except = [] } = right
  if (holder.kind !== 'everybody' || except.length === 0) return [right]
  if (isHarmless) return [{ ...right, sparesNewUsers: true }]
  return [{ ...right, paths: paths.flatMap((path) => pathsBeside(path, except, names)), except: [] }]
}
