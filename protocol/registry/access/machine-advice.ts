/** What a person can do about a refused token of their machine. Package clients show these sentences, and know nothing of `cairn connect`. */
import type { Action, TokenRecord } from '../../contract/records/people.js'

/** A revoked token has no record, so the advice is the same for all. */
export const UNKNOWN_TOKEN_ADVICE = '. If they come from `cairn connect`, run that again'

export function renewalAdvice({ machine }: TokenRecord): string {
  if (machine?.role === 'client') return '; run `cairn connect` to renew it'
  return machine?.role === 'login' ? '; run `cairn login`' : ''
}

export function scopeAdvice(token: TokenRecord | undefined, action: Action, key: string): string {
  if (action === 'admin' && token?.scopes.includes('configuration'))
    return ' The scope configuration allows only exports and dry runs; this needs the scope admin.'
  const role = token?.machine?.role
  if (role === 'client' && action === 'write') return ` \`cairn connect --publish ${key}\` asks for that.`
  return role === 'login'
    ? ` \`cairn login ${action === 'write' ? `--publish ${key}` : '--admin'}\` asks for that.`
    : ''
}
