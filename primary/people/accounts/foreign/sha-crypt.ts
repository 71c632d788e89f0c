/**
 * The SHA-2 variants of crypt(3), which htpasswd writes. The package unixcrypt is not used, because it computes a wrong hash for a password
 * whose length is a multiple of the digest's, such as 32 or 64 bytes.
 */
import { createHash } from 'node:crypto'

export const CRYPT_ALPHABET = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

const NOTHING = Buffer.alloc(0)

/** Returns the part of the hash that follows the salt. */
export function shaCrypt(algorithm: 'sha256' | 'sha512', password: Buffer, saltText: string, rounds: number): string {
  const salt = Buffer.from(saltText)
  const alternate = digestOf(algorithm, [password, salt, password])
  const marks = bitsOf(password.length).map((bit) => (bit ? alternate : password))
  const first = digestOf(algorithm, [password, salt, Buffer.alloc(password.length, alternate), ...marks])
  const disguised = (bytes: Buffer, times: number) =>
    Buffer.alloc(bytes.length, digestOf(algorithm, Array<Buffer>(times).fill(bytes)))
  const [key, spice] = [disguised(password, password.length), disguised(salt, 16 + first.readUInt8(0))]
  return encode(stretch(algorithm, first, key, spice, rounds), shaOrder(first.length))
}

function stretch(algorithm: string, first: Buffer, key: Buffer, salt: Buffer, rounds: number): Buffer {
  let digest = first
  for (let round = 0; round < rounds; round++) {
    const [head, tail] = round % 2 ? [key, digest] : [digest, key]
    digest = digestOf(algorithm, [head, round % 3 ? salt : NOTHING, round % 7 ? key : NOTHING, tail])
  }
  return digest
}

/** Each group takes one byte from each third of the digest. The groups rotate, and in opposite directions for the two sizes. */
function shaOrder(bytes: number): number[] {
  const third = Math.floor(bytes / 3)
  const turn = bytes === 64 ? 1 : 2
  const groups = Array.from({ length: third }, (_, i) => [2, 1, 0].map((k) => i + third * ((k + turn * i) % 3)))
  return [...groups.flat(), ...(bytes === 64 ? [63] : [30, 31])]
}

function encode(digest: Buffer, order: readonly number[]): string {
  let value = order.reduceRight((sum, index) => (sum << 8n) | BigInt(digest.readUInt8(index)), 0n)
  let text = ''
  for (; text.length * 6 < order.length * 8; value >>= 6n) text += CRYPT_ALPHABET[Number(value & 63n)]
  return text
}

/** Least significant first. */
function bitsOf(value: number): boolean[] {
  return value === 0 ? [] : [value % 2 === 1, ...bitsOf(value >> 1)]
}

function digestOf(algorithm: string, parts: readonly Buffer[]): Buffer {
  return createHash(algorithm).update(Buffer.concat(parts)).digest()
}
