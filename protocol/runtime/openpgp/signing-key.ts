/**
 * An OpenPGP key that signs the indexes or checksums of a repository: version 4 and SHA-512, with Ed25519 or, for old versions of rpm, RSA. This is what
 * gpg, gpgv, sqv and rpm verify. Only signing is implemented. Signatures are deterministic, so the same content and time lead to the same
 * bytes.
 */
import { createHash } from 'node:crypto'
import { createKeyMaterial, type KeyMaterial, openKeyMaterial, type SigningKeyType } from './key-material.js'
import { armour, PacketTag, packet, subpacket, uint16, uint32 } from './packets.js'

/** The form in which a key is stored. */
export interface StoredSigningKey {
  /** PKCS #8, base64. */
  privateKey: string
  /** ISO 8601. Part of the key's fingerprint. */
  createdAt: string
  userId: string
}

/** A binary signature, with all that is needed to verify it. */
export interface SignatureWithKey {
  signature: Uint8Array
  /** 16 hexadecimal digits, in capitals. */
  keyId: string
  /** In ASCII armour. */
  publicKey: string
}

const VERSION = 4
const SHA512 = 10

const SignatureType = { Binary: 0x00, Text: 0x01, PositiveCertification: 0x13 } as const
const Subpacket = { CreationTime: 2, Issuer: 16, KeyFlags: 27, IssuerFingerprint: 33 } as const
const CERTIFY_AND_SIGN = 0x03

export class SigningKey {
  readonly #material: KeyMaterial
  readonly #body: Buffer
  readonly #fingerprint: Buffer
  /** In the binary form that apt reads from a .gpg file. */
  readonly publicKeyBytes: Uint8Array

  constructor({ privateKey, createdAt, userId }: StoredSigningKey) {
    this.#material = openKeyMaterial(Buffer.from(privateKey, 'base64'))
    const { algorithm, publicFields } = this.#material
    const created = uint32(seconds(createdAt))
    this.#body = Buffer.concat([Buffer.from([VERSION]), created, Buffer.from([algorithm]), publicFields])
    this.#fingerprint = createHash('sha1').update(keyForHash(this.#body)).digest()
    const name = Buffer.from(userId)
    const certified = Buffer.concat([keyForHash(this.#body), Buffer.from([0xb4]), uint32(name.length), name])
    const flags = subpacket(Subpacket.KeyFlags, Buffer.from([CERTIFY_AND_SIGN]))
    this.publicKeyBytes = Buffer.concat([
      packet(PacketTag.PublicKey, this.#body),
      packet(PacketTag.UserId, name),
      this.#signature(SignatureType.PositiveCertification, certified, createdAt, flags),
    ])
  }

  static async create(userId: string, createdAt: string, type: SigningKeyType = 'ed25519'): Promise<StoredSigningKey> {
    return { privateKey: (await createKeyMaterial(type)).toString('base64'), createdAt, userId }
  }

  /** In lowercase hexadecimal. */
  get fingerprint(): string {
    return this.#fingerprint.toString('hex')
  }

  /** `at`: ISO 8601. */
  sign(content: string, at: string): Uint8Array {
    return this.#signature(SignatureType.Binary, Buffer.from(content), at)
  }

  /** `at`: ISO 8601. */
  signWithKey(content: string, at: string): SignatureWithKey {
    const publicKey = armour('PUBLIC KEY BLOCK', this.publicKeyBytes)
    return { signature: this.sign(content, at), keyId: this.fingerprint.slice(-16).toUpperCase(), publicKey }
  }

  /** `text`: without its last line break, and with lines that end as in RFC 9580, section 7.2. `at`: ISO 8601. */
  signText(text: string, at: string): Uint8Array {
    return this.#signature(SignatureType.Text, Buffer.from(text), at)
  }

  #signature(type: number, content: Uint8Array, at: string, more: Uint8Array = Buffer.alloc(0)): Buffer {
    const hashed = Buffer.concat([
      subpacket(Subpacket.CreationTime, uint32(seconds(at))),
      subpacket(Subpacket.IssuerFingerprint, Buffer.concat([Buffer.from([VERSION]), this.#fingerprint])),
      more,
    ])
    const head = Buffer.concat([
      Buffer.from([VERSION, type, this.#material.algorithm, SHA512]),
      uint16(hashed.length),
      hashed,
    ])
    const trailer = Buffer.concat([Buffer.from([VERSION, 0xff]), uint32(head.length)])
    const digest = createHash('sha512').update(content).update(head).update(trailer).digest()
    const issuer = subpacket(Subpacket.Issuer, this.#fingerprint.subarray(-8))
    const body = Buffer.concat([
      head,
      uint16(issuer.length),
      issuer,
      digest.subarray(0, 2),
      this.#material.sign(digest),
    ])
    return packet(PacketTag.Signature, body)
  }
}

function keyForHash(body: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([0x99]), uint16(body.length), body])
}

function seconds(at: string): number {
  return Math.floor(Date.parse(at) / 1000)
}
