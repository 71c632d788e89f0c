/**
 * The rules behind every access decision, as pure functions. Sources are everything that speaks for or against a principal in a
 * repository: grants, roles in its project, and the repository being public. For a given principal, action and repository, the sources are
 * condensed to an AccessRule, and the path decides the rest:
 *
 *     1. What a deny covers is denied. For a system administrator, only a deny for the token counts.
 *     2. What everybody may do is allowed, regardless of the token's scopes.
 *     3. What the token's scopes do not cover is denied.
 *     4. What the principal may do as an administrator, or through a grant or a role, is allowed.
 *     5. Everything else is denied.
 *
 * The exceptions of a grant narrow only that grant: an excepted path is decided as if the grant did not exist.
 *
 * A request without a path concerns the repository as a whole: a deny for some paths denies it, and an allow for some paths does not allow
 * it. Nobody writes or deletes in a snapshot, and its other rights are those of its source.
 */

import type {
  Action,
  GrantRecord,
  ProjectMember,
  ProjectRecord,
  Subject,
  UserRecord,
} from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { matchesAny } from '../../runtime/glob.js'
import { intersectPrefixes, withoutNestedPrefixes } from '../../runtime/prefixes.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { readOnlySentence } from '../../stores/snapshots/snapshot.js'
import type { Decision } from './access.js'
import { coverageOf, type GrantCoverage } from './grant-paths.js'
import { scopeAdvice } from './machine-advice.js'
import { beginsWith, exactly, literalPrefix, patternOf, spellingsOf } from './path.js'
import { coverage, digestOfSets, hasPath, narrowedTo, type PathSet, pathSet, remainderOf } from './path-set.js'
import { actionsOf } from './roles.js'
import { scopedPaths } from './scope.js'

/** The properties of a repository that a decision needs. */
export type RuledRepository = Pick<RepositoryRecord, 'key' | 'public' | 'project' | 'snapshot'> & { format?: string }

export interface RuleSource extends GrantCoverage {
  effect: 'allow' | 'deny'
  actions: readonly Action[]
  subject: Subject
  role?: string | undefined
  by: 'grant' | 'project' | 'public' | 'administrator'
  /** Id of the grant, or key of the project. */
  id?: string
}

interface PathDecision {
  paths: PathSet
  decision: Decision
}

/** The first form applies when the decision is the same for every path. */
export type AccessRule = { decision: Decision } | PathRule

interface PathRule extends RuleParts {
  decision: undefined
  /** What `open` covers, and what `allows` covers within the scopes. */
  granted: PathSet[]
  /** What `denies` covers. */
  forbidden: PathSet[]
  /** `forbidden`, and the exceptions of allows that no other allow covers. */
  withheld: PathSet[]
}

interface RuleParts {
  denies: PathDecision[]
  /** Rules that apply to everybody. */
  open: PathDecision[]
  /** Paths that the token's scopes permit. */
  scopes: string[]
  allows: PathDecision[]
  outOfScope: Decision
  /** No source allows the path, and a grant would without its exceptions. */
  excepted: Decision
  closed: Decision
}

export interface RuleContext {
  metadata: Pick<Metadata, 'access' | 'grantsTo'>
  /** Whether anonymous clients may do what everybody may. */
  anonymousReads: boolean
  /** How each format spells names. */
  grammars?: ReadonlyMap<string, Grammar | undefined>
}

export const NODE_PRINCIPAL = 'node:'
/**
 * Prefix of the accounts with which identity providers provision users; the key of the provider follows. User names cannot contain a
 * colon.
 */
export const PROVIDER_PRINCIPAL = 'provider:'
const ANONYMOUS: Subject = { kind: 'user', name: 'anonymous' }
/** Matches only grants for all repositories. What is allowed here is allowed everywhere. */
export const EVERYWHERE: RuledRepository = { key: '*', public: false }

const WHOLE = ['']

