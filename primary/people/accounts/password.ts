/**
 * Password hashes in the form `scrypt$N$r$p$salt$hash`, with salt and hash in base64url. A check takes equally long for users
 * with and without a password. Each check needs 32 MiB and 80 ms: see key-derivation.ts. An imported account has the hash of
 * its old registry after the prefix `imported:` until its first log-in, and its checks take that much longer.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { TOKEN_PREFIX } from '../../../protocol/registry/access/token.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BreachedPasswords } from './breached.js'
import { KeyDerivation } from './key-derivation.js'

interface Parameters {
  N: number
  r: number
  p: number
}

export const IMPORTED_HASH = 'imported:'
const COST = 2 ** 15
const MAX_MEMORY = 128 * 1024 * 1024
const SALT_BYTES = 16
const HASH_BYTES = 32
const MIN_CHARACTERS = 8
const MAX_CHARACTERS = 256

export class PasswordHashes {
  readonly #parameters: Parameters
  readonly #derivation = new KeyDerivation()

  /** `cost`: scrypt's N for new hashes. Existing hashes keep theirs. */
  constructor(cost = COST) {
    this.#parameters = { N: cost, r: 8, p: 1 }
  }

  /** Throws `throttled` when too many checks are waiting. */
  refuseWhenFull(): void {
    this.#derivation.refuseWhenFull()
  }

  async hash(password: string): Promise<string> {
    const salt = randomBytes(SALT_BYTES)
    return format(this.#parameters, salt, await this.#derive(password, salt, this.#parameters))
  }

  /** Does the same amount of work when `stored` is undefined, and then returns false. */
  async matches(stored: string | undefined, password: string): Promise<boolean> {
    if (stored?.startsWith(IMPORTED_HASH)) {
      const [isRight] = await this.#derivation.key({ password, foreign: stored.slice(IMPORTED_HASH.length) })
      // Some of these hashes take no time, and a quick refusal would show that the account exists.
      return isRight === 1 || this.matches(undefined, password)
    }
    const nobody = format(this.#parameters, Buffer.alloc(SALT_BYTES), Buffer.alloc(HASH_BYTES))
    const { parameters, salt, hash } = parse(stored ?? nobody)
    const derived = await this.#derive(password, salt, parameters)
    return timingSafeEqual(derived, hash) && stored !== undefined
  }

  #derive(password: string, salt: Uint8Array, parameters: Parameters): Promise<Buffer> {
    const options = { ...parameters, maxmem: MAX_MEMORY }
    // NFC gives the same bytes for a password typed on different systems.
    return this.#derivation.key({ password: password.normalize('NFC'), salt, bytes: HASH_BYTES, options })
  }
}

/**
 * Throws `invalid` for an unacceptable new password. Length and known breaches count; there are no rules about kinds of
 * characters.
 */
export function checkNewPassword(user: string, password: string, breached: BreachedPasswords): void {
  const { length } = Array.from(password)
  if (length < MIN_CHARACTERS || length > MAX_CHARACTERS)
    throw weak(`A password must have ${MIN_CHARACTERS} to ${MAX_CHARACTERS} characters`)
  if (!isPlausible(password)) throw weak('A password must not be blank or contain control characters')
  if (password.startsWith(TOKEN_PREFIX))
    throw weak(`A password must not begin with ${TOKEN_PREFIX}, which marks tokens`)
  if (password.toLowerCase() === user.toLowerCase()) throw weak('A password must differ from the user name')
  if (breached.has(password)) throw weak('This password is known from data breaches; choose another one')
}

/** Whether this could be a password at all. Impossible ones are refused before any work is done. */
export function isPlausible(password: string): boolean {
  return password.trim() !== '' && password.length <= 4 * MAX_CHARACTERS && !/\p{Cc}/u.test(password)
}

function format({ N, r, p }: Parameters, salt: Buffer, hash: Buffer): string {
  return `scrypt$${N}$${r}$${p}$${salt.toString('base64url')}$${hash.toString('base64url')}`
}

function parse(stored: string): { parameters: Parameters; salt: Buffer; hash: Buffer } {
  const match = /^scrypt\$(\d{1,8})\$(\d{1,3})\$(\d{1,3})\$([A-Za-z0-9_-]{22})\$([A-Za-z0-9_-]{43})$/.exec(stored)
  if (!match) throw new RegistryError('corrupt', 'A stored password hash cannot be read')
  const [, N, r, p, salt = '', hash = ''] = match
  return {
    parameters: { N: Number(N), r: Number(r), p: Number(p) },
    salt: Buffer.from(salt, 'base64url'),
    hash: Buffer.from(hash, 'base64url'),
  }
}

function weak(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'password_refused' })
}
