/**
 * `npm token`: GET|POST /-/npm/v1/tokens, DELETE /-/npm/v1/tokens/token/{key}. A new token never has more rights than the one that creates
 * it. An unsupported restriction is refused, never ignored.
 */

import type { TokenRecord } from '../../protocol/contract/records/people.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { TOKEN_PREFIX } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readJson } from '../text/body.js'
import { isObject, type JsonObject } from '../text/json.js'
import { userOf } from './account.js'

const BODY_LIMIT = 64 * 1024
const NO_STORE = { 'cache-control': 'no-store' }
/** The restrictions that tokens do not support, by field. */
const RESTRICTIONS = new Map([
  ['cidr_whitelist', 'Tokens here cannot be restricted to addresses (--cidr)'],
  ['packages', 'Tokens here cannot be restricted to single packages (--packages); use --scopes'],
  ['orgs', 'There are no organisations here that a token could be restricted to (--orgs)'],
  ['bypass_2fa', 'Tokens here never ask for a second factor: leave out --bypass-2fa'],
])
/** The actions behind npm's names for permissions. */
const ACTIONS = new Map<unknown, readonly string[]>([
  ['read-only', ['read']],
  ['read-write', ['read', 'write', 'delete']],
])
const REFUSED = new Map<unknown, string>([
  ['read-write-stage-only', 'There is no staged publishing here: make a token with read-only or read-write'],
  ['no-access', 'A token without access to packages is of no use here: make one with read-only or read-write'],
])

export async function listTokens(call: RouteCall<unknown>): Promise<Reply> {
  userOf(call)
  const objects = call.accounts.tokens(call.principal).map(describe)
  return json({ objects, total: objects.length, urls: {} }, 200, NO_STORE)
}

export async function createToken(call: RouteCall<unknown>): Promise<Reply> {
  const user = userOf(call)
  const sent = await readJson(call.request, BODY_LIMIT)
  if (!isObject(sent)) throw new RegistryError('invalid', 'The body is not an object')
  for (const [field, sentence] of RESTRICTIONS) if (isRequested(sent[field])) throw invalid(sentence)
  if (sent.orgs_permission === 'read-write')
    throw invalid('Organisations are groups here, and a package client cannot change them (--orgs-permission)')
  // The token that `cairn connect` or a browser has given to npm makes no others, so the password counts in its place.
  const maker = call.principal.token?.machine?.role === 'client' ? withoutToken(call.principal) : call.principal
  const scopes = scopesFor(sent, maker.token)
  const expiresInDays = daysOf(sent.expires)
  await checkPassword(call, user.name, sent.password)
  const { value, token } = await call.accounts.createToken(maker, {
    name: typeof sent.name === 'string' && sent.name !== '' ? sent.name : 'npm token',
    scopes,
    sentWith: call.principal.token,
    ...(expiresInDays === undefined ? {} : { expiresInDays }),
  })
  return json({ ...describe(token), token: value, expires: token.expiresAt ?? null }, 201, NO_STORE)
}

export async function revokeToken(call: RouteCall<{ token: string }>): Promise<Reply> {
  userOf(call)
  if (!(await call.accounts.revokeToken(call.principal, call.params.token)))
    throw new RegistryError('missing', 'There is no such token')
  return empty(204)
}

/** `token` should be the beginning of the token's text, by which npm recognises a token that a user pastes. All tokens begin alike here. */
function describe({ id, name, scopes, createdAt, expiresAt }: TokenRecord) {
  return {
    key: id,
    token: TOKEN_PREFIX,
    name,
    cidr_whitelist: null,
    readonly: scopes.every(isReading),
    automation: false,
    created: createdAt,
    updated: createdAt,
    ...(expiresAt === undefined ? {} : { expires: expiresAt }),
  }
}

/** Never grants more than the current token has. Throws `invalid` for a permission that tokens cannot have. */
function scopesFor(sent: JsonObject, held: TokenRecord | undefined): string[] {
  const mayDo = held?.scopes ?? ['*']
  const permission = sent.readonly === true ? 'read-only' : sent.packages_and_scopes_permission
  const npmScopes = namesOf(sent.scopes)
  if (!isRequested(permission)) {
    if (npmScopes.length > 0 || isRequested(sent.orgs_permission))
      throw invalid('A restricted token needs --packages-and-scopes-permission=read-only or read-write')
    return mayDo
  }
  const actions = ACTIONS.get(permission)
  if (!actions) throw invalid(REFUSED.get(permission) ?? `There is no permission ${JSON.stringify(permission)} here`)
  const scopes =
    npmScopes.length > 0
      ? npmScopes.flatMap((name) => actions.map((action) => `${action}:*/@${name}/`))
      : mayDo.flatMap((scope) => narrowScope(scope, actions))
  if (scopes.length === 0)
    throw new RegistryError('forbidden', 'Your token may not do that, so it cannot make one that does')
  return scopes
}

/** The part of a scope that remains when it is limited to some actions. */
function narrowScope(scope: string, actions: readonly string[]): string[] {
  const [, action = '', where = ''] = /^([^:]*)(:.*)?$/.exec(scope) ?? []
  if (action === '*' || action === 'admin') return actions.map((one) => one + where)
  return actions.includes(action) ? [scope] : []
}

function namesOf(scopes: unknown): string[] {
  if (!isRequested(scopes)) return []
  const names = Array.isArray(scopes) ? scopes.map((scope) => String(scope).replace(/^@/, '')) : ['']
  if (!names.every((name) => /^[a-z0-9][a-z0-9._-]*$/.test(name))) throw invalid('"scopes" is a list of npm scopes')
  return names
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}

function isReading(scope: string): boolean {
  return scope === 'read' || scope.startsWith('read:')
}

/** npm sends the password again, so that a stolen token cannot be used to create further ones. */
async function checkPassword(
  { accounts, principal }: RouteCall<unknown>,
  user: string,
  password: unknown,
): Promise<void> {
  if (typeof password !== 'string') throw new RegistryError('invalid', 'The body needs "password"')
  const probe = await accounts.login(user, password, 'npm token create')
  await accounts.revokeToken(withoutToken(principal), probe)
}

function withoutToken({ name, user }: Principal): Principal {
  return { name, user, token: undefined }
}

function daysOf(expires: unknown): number | undefined {
  if (expires === undefined || expires === null) return undefined
  if (typeof expires !== 'number' || !Number.isInteger(expires) || expires < 1)
    throw new RegistryError('invalid', '"expires" is a number of days')
  return expires
}

function isRequested(restriction: unknown): boolean {
  return Array.isArray(restriction)
    ? restriction.length > 0
    : restriction !== undefined && restriction !== null && restriction !== false
}