export function ruleFor(
  principal: Principal,
  action: Action,
  repository: RuledRepository,
  context: RuleContext,
): AccessRule {
  const { key, snapshot } = repository
  const { name, user, token } = principal
  if (snapshot && (action === 'write' || action === 'delete'))
    return { decision: no(() => `${readOnlySentence(key)}.`) }
  if (isNode(principal)) return { decision: forNode(principal, action, repository, context.metadata) }
  const administers = new LazyDecision(true, () => `${name} is an administrator.`)
  if (user?.admin && !token) return { decision: administers }
  const parts: RuleParts = {
    denies: [],
    open: [],
    scopes: pathsInScope(principal, action, repository),
    allows: user?.admin ? [{ paths: pathSet(''), decision: administers }] : [],
    outOfScope: no(() => `The token's scopes do not include ${action} on ${key}.${scopeAdvice(token, action, key)}`),
    excepted: no(() => `This path is an exception of a grant, and no other grant lets ${name} ${action} it in ${key}.`),
    closed: no(() => `No grant lets ${name} ${action} ${key}.`),
  }
  const grammar = context.grammars?.get(repository.format ?? '')
  for (const source of sourcesOf(principal, repository, context)) {
    if (!coversAction(source, action)) continue
    const decision = decisionBy(source, action, key)
    const list = source.effect === 'deny' ? parts.denies : isEverybody(source.subject) ? parts.open : parts.allows
    for (const paths of pathsOf(source, grammar)) list.push({ paths, decision })
  }
  return condensed(parts)
}

/** What takes rights away holds in every spelling, and what gives them only in the stored one. */
function pathsOf({ effect, path, exact, except = [] }: RuleSource, grammar: Grammar | undefined): PathSet[] {
  const spelled = (pattern: string, takesAway: boolean) => (takesAway ? spellingsOf(pattern, grammar) : [pattern])
  const exceptions = except.flatMap((one) => spelled(patternOf(one), effect === 'allow')).map((one) => pathSet(one))
  return spelled(exact ? exactly(path) : path, effect === 'deny').map((pattern) => pathSet(pattern, exceptions))
}

/** A single decision, if it is the same for every path. */
function condensed(parts: RuleParts): AccessRule {
  const { denies, open, scopes, allows, outOfScope, closed } = parts
  const [deny] = denies
  const effective = scopes.length > 0 ? allows : []
  if (deny && denies.some(({ paths }) => paths.pattern === '' && paths.except.length === 0))
    return { decision: deny.decision }
  const refusal = { decision: scopes.includes('') ? closed : outOfScope }
  if (!deny && open.length === 0 && effective.length === 0) return refusal
  const granted = [...open.map(({ paths }) => paths), ...effective.map(({ paths }) => narrowedTo(paths, scopes))]
  const [whole] = [...open, ...(scopes.includes('') ? allows : [])]
    .filter(({ paths }) => paths.pattern === '')
    .sort((a, b) => a.paths.except.length - b.paths.except.length)
  // An allow for the whole repository covers every exception but its own.
  const exceptions = (whole ? [whole] : [...open, ...effective]).flatMap(({ paths }) => paths.except)
  const gaps = remainderOf(
    exceptions.map(({ pattern }) => pattern),
    granted,
  )
  if (whole && !deny && !gaps) return { decision: whole.decision }
  const forbidden = denies.map(({ paths }) => paths)
  return { ...parts, decision: undefined, granted, forbidden, withheld: gaps ? [...forbidden, gaps] : forbidden }
}

export function applyRule(rule: AccessRule, path: string | undefined): Decision {
  if (rule.decision) return rule.decision
  const { denies, open, scopes, allows, outOfScope, excepted, closed } = rule
  if (path === undefined) return denies[0]?.decision ?? (scopes.includes('') ? closed : outOfScope)
  const covers = ({ paths }: PathDecision) => hasPath(paths, path)
  const first = denies.find(covers) ?? open.find(covers)
  if (first) return first.decision
  if (!scopes.some((scope) => beginsWith(path, scope))) return outOfScope
  const wouldCover = ({ paths }: PathDecision) => paths.except.length > 0 && beginsWith(path, paths.pattern)
  return allows.find(covers)?.decision ?? (open.some(wouldCover) || allows.some(wouldCover) ? excepted : closed)
}

/** Whether the action is allowed on all paths that begin with `prefix`, or on none; undefined: that depends on the path. */
export function isAllowedBelow(rule: AccessRule, prefix: string): boolean | undefined {
  if (rule.decision) return rule.decision.allowed
  const isForbidden = coverage(rule.forbidden, prefix)
  const isGranted = !isForbidden && coverage(rule.granted, prefix)
  return isGranted && isForbidden === undefined ? undefined : isGranted
}

/** Equal for rules that decide alike by the same sets of paths. */
export function outlineOf(rule: AccessRule): boolean | string[] {
  return rule.decision ? rule.decision.allowed : [digestOfSets(rule.forbidden), digestOfSets(rule.granted)]
}

/** Whether the action is allowed on at least one path. */
export function isEverAllowed(rule: AccessRule): boolean {
  if (rule.decision) return rule.decision.allowed
  return rule.open.length > 0 || (rule.allows.length > 0 && rule.scopes.length > 0)
}

