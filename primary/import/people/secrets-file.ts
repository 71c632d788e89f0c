/**
 * Reads a file of password hashes and tokens, which no registry's API gives away: an htpasswd file, or CSV with the columns of the old
 * registry's own tables. `cairn import secrets --help` has the queries. Sentences about the file name lines, and never quote them.
 */

import type { TokenRecord } from '../../../protocol/contract/records/people.js'
import { hintedTokenId, type TokenHint } from '../../../protocol/registry/access/imported.js'
import { tokenHash, tokenId } from '../../../protocol/registry/access/token.js'
import { foreignCheck } from '../../people/accounts/foreign/hash.js'

export type ImportedToken = Pick<TokenRecord, 'id' | 'hash' | 'name' | 'scopes' | 'expiresAt' | 'imported'>

/** `user`: the name at the source. */
export type SecretLine = { line: number; user: string } & Secret
type Secret = { passwordHash: string } | { token: ImportedToken } | { refusal: string }
type Row = Partial<Record<string, string>>

const PACKAGE_SCOPES = ['read', 'write', 'delete']
const MIN_TOKEN_CHARACTERS = 20
const HEX = /^(?:[0-9a-f]{2}){16,64}$/
const GITEA_TOKEN_ROUNDS = 10_000
const HARBOR_ROUNDS = 4096
const HARBOR_ALGORITHMS: Row = {
  sha1: `pbkdf2-sha1$i=${HARBOR_ROUNDS}`,
  sha256: `pbkdf2-sha256$i=${HARBOR_ROUNDS}`,
  pbkdf2_sha256: 'pbkdf2-sha256$i=600000',
}

export function readSecrets(text: string): SecretLine[] {
  const lines = text.replace(/^\uFEFF/, '').split(/\r?\n/)
  const columns = cellsOf(lines[0] ?? '').map((name) => name.toLowerCase())
  const isTable = columns.includes('name')
  return lines.flatMap((line, i) => {
    if (line.trim() === '' || line.startsWith('#') || (isTable && i === 0)) return []
    const cells = isTable ? cellsOf(line) : line.split(':').map((cell) => cell.trim())
    const row: Row = Object.fromEntries((isTable ? columns : ['name', 'password']).map((name, k) => [name, cells[k]]))
    return [{ line: i + 1, user: row.name ?? '', ...secretOf(row) }]
  })
}

function secretOf(row: Row): Secret {
  if (row.token) return plainToken(row.token, row)
  if (row.token_hash)
    return hashedToken({ ending: row.token_last_eight ?? '' }, GITEA_TOKEN_ROUNDS, row.token_salt, row.token_hash, row)
  if (row.secret) return hashedToken({ login: row.name ?? '' }, HARBOR_ROUNDS, row.salt, row.secret, row)
  const passwordHash = row.passwd
    ? giteaHash(row)
    : row.password_version
      ? harborHash(row)
      : (row.password ?? '').replace(/^bcrypt\$(?=\$)/, '')
  return foreignCheck(passwordHash)
    ? { passwordHash }
    : { refusal: 'it has no hash of a known kind and of bounded cost' }
}

function giteaHash({ passwd = '', salt = '', passwd_hash_algo: algorithm }: Row): string {
  const [kind, ...cost] = (algorithm || 'pbkdf2').split('$')
  // Old salts are ten characters of text.
  const tail = saltAndKey(Buffer.from(salt, salt.length === 10 ? 'utf8' : 'hex'), passwd)
  if (kind === 'pbkdf2') return `$pbkdf2-sha256$i=${cost[0] ?? 10_000}${tail}`
  if (kind === 'argon2') return `$argon2id$v=19$m=${cost[1] ?? 65_536},t=${cost[0] ?? 2},p=${cost[2] ?? 8}${tail}`
  if (kind === 'scrypt')
    return `$scrypt$ln=${Math.log2(Number(cost[0] ?? 65_536))},r=${cost[1] ?? 16},p=${cost[2] ?? 2}${tail}`
  return kind === 'bcrypt' ? passwd : ''
}

function harborHash({ password = '', salt = '', password_version: version = '' }: Row): string {
  return `$${HARBOR_ALGORITHMS[version]}${saltAndKey(Buffer.from(salt), password)}`
}

function saltAndKey(salt: Buffer, hexadecimal: string): string {
  return `$${salt.toString('base64')}$${Buffer.from(hexadecimal, 'hex').toString('base64')}`
}

function plainToken(value: string, row: Row): Secret {
  if (value.length < MIN_TOKEN_CHARACTERS) return { refusal: `a token has at least ${MIN_TOKEN_CHARACTERS} characters` }
  const hash = tokenHash(value)
  return tokenWith({ id: tokenId(hash), hash, imported: {} }, { ...row, expires: row.expires || expiryInside(value) })
}

function hashedToken(hint: TokenHint, rounds: number, salt: string | undefined, key: string, row: Row): Secret {
  if (!salt || !HEX.test(key) || ('ending' in hint && hint.ending.length !== 8))
    return { refusal: 'a column is missing or damaged' }
  const id = hintedTokenId(hint)
  return tokenWith({ id, hash: id.padEnd(64, '0'), imported: { pbkdf2: { rounds, salt, key } } }, row)
}

/** `expires`: a date, or seconds since 1970 with -1 for never. `scope`: as Gitea writes it. */
function tokenWith(secret: Pick<TokenRecord, 'id' | 'hash' | 'imported'>, { token_name, scope, expires }: Row): Secret {
  const scopes = scope === undefined ? PACKAGE_SCOPES : packageScopes(scope.split(','))
  if (scopes.length === 0) return { refusal: 'the token may not use private packages' }
  const token = { ...secret, name: (token_name || 'imported').replace(/\p{Cc}/gu, ' ').slice(0, 100), scopes }
  if (!expires || expires === '-1') return { token }
  const end = new Date(/^\d+$/.test(expires) ? Number(expires) * 1000 : expires)
  return end.getTime() > Date.now()
    ? { token: { ...token, expiresAt: end.toISOString() } }
    : { refusal: 'the token has expired, or its end is no date' }
}

function packageScopes(scopes: readonly string[]): string[] {
  if (scopes.includes('public-only')) return []
  if (scopes.includes('all') || scopes.includes('write:package')) return PACKAGE_SCOPES
  return scopes.includes('read:package') ? ['read'] : []
}

/** Returns the expiry time that a JSON Web Token contains. */
function expiryInside(token: string): string | undefined {
  const claims = Buffer.from(/^eyJ[\w-]+\.([\w-]+)\./.exec(token)?.[1] ?? '', 'base64url').toString()
  return /"exp"\s*:\s*(\d+)/.exec(claims)?.[1]
}

/** One line of CSV (RFC 4180). */
function cellsOf(line: string): string[] {
  const cells = `,${line}`.matchAll(/,(?:"((?:[^"]|"")*)"|([^,]*))/g)
  return Array.from(cells, ([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain.trim())
}
