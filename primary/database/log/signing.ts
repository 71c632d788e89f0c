/**
 * The private keys that sign the log and certificates. Records in the log decide which key is current, not the files in the folder: a new
 * key counts only once the previous one has signed its succession.
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Checkpoint, cosign, signCheckpoint } from '../../../protocol/contract/log/checkpoint.js'
import { LogKeys, signSuccession } from '../../../protocol/contract/log/keys.js'
import type { SuccessionRecord } from '../../../protocol/contract/records/recovery.js'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { replaceFile } from './keys.js'

export interface SigningKeysOptions {
  /** Folder of the primary's keys. */
  dir: string
  fleet: string
  /** The first key of the log, 32 raw bytes. */
  first: Uint8Array
  metadata: Pick<MetadataState, 'accessAll' | 'onChange'>
  /** Called when the folder has a new key, before that key signs anything. */
  onNewKey?: (() => Promise<unknown>) | undefined
}

export class SigningKeys {
  readonly #dir: string
  readonly publicKeys: LogKeys
  /** Private keys by public key, base64. */
  #private: ReadonlyMap<string, KeyObject>
  readonly #onNewKey: SigningKeysOptions['onNewKey']

  private constructor(
    dir: string,
    known: LogKeys,
    own: ReadonlyMap<string, KeyObject>,
    onNewKey: SigningKeysOptions['onNewKey'],
  ) {
    this.#dir = dir
    this.#onNewKey = onNewKey
    this.publicKeys = known
    this.#private = own
  }

  /** Throws `corrupt` when the newest key is not in the folder. */
  static open({ dir, fleet, first, metadata, onNewKey }: SigningKeysOptions): SigningKeys {
    const notes = metadata.accessAll('succession').map(({ note }) => note)
    const keys = new SigningKeys(dir, new LogKeys(fleet, first, notes), privateKeys(dir), onNewKey)
    metadata.onChange((change) => {
      if (change.kind === 'access' && change.subject === 'succession' && change.record)
        keys.publicKeys.learnAll([change.record.note])
    })
    keys.#of(keys.publicKeys.newest)
    return keys
  }

  /** Signs with the newest key, and with replaced ones during their time of transition. `at`: the real time of the checkpoint. */
  sign(checkpoint: Checkpoint, at = new Date(checkpoint.time)): string {
    const { fleet } = checkpoint
    const [newest, ...older] = this.publicKeys.at(at).map((key) => this.#of(key))
    return older.reduce((note, key) => cosign(note, fleet, key), signCheckpoint(checkpoint, newest ?? this.newest))
  }

  get newest(): KeyObject {
    return this.#of(this.publicKeys.newest)
  }

  /** The key for a certificate: the oldest that is valid until `until`, since nodes that were offline do not know the newer ones yet. */
  lasting(until: Date): KeyObject {
    return this.#of(this.publicKeys.at(until).at(-1) ?? this.publicKeys.newest)
  }

  /** Writes a new key to disk, and returns the record that makes it the newest. Nothing changes until the record is in the log. */
  async successor(time: Date, until: Date): Promise<SuccessionRecord> {
    const { fleet, newest } = this.publicKeys
    const { privateKey } = generateKeyPairSync('ed25519')
    const publicKey = rawPublicKey(createPublicKey(privateKey))
    const id = createHash('sha256').update(publicKey).digest('hex').slice(0, 16)
    await replaceFile(join(this.#dir, `log-${id}.pem`), String(privateKey.export({ type: 'pkcs8', format: 'pem' })))
    await this.#onNewKey?.()
    const span = { fleet, time: time.toISOString(), until: until.toISOString() }
    return { id: Buffer.from(newest).toString('base64url'), note: signSuccession(span, this.newest, privateKey) }
  }

  #of(publicKey: Uint8Array): KeyObject {
    const text = base64Of(publicKey)
    // Another process may have created the key since the folder was read.
    if (!this.#private.has(text)) this.#private = privateKeys(this.#dir)
    const key = this.#private.get(text)
    if (key) return key
    throw new RegistryError(
      'corrupt',
      `The key that signs the log is not in ${this.#dir}: put back the newest copy of that folder`,
    )
  }
}

export const LOG_KEY_FILE = /^log(?:-[0-9a-f]+)?\.pem$/

/** The private keys of the log in a folder, by public key, base64. */
export function privateKeys(dir: string): Map<string, KeyObject> {
  const names = readdirSync(dir).filter((name) => LOG_KEY_FILE.test(name))
  return keysIn(names.map((name) => readFileSync(join(dir, name))))
}

export function keysIn(pems: readonly Buffer[]): Map<string, KeyObject> {
  return new Map(
    pems.map((pem) => {
      const key = createPrivateKey(pem)
      return [base64Of(rawPublicKey(createPublicKey(key))), key] as const
    }),
  )
}

export function base64Of(publicKey: Uint8Array): string {
  return Buffer.from(publicKey).toString('base64')
}
