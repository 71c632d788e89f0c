import { timingSafeEqual } from 'node:crypto'

/** Compares in a time that depends only on the lengths. */
export function isSameSecret(a: string | Uint8Array, b: string | Uint8Array): boolean {
  const [one, other] = [Buffer.from(a), Buffer.from(b)]
  return one.length === other.length && timingSafeEqual(one, other)
}
