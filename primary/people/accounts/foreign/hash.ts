/**
 * Password hashes that other registries have made, as htpasswd, Shiro and the PHC string format write them. An imported account keeps one
 * until its first log-in. A hash whose check would take more than about a second or 128 MiB counts as unknown.
 */

import { createHash, pbkdf2Sync, scryptSync } from 'node:crypto'
import apacheMd5 from 'apache-md5'
import { isSameSecret } from '../../../../protocol/runtime/same-secret.js'
import { desCrypt } from './des-crypt.js'
import { shaCrypt } from './sha-crypt.js'

/** Blocks its thread. */
type PasswordCheck = (password: Buffer) => boolean | Promise<boolean>

interface Scheme {
  form: RegExp
  /** `parts`: the match of `form`. undefined: the check would cost too much. */
  check(parts: string[]): PasswordCheck | undefined
}

const MAX_KIB = 128 * 1024
const MAX_BCRYPT_COST = 13
const MAX_PBKDF2_ROUNDS = 1_500_000
const MAX_DIGEST_ROUNDS = 100_000
const BCRYPT_BYTES = 72
const SALT_AND_HASH = String.raw`\$([A-Za-z0-9+/=]{11,88})\$([A-Za-z0-9+/=]{22,88})$`

const SCHEMES: readonly Scheme[] = [
  {
    form: /^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/,
    check: ([hash = '', cost]) =>
      Number(cost) < 4 || Number(cost) > MAX_BCRYPT_COST
        ? undefined
        : async (password) =>
            (await import('hash-wasm')).bcryptVerify({ password: password.subarray(0, BCRYPT_BYTES), hash }),
  },
  {
    form: /^\$(?:apr)?1\$[^$]{0,8}\$[./A-Za-z0-9]{22}$/,
    check: ([text = '']) => {
      const hash = Buffer.from(text).toString('latin1')
      return (password) => isSameSecret(apacheMd5(password.toString('latin1'), hash), hash)
    },
  },
  {
    form: /^\$([56])\$(?:rounds=(\d{4,9})\$)?([^$]{0,16})\$([./A-Za-z0-9]{43,86})$/,
    check: ([, kind, rounds = '5000', salt = '', hash = '']) =>
      Number(rounds) > MAX_DIGEST_ROUNDS
        ? undefined
        : (password) =>
            isSameSecret(shaCrypt(kind === '5' ? 'sha256' : 'sha512', password, salt, Number(rounds)), hash),
  },
  {
    form: /^[./A-Za-z0-9]{13}$/,
    check:
      ([hash = '']) =>
      (password) =>
        isSameSecret(desCrypt(password, hash.slice(0, 2)), hash),
  },
  {
    form: /^\{SHA\}([A-Za-z0-9+/]{27}=)$/,
    check:
      ([, hash = '']) =>
      (password) =>
        isSameSecret(createHash('sha1').update(password).digest('base64'), hash),
  },
  { form: new RegExp(String.raw`^\$shiro1\$SHA-(1|256|512)\$([1-9]\d*)${SALT_AND_HASH}`), check: shiro },
  { form: new RegExp(String.raw`^\$pbkdf2-(sha1|sha256|sha512)\$i=([1-9]\d*)${SALT_AND_HASH}`), check: pbkdf2 },
  { form: new RegExp(String.raw`^\$argon2id\$v=19\$m=(\d+),t=([1-9]\d*),p=([1-9]\d?)${SALT_AND_HASH}`), check: argon2 },
  { form: new RegExp(String.raw`^\$scrypt\$ln=([1-9]\d?),r=([1-9]\d?),p=([1-9])${SALT_AND_HASH}`), check: scrypt },
]

/** undefined: the text is no hash of a known kind, or costs too much. */
export function foreignCheck(hash: string): PasswordCheck | undefined {
  for (const { form, check } of SCHEMES) {
    const parts = form.exec(hash)
    if (parts) return check(parts)
  }
  return undefined
}

function shiro([, bits, rounds, salt, hash]: string[]): PasswordCheck | undefined {
  if (Number(rounds) > MAX_DIGEST_ROUNDS) return undefined
  return (password) => {
    let digest = Buffer.concat([bytesOf(salt), password])
    for (let round = 0; round < Number(rounds); round++) digest = createHash(`sha${bits}`).update(digest).digest()
    return isSameSecret(digest, bytesOf(hash))
  }
}

function pbkdf2([, digest = '', rounds, salt, hash]: string[]): PasswordCheck | undefined {
  const key = bytesOf(hash)
  if (Number(rounds) * Math.ceil(key.length / 32) > MAX_PBKDF2_ROUNDS || key.length < 16) return undefined
  return (password) => isSameSecret(pbkdf2Sync(password, bytesOf(salt), Number(rounds), key.length, digest), key)
}

function argon2([, kib, passes, lanes, salt, hash]: string[]): PasswordCheck | undefined {
  const [memorySize, iterations, parallelism, key] = [Number(kib), Number(passes), Number(lanes), bytesOf(hash)]
  const isValid = memorySize >= 8 * parallelism && key.length >= 16 && bytesOf(salt).length >= 8
  if (!isValid || memorySize > MAX_KIB || memorySize * iterations > 4 * MAX_KIB) return undefined
  return async (password) => {
    const { argon2id } = await import('hash-wasm')
    const cost = { memorySize, iterations, parallelism, hashLength: key.length }
    return isSameSecret(await argon2id({ ...cost, password, salt: bytesOf(salt), outputType: 'binary' }), key)
  }
}

function scrypt([, exponent, blocks, lanes, salt, hash]: string[]): PasswordCheck | undefined {
  const [N, r, p, key] = [2 ** Number(exponent), Number(blocks), Number(lanes), bytesOf(hash)]
  const kib = (N * r) / 8
  if (kib > MAX_KIB || kib * p > 2 * MAX_KIB || Number(exponent) >= 16 * r || key.length < 16) return undefined
  return (password) =>
    isSameSecret(scryptSync(password, bytesOf(salt), key.length, { N, r, p, maxmem: MAX_KIB * 2048 }), key)
}

function bytesOf(base64 = ''): Buffer {
  return Buffer.from(base64, 'base64')
}
