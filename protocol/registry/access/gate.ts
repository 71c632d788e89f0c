/**
 * Decides about access, in the same way on the primary and on a node, because it uses only replicated records. It checks tokens itself;
 * passwords are checked by the given verifier (Postgres at the primary; a node asks the primary). On the hot path, a request costs one
 * look-up by the header's text and one by repository. All cached decisions are dropped when `configured` changes, and expiry is checked
 * every time.
 */

import type { Action, ProjectRecord, TokenRecord, UserRecord } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { RegistryError } from '../../runtime/errors.js'
import { lru } from '../../runtime/lru.js'
import { withoutNestedPrefixes } from '../../runtime/prefixes.js'
import { isSameSecret } from '../../runtime/same-secret.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Access, Decision } from './access.js'
import { type ClientCredentials, parseCredentials } from './credentials.js'
import { ImportedTokens, loginName } from './imported.js'
import { type IndexAt, indexPathsOf } from './index-paths.js'
import { renewalAdvice, UNKNOWN_TOKEN_ADVICE } from './machine-advice.js'
import { KnownPasswords, type PasswordVerifier } from './passwords.js'
import { type PathRights, pathRightsOf } from './path-rights.js'
import type { PathSet } from './path-set.js'
import { ACTIONS, actionsOf } from './roles.js'
import {
  type AccessRule,
  allowedPrefixes,
  applyRule,
  coversAction,
  EVERYWHERE,
  isAllowedBelow,
  isEverAllowed,
  membershipsIn,
  NODE_PRINCIPAL,
  outlineOf,
  PROVIDER_PRINCIPAL,
  type RuleContext,
  type RuledRepository,
  ruleFor,
  sourcesOf,
  subjectsOf,
} from './rule.js'
import { scopesAdminister, scopesProvision, scopesReadConfiguration } from './scope.js'
import { ANONYMOUS_TOKEN, isMistyped, tokenHash, tokenId } from './token.js'
import type { TokenUses } from './uses.js'

export interface GateOptions {
  nowMs?: () => number
  /** On a node: false while `nowMs` is only an estimate. Default: always true. */
  isTimeKnown?: () => boolean
  /** Whether requests without credentials may do what everybody may. Default true. */
  anonymousReads?: boolean
  uses?: TokenUses
  /** On a node: returns why its data is too old to serve a repository. */
  stale?: (repository: RepositoryRecord) => string | undefined
  /** The formats tell which paths are indexes, whether their routes ask about names, and how they spell names. Default: none. */
  formats?: readonly Format[]
}

interface KnownCredentials {
  principal: Principal
  expiresMs: number
  /** When its use was last recorded. */
  notedMs: number
}

const HEADERS_REMEMBERED = 20_000
/** Each list or search makes a rule for every repository, so without a limit the rules would grow with users times repositories. */
const RULES_REMEMBERED = 60_000
/** Precision with which a token's last use is recorded. */
const NOTED_EVERY_MS = 60_000
const HEADER_CHARACTERS_REMEMBERED = 512
const TIME_RETRY_SECONDS = 10
const NOT_VALID = 'These credentials are not valid'

export class Gate implements Access {
  readonly anonymous: Principal = { name: 'anonymous', user: undefined, token: undefined }
  readonly #metadata: Metadata
  readonly #passwords: PasswordVerifier
  readonly #nowMs: () => number
  readonly #isTimeKnown: () => boolean
  readonly #context: RuleContext
  readonly #uses: TokenUses | undefined
  readonly #stale: GateOptions['stale']
  readonly #indexAt: IndexAt
  /** The formats whose routes ask about a package by the name of its folder, without the slash. */
  readonly #naming: ReadonlySet<string>
  readonly #imported: ImportedTokens
  readonly #known = new KnownPasswords()
  /** Password checks in progress, so that parallel requests of a client share one. */
  readonly #checking = new Map<string, Promise<boolean>>()
  readonly #headers = lru<KnownCredentials>(HEADERS_REMEMBERED)
  #byPassword = new WeakMap<UserRecord, Principal>()
  #rules = new WeakMap<Principal, Partial<Record<Action, Map<RuledRepository, AccessRule>>>>()
  #ruleCount = 0
  #configured: number