/** Like `isAllowedBelow`, except that undefined always means that the action is allowed on some of the paths. */
export function isAllowedOnSome(rule: AccessRule, folder: string): boolean | undefined {
  const allowed = isAllowedBelow(rule, folder)
  if (allowed !== undefined) return allowed
  const parts = allowedPrefixes(rule).map((prefix) => intersectPrefixes(prefix, folder))
  return parts.some((part) => part !== undefined && isAllowedBelow(rule, part) !== false) ? undefined : false
}

/** Prefixes of the paths on which the action may be allowed; [''] means any path. */
export function allowedPrefixes(rule: AccessRule): string[] {
  if (rule.decision) return rule.decision.allowed ? WHOLE : []
  const { open, scopes, allows } = rule
  const narrowed = allows.flatMap((part) =>
    scopes.map((scope) => intersectPrefixes(literalPrefix(part.paths.pattern), literalPrefix(scope))),
  )
  return withoutNestedPrefixes([
    ...open.map((part) => literalPrefix(part.paths.pattern)),
    ...narrowed.filter((prefix) => prefix !== undefined),
  ])
}

function isNode({ name, user, token }: Principal): boolean {
  return user === undefined && token === undefined && name.startsWith(NODE_PRINCIPAL)
}

/** All sources that concern a principal in a repository, for any action. */
export function sourcesOf(
  { name, user, token }: Principal,
  repository: RuledRepository,
  context: RuleContext,
): RuleSource[] {
  const { metadata, anonymousReads } = context
  const found: RuleSource[] = anonymousReads || user ? byPublic(repository) : []
  const take = (subject: Subject, allows: boolean, denies: boolean) => {
    for (const grant of grantsIn(repository, subject, metadata))
      if (grant.effect === 'deny' ? denies : allows) found.push(grantSource(grant, metadata))
  }
  if (!user) {
    take(ANONYMOUS, anonymousReads, true)
    return found
  }
  // A deny for anonymous applies to nobody else.
  take(ANONYMOUS, true, false)
  // A grant cannot give a token more rights than its user has, so only denies for tokens count.
  if (token) take({ kind: 'token', name: token.id }, false, true)
  take({ kind: 'user', name }, true, !user.admin)
  for (const group of user.groups) take({ kind: 'group', name: group }, true, !user.admin)
  const project = repository.project === undefined ? undefined : metadata.access('project', repository.project)
  if (project)
    for (const membership of membershipsIn(project, subjectsOf({ name, user })))
      found.push(byMembership(membership, project.key, metadata))
  return found
}

/** The prefixes of paths on which the principal's token permits an action, whatever its user may do. '' means every path. */
export function pathsInScope({ token }: Principal, action: Action, repository: RuledRepository): string[] {
  return token ? keysOf(repository).flatMap((key) => scopedPaths(token.scopes, action, key)) : WHOLE
}

/** Whether a node that is limited to these globs may hold a repository. For a snapshot, they must match its source, too. */
export function isWithinLimits(globs: readonly string[], repository: RuledRepository): boolean {
  return keysOf(repository).every((key) => matchesAny(globs, key))
}

/** The keys by which scopes and limits name a repository. */
function keysOf({ key, snapshot }: RuledRepository): string[] {
  return snapshot ? [key, snapshot.source.key] : [key]
}

/**
 * A snapshot has the grants of its source, and its own name can only take rights away. When the source is deleted, the grants that named it
 * are copied to the snapshot, and those for a new repository with the same key do not count.
 */
function grantsIn(
  { key, snapshot }: RuledRepository,
  subject: Subject,
  metadata: RuleContext['metadata'],
): readonly GrantRecord[] {
  const own = metadata.grantsTo(subject, key)
  if (!snapshot) return own
  const { key: sourceKey, isDeleted } = snapshot.source
  const inherited = metadata.grantsTo(subject, sourceKey).filter((one) => !isDeleted || one.repository !== sourceKey)
  const counting = own.filter((one) => one.effect === 'deny' || (isDeleted && one.repository === key))
  return [...new Set([...inherited, ...counting])]
}

/** Caches the members' roles of each project, by kind and name. */
const roles = new WeakMap<ProjectRecord, Map<string, ProjectMember[]>>()

export function membershipsIn(project: ProjectRecord, subjects: readonly Subject[]): ProjectMember[] {
  let known = roles.get(project)
  if (!known) {
    known = new Map()
    for (const member of project.members) {
      const key = `${member.kind}\0${member.name}`
      known.set(key, [...(known.get(key) ?? []), member])
    }
    roles.set(project, known)
  }
  return subjects.flatMap(({ kind, name }) => known.get(`${kind}\0${name}`) ?? [])
}

