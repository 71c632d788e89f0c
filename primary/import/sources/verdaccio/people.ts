/**
 * The users and package rules of Verdaccio. Its first matching rule decides, so a rule's right has the earlier rules as exceptions, unless
 * they give the same right.
 */
import type { Action } from '../../../../protocol/records/people.js'
import type { RightHolder, RightPath, SourcePeople, SourceRight, SourceUser } from '../../people/people.js'
import type { SourceRepository } from '../../source.js'
import { sentences } from '../product/api.js'
import type { PackageRule, VerdaccioConfiguration } from './configuration.js'

const EVERYBODY = ['$all', '@all', '$anonymous', '@anonymous']
const LOGGED_IN = ['$authenticated', '@authenticated', 'all']
const LISTS: [Action, (rule: PackageRule) => string[]][] = [
  ['read', ({ access }) => access],
  ['write', ({ publish }) => publish],
  ['delete', ({ unpublish, publish }) => (unpublish.length > 0 ? unpublish : publish)],
]

export function verdaccioPeople(
  { rules, plugins }: VerdaccioConfiguration,
  repositories: readonly SourceRepository[],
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
  const losses = new Set(
    sentences(
      'Verdaccio keeps no list of its tokens. Clients log in again, unless "cairn import secrets" is given the values.',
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
        const where = scopeOf(
          rule,
          rules.slice(0, rules.indexOf(rule)).filter((earlier) => !holds(earlier)),
          losses,
        )
        if (!where) continue
        for (const { name: repository, type } of repositories) {
          const right = { holder, repository, actions: [action], origin: `the rule ${rule.pattern}` }
          if (type === 'local') rights.push({ ...right, ...where })
          // The rights to the local member guard what was published.
          else if (
            action === 'read' &&
            (type === 'virtual' || rule.proxy.some((uplink) => repository.endsWith(`-${uplink}`)))
          )
            rights.push({
              ...right,
              paths: where.paths,
              except: type === 'virtual' ? [] : privateUplinks(where.except, rules),
            })
        }
      }
    }
  const groups = [...named]
    .filter((word) => holderOf(word).kind === 'group')
    .map((name) => ({ name, isExternal: true }))
  return { users: [...new Map(users.map((user) => [user.name, user])).values()], groups, rights, losses: [...losses] }
}

function includes(wider: RightHolder, holder: RightHolder): boolean {
  return wider.kind === 'everybody' || (wider.kind === 'users' && holder.kind !== 'everybody')
}

/** undefined: a pattern cannot be expressed. */
function scopeOf(
  rule: PackageRule,
  closed: readonly PackageRule[],
  losses: Set<string>,
): { paths: RightPath[]; except: RightPath[] } | undefined {
  const path = pathOf(rule.pattern)
  if (!path) return void losses.add(`Cairn cannot express the pattern ${rule.pattern}, so its rights are left out.`)
  // A pattern that cannot be expressed is excluded with everything that begins like it.
  const except = closed.map(
    ({ pattern }) => pathOf(pattern) ?? { path: /^[\w@/.-]*/.exec(pattern.replace(/^!.*|.\(.*/, ''))?.[0] ?? '' },
  )
  return {
    paths: [path],
    except: except.filter((other) => other.path.startsWith(path.path) || path.path.startsWith(other.path)),
  }
}

/** The exceptions that matter for an uplink: those of rules that ask one. */
function privateUplinks(except: readonly RightPath[], rules: readonly PackageRule[]): RightPath[] {
  const local = rules.filter(({ proxy }) => proxy.length === 0).map(({ pattern }) => pathOf(pattern)?.path)
  return except.filter(({ path }) => !local.includes(path))
}

/** Verdaccio's `*` matches no slash, so `*` alone leaves out scoped names, which a prefix cannot. */
function pathOf(pattern: string): RightPath | undefined {
  if (pattern === '**') return { path: '' }
  if (/^@\*\/\*+$/.test(pattern)) return { path: '@' }
  const [, name, stars] = /^((?:@[\w.-]+\/)?[\w.-]*)(\**)$/.exec(pattern) ?? []
  if (name) return stars ? { path: name } : { path: name, exact: true }
  const [, scope] = /^(@[\w.-]+)\*\/\*+$/.exec(pattern) ?? []
  return scope ? { path: scope } : undefined
}