  constructor(metadata: Metadata, passwords: PasswordVerifier, options: GateOptions = {}) {
    this.#metadata = metadata
    this.#passwords = passwords
    this.#imported = new ImportedTokens(metadata)
    this.#nowMs = options.nowMs ?? Date.now
    this.#isTimeKnown = options.isTimeKnown ?? (() => true)
    this.#uses = options.uses
    this.#stale = options.stale
    const { formats = [] } = options
    const grammars = new Map(formats.map(({ name, grammar }) => [name, grammar]))
    this.#context = { metadata, anonymousReads: options.anonymousReads ?? true, grammars }
    this.#indexAt = indexPathsOf(formats)
    const naming = formats.filter(({ isPlain, routes }) => !isPlain && routes.some(({ subject }) => subject))
    this.#naming = new Set(naming.map(({ name }) => name))
    this.#configured = metadata.configured
  }

  authenticate(authorization: string, remote?: string): Principal | Promise<Principal> {
    this.#follow()
    const known = this.#headers.get(authorization)
    const now = this.#nowMs()
    if (known && now < known.expiresMs) return this.#used(known, now, remote)
    const credentials = parseCredentials(authorization)
    if (credentials.kind === 'token' && credentials.value === ANONYMOUS_TOKEN) return this.anonymous
    const own =
      credentials.kind === 'token'
        ? this.#byToken(credentials.value, authorization, remote)
        : this.#byKnownPassword(credentials)
    if (own) return own
    const imported = this.#imported.find(credentials, remote)
    if (!imported) return this.#byPasswordCheck(credentials, remote)
    return imported.then((id) => {
      this.#follow()
      const token = id === undefined ? undefined : this.#metadata.access('token', id)
      return token ? this.#holderOf(token, authorization, remote) : this.#byPasswordCheck(credentials, remote)
    })
  }

  /** The data behind the decisions, for code that explains them. */
  get context(): RuleContext {
    return this.#context
  }

  /** The principal behind a header that was validated earlier and is still valid. Synchronous, never throws. */
  known(authorization: string, request?: { readonly remote: string }): Principal | undefined {
    this.#follow()
    const known = this.#headers.get(authorization)
    const now = this.#nowMs()
    if (!known || now >= known.expiresMs) return undefined
    return request && isDue(known, now) ? this.#used(known, now, request.remote) : known.principal
  }

  decide(principal: Principal, action: Action, repository: RepositoryRecord, path?: string): Decision {
    this.#follow()
    const rule = this.#rule(principal, action, repository)
    // A rule for the folder `name/` holds for the package `name`. Every pattern that matches the name also matches the folder.
    const mayBeName = !rule.decision && path && !path.endsWith('/') && this.#naming.has(repository.format)
    const decision = applyRule(rule, mayBeName ? `${path}/` : path)
    if (!decision.allowed) return decision
    // Most rules are the same for all paths, and so for indexes.
    const mayDiffer = path !== undefined && (!rule.decision || repository.type === 'virtual') && LOOKS.includes(action)
    const extent = mayDiffer ? this.#indexAt(repository.format, path) : undefined
    if (extent === 'repository') return this.decideIndex(principal, action, repository)
    const reason = this.stale(repository)
    if (reason !== undefined) return { allowed: false, reason, stale: true }
    return extent === 'folder' ? this.#withMembers(decision, principal, action, repository) : decision
  }

  /**
   * The paths on which the action is refused although it may be allowed on their folder: those of denies, and the exceptions of allows that
   * no other allow covers. Empty if the decision is the same for every path.
   */
  deniedPaths(principal: Principal, action: Action, repository: RepositoryRecord): readonly PathSet[] {
    this.#follow()
    const rule = this.#rule(principal, action, repository)
    return rule.decision ? NO_PATHS : rule.withheld
  }

