/**
 * Gives imported accounts the password hashes and tokens from a file. It reaches only accounts that this source's import has created, and
 * never replaces a password that was set here. Tokens end no later than those that are created here may, and one that was
 * revoked here does not come back.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { TokenRecord } from '../../../protocol/contract/records/people.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { readImportedTokens, readPastTokens, writeImportedTokens } from './applied.js'
import type { PeopleImport } from './apply.js'
import { type ImportedToken, readSecrets } from './secrets-file.js'

export interface SecretsRequest {
  file: string
  /** The file has all tokens that are valid at the source, so other imported ones are revoked. */
  prune?: boolean | undefined
}

export interface SecretsSummary {
  passwords: number
  tokens: number
  /** Lines whose secret was here already, or whose user has a password of their own by now. */
  unchanged: number
  notes: string[]
  revoked: number
}

type SecretsTarget = Pick<PeopleImport, 'pool' | 'accounts' | 'source'> &
  Pick<SecretsRequest, 'prune'> & { tokenMostDays?: number | undefined }

const STEPS = 500

export async function applySecrets(text: string, target: SecretsTarget, by: string): Promise<SecretsSummary> {
  const { directory, users } = target.accounts
  const own = directory.all('user').filter(({ imported }) => imported?.source === target.source)
  const byOldName = new Map(own.map((user) => [user.imported?.name, user]))
  const summary: SecretsSummary = { passwords: 0, tokens: 0, unchanged: 0, notes: [], revoked: 0 }
  const secrets = readSecrets(text)
  const listed = new Set(secrets.flatMap((secret) => ('token' in secret ? fingerprintOf(secret.token) : [])))
  const names = new Set(own.map(({ name }) => name))
  const importedHere = () => directory.all('token').filter(({ imported, user }) => imported && names.has(user))
  const earlier = new Set([
    ...importedHere().map(fingerprintOf),
    ...(await readImportedTokens(target.pool, target.source)),
    ...(await readPastTokens(target.pool)).map(fingerprintOf),
  ])
  for (const secret of secrets) {
    const user = byOldName.get(secret.user)
    const passOver = (why: string) => summary.notes.push(`Line ${secret.line} was passed over: ${why}.`)
    if (!user) passOver('this import has created no account of that name')
    else if ('refusal' in secret) passOver(secret.refusal)
    else if ('token' in secret) {
      const outcome = await directory.turn.run(() => addToken(secret.token, user.name, earlier, target, by))
      if (outcome === 'taken') passOver('another user has that token')
      else if (outcome === 'revoked') passOver('the token was revoked here')
      else summary[outcome]++
    } else if (user.imported?.provider !== undefined) passOver('the user logs in through an identity provider')
    else summary[(await users.importHash(user.name, secret.passwordHash, by)) ? 'passwords' : 'unchanged']++
  }
  const lacking = importedHere().filter((token) => !listed.has(fingerprintOf(token)))
  if (target.prune) summary.revoked = await revoke(lacking, target, by)
  else if (listed.size > 0 && lacking.length > 0)
    summary.notes.push(
      `Imported tokens that this file lacks, and that stay valid: ${lacking.length}. If the source has revoked them, repeat this with --prune.`,
    )
  await writeImportedTokens(target.pool, target.source, [
    ...new Set([...earlier, ...importedHere().map(fingerprintOf)]),
  ])
  return summary
}

async function revoke(
  tokens: readonly TokenRecord[],
  { accounts: { directory } }: SecretsTarget,
  by: string,
): Promise<number> {
  const steps = tokens.map(({ id }): Step => ({ kind: 'access', subject: 'token', id, record: null }))
  for (let i = 0; i < steps.length; i += STEPS)
    await directory.turn.run(() => directory.commit(steps.slice(i, i + STEPS), by))
  return steps.length
}

/** The id alone does not tell a robot's new secret from its old one. */
function fingerprintOf({ id, imported }: Pick<TokenRecord, 'id' | 'imported'>): string {
  return sha256(`${id} ${imported?.pbkdf2?.key ?? ''}`).slice(0, 32)
}

/** `earlier`: the fingerprints of all tokens that were ever imported. */
async function addToken(
  token: ImportedToken,
  user: string,
  earlier: ReadonlySet<string>,
  target: SecretsTarget,
  by: string,
): Promise<'taken' | 'unchanged' | 'revoked' | 'tokens'> {
  const { accounts, tokenMostDays } = target
  const known = accounts.directory.token(token.id)
  if (known && known.user !== user) return 'taken'
  if (known && JSON.stringify(known.imported ?? {}) === JSON.stringify(token.imported)) return 'unchanged'
  if (earlier.has(fingerprintOf(token))) return 'revoked'
  const record: TokenRecord = { ...token, user, createdAt: new Date().toISOString(), use: 'api' }
  if (tokenMostDays !== undefined) {
    const latest = new Date(Date.now() + tokenMostDays * DAY_MS).toISOString()
    if (record.expiresAt === undefined || record.expiresAt > latest) record.expiresAt = latest
  }
  await accounts.directory.commit([{ kind: 'access', subject: 'token', id: record.id, record }], by)
  return 'tokens'
}
