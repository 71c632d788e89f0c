/** Tells an administrator about trusted OpenPGP keys that have lapsed, or are about to. */
import { dayOf, lapseOf } from './key-validity.js'
import type { TrustedKey } from './public-keys.js'

const NOTICE_MS = 30 * 86_400_000

/** One sentence for each owner whose keys and subkeys have all lapsed, or for a key that expires within 30 days. */
export function lapsingKeys(keys: readonly TrustedKey[], nowMs: number): string[] {
  const sentences = keys.flatMap((key) => {
    const name = `The OpenPGP key ${key.owner.fingerprint}`
    const lapse = lapseOf(key, nowMs)
    if (lapse === undefined)
      return key.expiresMs < nowMs + NOTICE_MS ? `${name} expires on ${dayOf(key.expiresMs)}` : []
    const isReplaced = keys.some((other) => other.owner === key.owner && lapseOf(other, nowMs) === undefined)
    return isReplaced ? [] : `${name} ${lapse}`
  })
  return [...new Set(sentences)]
}
