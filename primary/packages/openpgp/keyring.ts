/**
 * The OpenPGP keys of a repository. Usually there is one. For some time after a new key was made, both sign, so that
 * clients that know only one of them accept the indexes.
 */
import type { IndexSigner, PemSigningKey } from '../../../protocol/format/index-set.js'
import { armour } from '../../../protocol/runtime/openpgp/packets.js'
import { SigningKey, type StoredSigningKey } from '../../../protocol/runtime/openpgp/signing-key.js'
import { pemSigningKey } from '../index-sets/pem-keys.js'

export class Keyring {
  readonly #keys: readonly SigningKey[]
  readonly #stored: readonly StoredSigningKey[]
  #pemKeys: readonly PemSigningKey[] | undefined

  /** `stored`: the oldest key first, since some versions of rpm check only the first signature. */
  constructor(stored: readonly StoredSigningKey[]) {
    this.#stored = stored
    this.#keys = stored.map((key) => new SigningKey(key))
  }

  get newest(): SigningKey | undefined {
    return this.#keys.at(-1)
  }

  /** In lowercase hexadecimal, the oldest key first. */
  get fingerprints(): string[] {
    return this.#keys.map(({ fingerprint }) => fingerprint)
  }

  /** `at`: the time in all signatures, in ISO 8601. */
  signer(at: string): IndexSigner {
    const keys = this.#keys
    const publicKeyBytes = Buffer.concat(keys.map((key) => key.publicKeyBytes))
    return {
      publicKeyBytes,
      publicKey: armour('PUBLIC KEY BLOCK', publicKeyBytes),
      publicKeys: keys.map((key) => armour('PUBLIC KEY BLOCK', key.publicKeyBytes)),
      sign: (content) => armour('SIGNATURE', Buffer.concat(keys.map((key) => key.sign(content, at)))),
      pemKeys: () => {
        this.#pemKeys ??= this.#stored.map(({ privateKey }, i) => pemSigningKey(privateKey, this.fingerprints[i] ?? ''))
        return this.#pemKeys
      },
      clearSign: (text) => clearSigned(text, (signed) => Buffer.concat(keys.map((key) => key.signText(signed, at)))),
    }
  }
}

/** A text in clear with its signatures (RFC 9580, section 7). */
function clearSigned(text: string, sign: (text: string) => Uint8Array): string {
  const lines = text.replace(/\n$/, '').split('\n')
  // Spaces at the end of a line are not signed, since they can get lost on the way.
  const signed = lines.map((line) => line.replace(/(?<![ \t\r])[ \t\r]+$/, '')).join('\r\n')
  const escaped = lines.map((line) => (line.startsWith('-') ? `- ${line}` : line)).join('\n')
  return `-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n${escaped}\n${armour('SIGNATURE', sign(signed))}`
}
