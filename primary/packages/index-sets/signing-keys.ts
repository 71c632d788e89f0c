/**
 * The OpenPGP keys of repositories with signed indexes. A repository gets its key when that is first needed, and keeps it through a restore.
 * Keys are encrypted in the database like the credentials for upstreams, and the operator's recovery key brings them back after a loss
 * (backups/rescue/parcels.ts).
 *
 *     sealed = {privateKey, createdAt, userId, former: [{privateKey, createdAt, userId, until}, …]}
 */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { SigningKeyType } from '../../../protocol/runtime/openpgp/key-material.js'
import { SigningKey, type StoredSigningKey } from '../../../protocol/runtime/openpgp/signing-key.js'
import { firstScope } from '../../../protocol/stores/metadata/restored-repository.js'
import { seal, unseal } from '../../database/sealing.js'
import { Keyring } from '../openpgp/keyring.js'

export interface SigningKeys {
  /** The keys that sign at the moment. `createdAt`: ISO 8601, for a new key. */
  of(record: RepositoryRecord, createdAt: string, type: SigningKeyType): Promise<Keyring>
}

/** The newest key, and those before it that still sign. Programs from before the first rotation know only the newest one. */
interface StoredKeys extends StoredSigningKey {
  /** The newest first. `until`: ISO 8601. */
  former?: (StoredSigningKey & { until: string })[]
}

interface SealedKeys {
  sealed: Buffer
  keys: StoredKeys
}

/** Each signature makes the documents longer, and clients read them often. */
const MOST_KEYS = 4

export class PostgresSigningKeys implements SigningKeys {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #sealingKey: Uint8Array
  readonly #nowMs: () => number
  /** Keyrings by scope, and when the next one of their keys ends. */
  readonly #known = new Map<string, { keyring: Keyring; untilMs: number }>()
  /** Publishes that arrive together share the work of making a repository's first key. */
  readonly #loading = new Map<string, Promise<Keyring>>()

  constructor(pool: Pick<pg.Pool, 'query'>, sealingKey: Uint8Array, nowMs: () => number) {
    this.#pool = pool
    this.#sealingKey = sealingKey
    this.#nowMs = nowMs
  }

  async of(record: RepositoryRecord, createdAt: string, type: SigningKeyType): Promise<Keyring> {
    const scope = firstScope(record)
    const known = this.#known.get(scope)
    if (known && this.#nowMs() < known.untilMs) return known.keyring
    const loading =
      this.#loading.get(scope) ?? this.#load(record, createdAt, type).finally(() => this.#loading.delete(scope))
    this.#loading.set(scope, loading)
    return loading
  }

  async #load(record: RepositoryRecord, createdAt: string, type: SigningKeyType): Promise<Keyring> {
    const [scope, key] = [firstScope(record), record.key]
    let found = await this.#read(scope)
    if (!found) {
      const fresh = await SigningKey.create(userIdOf(record), createdAt, type)
      // The first insert wins.
      await this.#pool.query('insert into signing_key (scope, sealed) values ($1, $2) on conflict do nothing', [
        scope,
        this.#seal(scope, fresh),
      ])
      found = await this.#read(scope)
    }
    if (!found) throw new Error(`the signing key of ${key} was deleted meanwhile`)
    const { former = [], ...newest } = found.keys
    const signing = former.filter((one) => this.#signs(one))
    const keyring = new Keyring([...signing.toReversed(), newest])
    const untilMs = Math.min(...signing.map(({ until }) => Date.parse(until)), Number.POSITIVE_INFINITY)
    this.#known.set(scope, { keyring, untilMs })
    return keyring
  }

  /**
   * Makes a new key, which signs together with the present one for a time. `overlapMs`: 0 ends all older keys at once. Returns the
   * fingerprint of the new key.
   */
  async rotate(record: RepositoryRecord, overlapMs: number, type: SigningKeyType): Promise<string> {
    const [scope, key] = [firstScope(record), record.key]
    const now = new Date(this.#nowMs())
    await this.of(record, record.createdAt, type)
    const before = await this.#read(scope)
    if (!before) throw new RegistryError('missing', `There is no repository ${key}`)
    const { former = [], ...newest } = before.keys
    const until = new Date(now.getTime() + overlapMs).toISOString()
    const older = overlapMs === 0 ? [] : [{ ...newest, until }, ...former.filter((one) => this.#signs(one))]
    if (older.length >= MOST_KEYS)
      throw new RegistryError('conflict', `${MOST_KEYS} keys sign ${key}: end the older ones with an overlap of 0 days`)
    const fresh = await SigningKey.create(userIdOf(record), now.toISOString(), type)
    if (!(await this.#replace(scope, before, { ...fresh, former: older })))
      throw new RegistryError('conflict', `Somebody else has just replaced the signing key of ${key}`)
    return new SigningKey(fresh).fingerprint
  }

  /** Deletes keys whose time is over. Returns the first scopes of the repositories that they signed. */
  async deleteEnded(): Promise<string[]> {
    const { rows } = await this.#pool.query<{ scope: string; sealed: Buffer }>('select scope, sealed from signing_key')
    const ended: string[] = []
    for (const { scope, sealed } of rows) {
      const keys = this.#open(scope, sealed)
      const former = keys.former?.filter((one) => this.#signs(one)) ?? []
      if (former.length === (keys.former?.length ?? 0)) continue
      if (await this.#replace(scope, { sealed, keys }, { ...keys, former })) ended.push(scope)
    }
    return ended
  }

  #signs({ until }: { until: string }): boolean {
    return this.#nowMs() < Date.parse(until)
  }

  /** False: the keys have changed since they were read. */
  async #replace(scope: string, before: SealedKeys, after: StoredKeys): Promise<boolean> {
    const { rowCount } = await this.#pool.query('update signing_key set sealed = $3 where scope = $1 and sealed = $2', [
      scope,
      before.sealed,
      this.#seal(scope, after),
    ])
    this.#known.delete(scope)
    this.#loading.delete(scope)
    return rowCount === 1
  }

  async #read(scope: string): Promise<SealedKeys | undefined> {
    const { rows } = await this.#pool.query<{ sealed: Buffer }>('select sealed from signing_key where scope = $1', [
      scope,
    ])
    return rows[0] && { sealed: rows[0].sealed, keys: this.#open(scope, rows[0].sealed) }
  }

  #seal(scope: string, keys: StoredKeys): Buffer {
    return seal(this.#sealingKey, scope, JSON.stringify(keys))
  }

  #open(scope: string, sealed: Buffer): StoredKeys {
    return JSON.parse(unseal(this.#sealingKey, scope, sealed)) as StoredKeys
  }
}

function userIdOf({ key }: RepositoryRecord): string {
  return `Cairn repository ${key}`
}