/** The principal itself and its groups. */
export function subjectsOf({ name, user }: Pick<Principal, 'name' | 'user'>): Subject[] {
  return [{ kind: 'user', name }, ...(user?.groups ?? []).map((group): Subject => ({ kind: 'group', name: group }))]
}

/** Whether the actions may be granted to everybody: only read, write and delete may. */
export function isForEverybody(actions: readonly Action[]): boolean {
  return !actions.some((action) => action === 'admin' || action === 'audit')
}

export function isEverybody({ kind, name }: Subject): boolean {
  return kind === ANONYMOUS.kind && name === ANONYMOUS.name
}

export function grantSource(grant: GrantRecord, metadata: Pick<Metadata, 'access'>): RuleSource {
  const { id, subject, actions, denied = [], role, effect } = grant
  const listed = effect === 'deny' ? denied : actions
  const named = role === undefined ? listed : actionsOf(role, metadata)
  return { effect: effect ?? 'allow', actions: named, ...coverageOf(grant), subject, role, by: 'grant', id }
}

function byMembership(
  { kind, name, role }: ProjectMember,
  project: string,
  metadata: Pick<Metadata, 'access'>,
): RuleSource {
  return {
    effect: 'allow',
    actions: actionsOf(role, metadata),
    path: '',
    subject: { kind, name },
    role,
    by: 'project',
    id: project,
  }
}

/** An allowed `admin` includes the other actions; a denied `admin` does not. */
export function coversAction({ effect, actions }: RuleSource, action: Action): boolean {
  return actions.includes(action) || (effect === 'allow' && actions.includes('admin'))
}

/** Describes a source in one sentence. */
export function sentenceOf({ effect, actions, subject, role, by, id, path, exact, except }: RuleSource): string {
  const who = `${subject.kind} ${subject.name}`
  const where = path === '' ? '' : exact ? ` on ${path}` : ` where the path begins with ${path}`
  if (by === 'administrator') return `${who} is an administrator.`
  if (by === 'public') return 'Everybody may read it.'
  if (by === 'project') return `${who} is ${role} in project ${id}.`
  const what = role === undefined ? actions.join(', ') : `what a ${role} does`
  return `Grant ${id} ${effect === 'deny' ? 'forbids' : 'lets'} ${who}: ${what}${where}${except ? `, except ${except.join(', ')}` : ''}.`
}

function byPublic(repository: RuledRepository): RuleSource[] {
  return repository.public ? [{ effect: 'allow', actions: ['read'], path: '', subject: ANONYMOUS, by: 'public' }] : []
}

function decisionBy(source: RuleSource, action: Action, key: string): Decision {
  return new LazyDecision(source.effect === 'allow', () => {
    const { effect, subject, role, by, id, path, except } = source
    const what = path === '' && !except ? key : `this path of ${key}`
    if (by === 'public') return `Everybody may read ${key}.`
    if (by === 'project') return `As ${role} in project ${id}, ${subject.kind} ${subject.name} may ${action} ${what}.`
    const says = effect === 'deny' ? 'denies' : 'includes'
    return `A grant to ${subject.kind} ${subject.name} ${says} ${action} on ${what}.`
  })
}

/** A node may hold the repositories that its record names. It never writes: clients that write through it send their own credentials. */
function forNode(
  { name }: Principal,
  action: Action,
  repository: RuledRepository,
  metadata: Pick<Metadata, 'access'>,
): Decision {
  const record = metadata.access('node', name.slice(NODE_PRINCIPAL.length))
  if (!record || record.revoked) return no(() => 'The node is no member of the fleet.')
  if (action !== 'read') return no(() => 'Nodes only read.')
  const covered = isWithinLimits(record.repositories, repository)
  return new LazyDecision(covered, () => `Node ${record.name} may ${covered ? '' : 'not '}hold ${repository.key}.`)
}

/** Formats the reason only when somebody reads it, which is rare. */
class LazyDecision implements Decision {
  readonly allowed: boolean
  readonly #say: () => string

  constructor(allowed: boolean, say: () => string) {
    this.allowed = allowed
    this.#say = say
  }

  get reason(): string {
    return this.#say()
  }
}

function no(say: () => string): Decision {
  return new LazyDecision(false, say)
}

/** Whether the account logs in only with tokens: a service account of a project, or the account of an identity provider. */
export function isService({ name, project }: UserRecord): boolean {
  return project !== undefined || name.startsWith(PROVIDER_PRINCIPAL)
}
