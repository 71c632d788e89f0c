/**
 * The traditional crypt(3), which Verdaccio used by default before version 6. It reads only the first eight bytes of a password. OpenSSL's
 * DES cannot compute it, since the salt changes the cipher. The tables are those of FIPS 46-3, and count bits from 1. The package
 * unix-crypt-td-js is not used, because the licence in its source demands an acknowledgement in all advertising.
 */
import { CRYPT_ALPHABET } from './sha-crypt.js'

type Bits = readonly number[]

const KEY_CHOICE = table(
  '57 49 41 33 25 17 9 1 58 50 42 34 26 18 10 2 59 51 43 35 27 19 11 3 60 52 44 36',
  '63 55 47 39 31 23 15 7 62 54 46 38 30 22 14 6 61 53 45 37 29 21 13 5 28 20 12 4',
)
const ROUND_KEY_CHOICE = table(
  '14 17 11 24 1 5 3 28 15 6 21 10 23 19 12 4 26 8 16 7 27 20 13 2',
  '41 52 31 37 47 55 30 40 51 45 33 48 44 49 39 56 34 53 46 42 50 36 29 32',
)
/** How far the halves of the key are rotated in each round. */
const ROTATIONS = table('1 2 4 6 8 10 12 14 15 17 19 21 23 25 27 28')
const PERMUTATION = table('16 7 20 21 29 12 28 17 1 15 23 26 5 18 31 10 2 8 24 14 32 27 3 9 19 13 30 6 22 11 4 25')
const FINAL_PERMUTATION = [0, 1, 2, 3, 4, 5, 6, 7].flatMap((row) =>
  table('40 8 48 16 56 24 64 32').map((bit) => bit - row),
)
/** Four rows of 16 hexadecimal digits each. */
const BOXES = [
  'e4d12fb83a6c59070f74e2d1a6cb953841e8d62bfc973a50fc8249175b3ea06d',
  'f18e6b34972dc05a3d47f28ec01a69b50e7ba4d158c6932fd8a13f42b67c05e9',
  'a09e63f51dc7b428d709346a285ecbf1d6498f30b12c5ae71ad069874fe3b52c',
  '7de3069a1285bc4fd8b56f03472c1ae9a690cb7df13e52843f06a1d8945bc72e',
  '2c417ab6853fd0e9eb2c47d150fa3986421bad78f9c5630eb8c71e2d6f09a453',
  'c1af92680d34e75baf427c9561de0b389ef528c3704a1db6432c95fabe17608d',
  '4b2ef08d3c975a61d0b7491ae35c2f8614bdc37eaf6805926bd814a7950fe23c',
  'd2846fb1a93e50c71fd8a374c56b0e927b419ce206adf35821e74a8dfc90356b',
]
const ENCRYPTIONS = 25

/** Returns the whole hash, which begins with the two characters of `salt`. */
export function desCrypt(password: Buffer, salt: string): string {
  const keys = roundKeys(password)
  const expansion = saltedExpansion(salt)
  let left: Bits = Array<number>(32).fill(0)
  let right = left
  for (let time = 0; time < ENCRYPTIONS; time++) {
    for (const key of keys) [left, right] = [right, xor(left, substitute(xor(pick(right, expansion), key)))]
    ;[left, right] = [right, left]
  }
  const block = [...pick([...left, ...right], FINAL_PERMUTATION), 0, 0]
  return salt + Array.from({ length: 11 }, (_, i) => CRYPT_ALPHABET[numberOf(block.slice(6 * i, 6 * i + 6))]).join('')
}

function roundKeys(password: Buffer): Bits[] {
  const bits = Array.from({ length: 8 }, (_, i) => bitsOf((password[i] ?? 0) << 1, 8)).flat()
  const chosen = pick(bits, KEY_CHOICE)
  const halves = [chosen.slice(0, 28), chosen.slice(28)]
  const rotated = (by: number) => halves.flatMap((half) => [...half.slice(by), ...half.slice(0, by)])
  return ROTATIONS.map((by) => pick(rotated(by), ROUND_KEY_CHOICE))
}

/** Each of the salt's 12 bits swaps two outputs of the expansion. */
function saltedExpansion(salt: string): number[] {
  const swaps = CRYPT_ALPHABET.indexOf(salt.charAt(0)) | (CRYPT_ALPHABET.indexOf(salt.charAt(1)) << 6)
  return Array.from({ length: 48 }, (_, i) => {
    const output = (swaps >> (i % 24)) & 1 ? (i + 24) % 48 : i
    return ((4 * Math.floor(output / 6) + (output % 6) + 31) % 32) + 1
  })
}

function substitute(bits: Bits): Bits {
  const boxed = BOXES.flatMap((box, i) => {
    const place = numberOf(pick(bits.slice(6 * i, 6 * i + 6), [1, 6, 2, 3, 4, 5]))
    return bitsOf(Number.parseInt(box.charAt(place), 16), 4)
  })
  return pick(boxed, PERMUTATION)
}

function pick(bits: Bits, places: readonly number[]): Bits {
  return places.map((place) => bits[place - 1] ?? 0)
}

function xor(a: Bits, b: Bits): Bits {
  return a.map((bit, i) => bit ^ (b[i] ?? 0))
}

function bitsOf(value: number, length: number): Bits {
  return Array.from({ length }, (_, i) => (value >> (length - 1 - i)) & 1)
}

function numberOf(bits: Bits): number {
  return bits.reduce((sum, bit) => 2 * sum + bit, 0)
}

function table(...rows: string[]): number[] {
  return rows.join(' ').split(' ').map(Number)
}