  /** Like `deniedPaths`, but only those of denies. Unlike an exception, a deny also counts where another repository's grant allows. */
  forbiddenPaths(principal: Principal, action: Action, repository: RepositoryRecord): readonly PathSet[] {
    this.#follow()
    const rule = this.#rule(principal, action, repository)
    return rule.decision ? NO_PATHS : rule.forbidden
  }

  /** What the principal may read of a repository. undefined: the decision is the same for every path. */
  pathRights(principal: Principal, repository: RepositoryRecord): PathRights | undefined {
    this.#follow()
    const isIndex = (path: string) => this.#indexAt(repository.format, path) === 'repository'
    return pathRightsOf(this.#rule(principal, 'read', repository), isIndex)
  }

  /** Equal for principals whose rights to the action are decided by the same paths. */
  outline(principal: Principal, action: Action, repository: RepositoryRecord): boolean | string[] {
    this.#follow()
    return outlineOf(this.#rule(principal, action, repository))
  }

  /** Whether a grant forbids the action on every path, as opposed to none allowing it. */
  isDeniedEverywhere(principal: Principal, action: Action, repository: RepositoryRecord): boolean {
    return sourcesOf(principal, repository, this.#context).some(
      (source) => source.effect === 'deny' && source.path === '' && !source.except && coversAction(source, action),
    )
  }

  /** An index over a whole repository names all its packages, so it needs the right on every path, and on every member of a virtual one. */
  decideIndex(principal: Principal, action: Action, repository: RepositoryRecord): Decision {
    return this.#withMembers(this.decide(principal, action, repository), principal, action, repository)
  }

  /** Returns `own` unless a member refuses the action. The reason names no member, since the principal may not see it. */
  #withMembers(own: Decision, principal: Principal, action: Action, repository: RepositoryRecord): Decision {
    const keys = new Set(own.allowed ? repository.members : [])
    for (const key of keys) {
      const member = this.#metadata.repository(key)
      for (const inner of member?.members ?? []) keys.add(inner)
      if (!member || member.type === 'virtual') continue
      const decision = this.decide(principal, action, member)
      if (decision.stale) return decision
      if (!decision.allowed)
        return { allowed: false, reason: `The indexes of ${repository.key} list packages that you may not read` }
    }
    return own
  }

  /** Why nothing in the repository is served here at the moment, regardless of who asks. */
  stale(repository: RepositoryRecord): string | undefined {
    return this.#stale?.(repository)
  }

  /** Whether the principal may know that the repository exists: it may do something there, if only on some paths. */
  sees(principal: Principal, repository: RepositoryRecord): boolean {
    this.#follow()
    const ever = (action: Action) => isEverAllowed(this.#rule(principal, action, repository))
    if (ever('read')) return true
    // Shortcut for the common case: a principal that cannot read a repository usually has no grants in it at all.
    const said = principal.user?.admin || sourcesOf(principal, repository, this.#context).length > 0
    return said && ACTIONS.some(ever)
  }

  /** Whether the principal may see a path's metadata, with or without its bytes. */
  maySeeMetadata(principal: Principal, repository: RepositoryRecord, path?: string): boolean {
    return (
      this.decide(principal, 'read', repository, path).allowed ||
      this.decide(principal, 'audit', repository, path).allowed
    )
  }

  /** Like `maySeeMetadata`, for all paths that begin with `prefix`. undefined: that depends on the path. */
  maySeeMetadataBelow(principal: Principal, repository: RepositoryRecord, prefix: string): boolean | undefined {
    this.#follow()
    if (this.stale(repository) !== undefined) return false
    const allowed = LOOKS.map((action) => isAllowedBelow(this.#rule(principal, action, repository), prefix))
    return allowed.includes(true) || (allowed.includes(undefined) ? undefined : false)
  }

  /** Prefixes of the paths on which the principal may perform one of the actions; [''] means any path, [] means none. */
  allowedPrefixes(principal: Principal, repository: RepositoryRecord, actions: readonly Action[] = LOOKS): string[] {
    this.#follow()
    return withoutNestedPrefixes(
      actions.flatMap((action) => allowedPrefixes(this.#rule(principal, action, repository))),
    )
  }

  /** Whether the principal may change what concerns the whole system: users, nodes, the audit trail. */
  mayAdminister({ user, token }: Principal): boolean {
    return user?.admin === true && (token === undefined || scopesAdminister(token.scopes))
  }

  /** Whether the principal may see the whole configuration, without its secrets, and try changes on a copy of it. */
  mayReadConfiguration({ user, token }: Principal): boolean {
    return user?.admin === true && (token === undefined || scopesReadConfiguration(token.scopes))
  }

  /**
   * Whether the principal may see the audit trail and everybody's rights. That takes an administrator, or the right to audit every
   * repository.
   */
  mayAudit(principal: Principal): boolean {
    if (principal.user === undefined) return false
    if (this.mayAdminister(principal)) return true
    this.#follow()
    const rule = this.#rule(principal, 'audit', EVERYWHERE)
    const hasExceptions = !rule.decision && rule.withheld.length > rule.forbidden.length
    return !hasExceptions && applyRule(rule, '').allowed
  }

  /**
   * The identity provider that the principal is the account of, if its token has the right scope. Such an account may provision users and
   * groups.
   */
  provisionsFor({ user, token }: Principal): string | undefined {
    if (!user?.name.startsWith(PROVIDER_PRINCIPAL) || !token || !scopesProvision(token.scopes)) return undefined
    return user.name.slice(PROVIDER_PRINCIPAL.length)
  }

  seesProject(principal: Principal, project: ProjectRecord): boolean {
    if (this.mayAudit(principal)) return true
    return principal.user !== undefined && membershipsIn(project, subjectsOf(principal)).length > 0
  }

  /** Whether the principal may choose a project's members and manage its service accounts. */
  manages(principal: Principal, project: ProjectRecord): boolean {
    const { user, token } = principal
    if (this.mayAdminister(principal)) return true
    if (!user || (token && !scopesAdminister(token.scopes))) return false
    return membershipsIn(project, subjectsOf(principal)).some(({ role }) =>
      actionsOf(role, this.#metadata).includes('admin'),
    )
  }

  /** The principal of a fleet member that was identified by its certificate. */
  node(id: string): Principal {
    return { name: NODE_PRINCIPAL + id, user: undefined, token: undefined }
  }

  #byToken(value: string, authorization: string, remote: string | undefined): Principal | undefined {
    if (isMistyped(value)) return undefined
    const hash = tokenHash(value)
    const token = this.#metadata.access('token', tokenId(hash))
    return token && isSameSecret(token.hash, hash) ? this.#holderOf(token, authorization, remote) : undefined
  }

  #holderOf(token: TokenRecord, authorization: string, remote: string | undefined): Principal {
    const expiresMs = expiry(token)
    if (!(this.#nowMs() < expiresMs)) throw this.#expired(token)
    const user = this.#metadata.access('user', token.user)
    if (!user || user.disabled) throw new RegistryError('unauthenticated', NOT_VALID + UNKNOWN_TOKEN_ADVICE)
    const principal = { name: user.name, user, token }
    const known = { principal, expiresMs, notedMs: Number.NEGATIVE_INFINITY }
    if (authorization.length <= HEADER_CHARACTERS_REMEMBERED) this.#headers.set(authorization, known)
    return this.#used(known, this.#nowMs(), remote)
  }

  /** Clients forget a token that is refused with 401, so that must not happen on the word of an unreliable clock. */
  #expired(token: TokenRecord): RegistryError {
    if (this.#isTimeKnown())
      return new RegistryError('unauthenticated', `The token has expired${renewalAdvice(token)}`, {
        code: 'token_expired',
      })
    const sentence = 'The token may have expired: this node does not know the time until it has news of the primary'
    return new RegistryError('unavailable', sentence, { code: 'time_unknown', retryAfter: TIME_RETRY_SECONDS })
  }

  #used(known: KnownCredentials, nowMs: number, remote: string | undefined): Principal {
    const { principal } = known
    if (remote !== undefined && principal.token?.use === 'api' && isDue(known, nowMs)) {
      known.notedMs = nowMs
      this.#uses?.note(principal.token.id, remote)
    }
    return principal
  }

  #byKnownPassword({ user: typed, password }: { user: string; password: string }): Principal | undefined {
    const user = this.#metadata.access('user', this.#loginName(typed))
    const isKnown =
      user && !user.disabled && this.#known.has(this.#known.mark(user.name, password), user, this.#nowMs())
    return isKnown ? this.#principalOf(user) : undefined
  }

  #byPasswordCheck(credentials: ClientCredentials, remote: string | undefined): Promise<Principal> {
    if (credentials.kind === 'token') throw new RegistryError('unauthenticated', NOT_VALID + UNKNOWN_TOKEN_ADVICE)
    const name = this.#loginName(credentials.user)
    return this.#verify(name, credentials.password, this.#known.mark(name, credentials.password), remote)
  }

  #loginName(typed: string): string {
    return loginName(typed, (name) => this.#metadata.access('user', name))
  }

  async #verify(
    name: string,
    password: string,
    mark: string,
    remote: string | undefined,
    again = true,
  ): Promise<Principal> {
    const before = this.#metadata.access('user', name)
    // The password is checked even for an unknown or disabled user, so that the response time reveals nothing.
    const right = await this.#check(mark, () => this.#passwords.verify(name, password, remote))
    this.#follow()
    const user = this.#metadata.access('user', name)
    // Verifying a password may itself create the account or change its groups, if it comes from an external directory. Then the check is
    // repeated once.
    if (right && again && user !== before) return this.#verify(name, password, mark, remote, false)
    if (!right || !user || user.disabled || user !== before) throw new RegistryError('unauthenticated', NOT_VALID)
    this.#known.add(mark, user, this.#nowMs())
    return this.#principalOf(user)
  }

  async #check(mark: string, verify: () => Promise<boolean>): Promise<boolean> {
    const running = this.#checking.get(mark)
    if (running) return running
    const check = verify().finally(() => this.#checking.delete(mark))
    this.#checking.set(mark, check)
    return check
  }

  #principalOf(user: UserRecord): Principal {
    const known = this.#byPassword.get(user)
    if (known) return known
    const principal = { name: user.name, user, token: undefined }
    this.#byPassword.set(user, principal)
    return principal
  }

  #rule(principal: Principal, action: Action, repository: RuledRepository): AccessRule {
    let rules = this.#rules.get(principal)
    if (!rules) {
      rules = {}
      this.#rules.set(principal, rules)
    }
    rules[action] ??= new Map()
    const known = rules[action].get(repository)
    if (known) return known
    const made = ruleFor(principal, action, repository, this.#context)
    rules[action].set(repository, made)
    if (++this.#ruleCount >= RULES_REMEMBERED) this.#forgetRules()
    return made
  }

  #forgetRules(): void {
    this.#rules = new WeakMap()
    this.#ruleCount = 0
  }

  /** Drops all cached decisions when the configuration has changed. */
  #follow(): void {
    const { configured } = this.#metadata
    if (configured === this.#configured) return
    this.#configured = configured
    this.#headers.clear()
    this.#forgetRules()
    this.#byPassword = new WeakMap()
  }
}

const LOOKS: readonly Action[] = ['read', 'audit']
const NO_PATHS: readonly PathSet[] = []

/** Uses the absolute difference, so that a clock that jumped back does not stop recording for long. */
function isDue({ notedMs }: KnownCredentials, nowMs: number): boolean {
  return Math.abs(nowMs - notedMs) >= NOTED_EVERY_MS
}

/** An unreadable expiry date counts as expired. */
function expiry(token: TokenRecord): number {
  if (token.expiresAt === undefined) return Number.POSITIVE_INFINITY
  const ms = Date.parse(token.expiresAt)
  return Number.isNaN(ms) ? 0 : ms
}
