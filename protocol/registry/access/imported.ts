/**
 * Credentials that came from another registry, and that clients still send as they did there. Such a token has no prefix, so it can arrive
 * in the place of a password. Its record is found by its SHA-256 where the import knew the value. Where the import had only a salted hash,
 * the record is found by a hint: the token's last eight characters, or the name that is sent with it.
 */
import { pbkdf2, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import type { TokenRecord } from '../../contract/records/people.js'
import { lru } from '../../runtime/lru.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { ClientCredentials } from './credentials.js'
import { tokenHash, tokenId } from './token.js'

export type TokenHint = { ending: string } | { login: string }

/** Begins a bearer token that stands for a name and a secret. */
const PAIR = 'pair.'
const ENDING_CHARACTERS = 8
/** Secrets that are found by a name may be guessed at. An address gets this many attempts in a minute for each. */
const ATTEMPTS = 10
const ATTEMPTS_MS = 60_000
const REMEMBERED = 50_000

export function hintedTokenId(hint: TokenHint): string {
  return tokenId(tokenHash('ending' in hint ? `ending\0${hint.ending}` : `login\0${hint.login}`))
}

/** An imported token that was sent as Basic credentials, as one bearer token. */
export function pairToken(user: string, password: string): string {
  return PAIR + Buffer.from(`${user}:${password}`).toString('base64url')
}

/** Accounts here have names in lowercase. An imported one also answers to its name with capitals. */
export function loginName(typed: string, user: (name: string) => { imported?: unknown } | undefined): string {
  const lower = typed.toLowerCase()
  return lower !== typed && user(lower)?.imported ? lower : typed
}

export class ImportedTokens {
  readonly #metadata: Pick<Metadata, 'access'>
  readonly #attempts = lru<{ count: number }>(REMEMBERED, ATTEMPTS_MS)
  /** Checks in progress, so that parallel requests of a client count as one attempt. */
  readonly #checking = new Map<string, Promise<boolean>>()

  constructor(metadata: Pick<Metadata, 'access'>) {
    this.#metadata = metadata
  }

  /** undefined at once if no imported token is a candidate. The promise gives the id of the token, if the secret is right. */
  find(credentials: ClientCredentials, remote = ''): Promise<string | undefined> | undefined {
    const [login, secret] =
      credentials.kind === 'password' ? [credentials.user, credentials.password] : pairIn(credentials.value)
    const known = this.#metadata.access('token', tokenId(tokenHash(secret)))
    if (known?.imported && known.hash === tokenHash(secret)) return Promise.resolve(known.id)
    const hinted = (hint: TokenHint) => this.#metadata.access('token', hintedTokenId(hint))
    const token = hinted({ ending: secret.slice(-ENDING_CHARACTERS) }) ?? hinted({ login })
    return token && this.#check(token, secret, remote).then((isRight) => (isRight ? token.id : undefined))
  }

  async #check(token: TokenRecord, secret: string, remote: string): Promise<boolean> {
    const mark = `${token.id} ${tokenHash(secret)}`
    const running = this.#checking.get(mark)
    if (running) return running
    const attempts = this.#attempts.get(`${token.id} ${remote}`) ?? { count: 0 }
    if (attempts.count >= ATTEMPTS) return false
    if (attempts.count++ === 0) this.#attempts.set(`${token.id} ${remote}`, attempts)
    const check = matches(token, secret).finally(() => this.#checking.delete(mark))
    this.#checking.set(mark, check)
    const isRight = await check
    if (isRight) attempts.count--
    return isRight
  }
}

async function matches({ imported }: TokenRecord, secret: string): Promise<boolean> {
  if (!imported?.pbkdf2) return false
  const { rounds, salt, key } = imported.pbkdf2
  const expected = Buffer.from(key, 'hex')
  return timingSafeEqual(await promisify(pbkdf2)(secret, salt, rounds, expected.length, 'sha256'), expected)
}

function pairIn(value: string): [login: string, secret: string] {
  const pair = value.startsWith(PAIR) ? Buffer.from(value.slice(PAIR.length), 'base64url').toString() : `:${value}`
  return [pair.slice(0, pair.indexOf(':')), pair.slice(pair.indexOf(':') + 1)]
}
