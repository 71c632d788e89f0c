/**
 * Gives imported accounts the password hashes and tokens from a file. It reaches only accounts that this source's import has created, and
 * never replaces a password that was set here. Tokens end no later than those that are created here may.
 */

import type { TokenRecord } from '../../../protocol/records/people.js'
import { DAY_MS } from '../../../protocol/rules/minimum-age.js'
import type { PeopleImport } from './apply.js'
import { type ImportedToken, readSecrets } from './secrets-file.js'

export interface SecretsSummary {
  passwords: number
  tokens: number
  /** Lines whose secret was here already, or whose user has a password of their own by now. */
  unchanged: number
  notes: string[]
}

type SecretsTarget = Pick<PeopleImport, 'accounts' | 'source'> & { tokenMostDays?: number | undefined }

export async function applySecrets(text: string, target: SecretsTarget, by: string): Promise<SecretsSummary> {
  const { directory, users } = target.accounts
  const own = directory.all('user').filter(({ imported }) => imported?.source === target.source)
  const byOldName = new Map(own.map((user) => [user.imported?.name, user]))
  const summary: SecretsSummary = { passwords: 0, tokens: 0, unchanged: 0, notes: [] }
  for (const secret of readSecrets(text)) {
    const user = byOldName.get(secret.user)
    const passOver = (why: string) => summary.notes.push(`Line ${secret.line} was passed over: ${why}.`)
    if (!user) passOver('this import has created no account of that name')
    else if ('refusal' in secret) passOver(secret.refusal)
    else if ('token' in secret) {
      const outcome = await directory.turn.run(() => addToken(secret.token, user.name, target, by))
      if (outcome === 'taken') passOver('another user has that token')
      else summary[outcome]++
    } else if (user.imported?.provider !== undefined) passOver('the user logs in through an identity provider')
    else summary[(await users.importHash(user.name, secret.passwordHash, by)) ? 'passwords' : 'unchanged']++
  }
  return summary
}

async function addToken(token: ImportedToken, user: string, target: SecretsTarget, by: string) {
  const { accounts, tokenMostDays } = target
  const known = accounts.directory.token(token.id)
  if (known && known.user !== user) return 'taken'
  if (known && JSON.stringify(known.imported ?? {}) === JSON.stringify(token.imported)) return 'unchanged'
  const record: TokenRecord = { ...token, user, createdAt: new Date().toISOString(), use: 'api' }
  if (tokenMostDays !== undefined) {
    const latest = new Date(Date.now() + tokenMostDays * DAY_MS).toISOString()
    if (record.expiresAt === undefined || record.expiresAt > latest) record.expiresAt = latest
  }
  await accounts.directory.commit([{ kind: 'access', subject: 'token', id: record.id, record }], by)
  return 'tokens'
}
