/**
 * Scopes of tokens. `*` permits everything that the user may do; `scim` permits an identity provider's own account to provision users, and
 * `configuration` permits an administrator to export the configuration and to make dry runs, and nothing else. All others
 * have the form `action`, `action:pattern` (a glob for repository keys) or `action:pattern/path` (paths that
 * begin with it, as in grants). `admin` includes the other actions. Scopes only restrict.
 */

import type { Action } from '../../contract/records/people.js'
import { matches } from '../../runtime/glob.js'
import { beginsWith } from './path.js'

const GRAMMAR =
  /^(?:\*|scim|configuration|(?:read|write|delete|admin|audit)(?::[a-z0-9._*-]{1,63}(?:\/[^\s\p{Cc}\\]{0,200})?)?)$/u

/** Permits an identity provider's own account to provision users. */
export const PROVISIONING = 'scim'

interface Scope {
  action: string
  pattern: string
  /** '' means every path. */
  path: string
}

export function isScope(text: string): boolean {
  return GRAMMAR.test(text)
}

/** The paths on which scopes permit an action. If '' is among them, every path is permitted; an empty list permits none. */
export function scopedPaths(scopes: readonly string[], action: Action, repository: string): string[] {
  return scopes
    .map(parse)
    .filter((scope) => includes(scope.action, action) && matches(scope.pattern, repository))
    .map(({ path }) => path)
}

/** Whether the scopes permit actions that concern the whole system: managing users and nodes, and creating repositories. */
export function scopesAdminister(scopes: readonly string[]): boolean {
  return scopes.some((scope) => scope === '*' || scope === 'admin' || scope === 'admin:*')
}

/** Whether the scopes permit an administrator to export the configuration, and to make dry runs of `cairn apply`. */
export function scopesReadConfiguration(scopes: readonly string[]): boolean {
  return scopes.includes('configuration') || scopesAdminister(scopes)
}

/** Whether the scopes permit an identity provider's own account to provision users. */
export function scopesProvision(scopes: readonly string[]): boolean {
  return scopes.some((scope) => scope === '*' || scope === PROVISIONING)
}

/** Whether `held` covers every scope in `wanted`, so that a token cannot create a more powerful one. */
export function scopesWithin(wanted: readonly string[], held: readonly string[]): boolean {
  return wanted.every((scope) => held.some((other) => within(scope, other)))
}

/** Conservative: a pattern with stars is known to be covered only by an equal one or by '*'. */
function within(scope: string, other: string): boolean {
  if (other === '*') return true
  if (scope === '*') return false
  const a = parse(scope)
  const b = parse(other)
  return includes(b.action, a.action) && patternWithin(a.pattern, b.pattern) && pathWithin(a.path, b.path)
}

function patternWithin(pattern: string, other: string): boolean {
  return other === '*' || pattern === other || (!pattern.includes('*') && matches(other, pattern))
}

function pathWithin(path: string, other: string): boolean {
  return path === other || (path.includes('*') ? other === '' : beginsWith(path, other))
}

function includes(granted: string, action: string): boolean {
  return granted === '*' || granted === 'admin' || granted === action
}

function parse(scope: string): Scope {
  const [, action = '', pattern = '*', path = ''] = /^([^:]*)(?::([^/]*)(?:\/(.*))?)?$/su.exec(scope) ?? []
  return { action, pattern, path }
}
