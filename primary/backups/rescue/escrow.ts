/**
 * Keeps an encrypted copy of what the primary would lose with its disk in the replicated log: its keys, and the tables that do not follow
 * from the log. The copy is sealed to the operator's recovery key. Every few seconds, whatever has changed is sealed again. Without a
 * recovery key nothing happens.
 */

import { createHash } from 'node:crypto'
import type pg from 'pg'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import { sealTo } from '../../../protocol/contract/recovery/sealed.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { type KeyFiles, readKeys } from './key-files.js'
import { fingerprints, readParcel } from './parcels.js'

export interface EscrowOptions {
  pool: pg.Pool
  declared: DeclaredState
  ledger: Pick<Ledger, 'commit'>
  metadata: Pick<Metadata, 'access'>
  /** Folder of the primary's keys. */
  keys: string
  nowMs: () => number
}

/** The parcel with the key files. */
export const KEYS_PARCEL = 'keys'
/** Author of the changes in the log. */
const BY = 'escrow'
const STEPS = 50
/** Left out, since it is made again from its key. */
const CERTIFICATE = 'tls.crt'

type Queryable = Pick<pg.Pool, 'query'>

/** Marks the parcels of a rescued primary as sealed, since its database was written from them. */
export async function noteRescued(
  db: Queryable,
  declared: DeclaredState,
  ids: ReadonlySet<string>,
  files: KeyFiles,
  sealing: string,
) {
  const prints = [...(await fingerprints(db, declared)), [KEYS_PARCEL, keysPrint(files)] as const]
  await noteSealed(
    db,
    prints.filter(([id]) => ids.has(id)),
    sealing,
  )
}

export class Escrow {
  readonly #options: EscrowOptions
  #turn: Promise<unknown> = Promise.resolve()

  constructor(options: EscrowOptions) {
    this.#options = options
  }

  /** Seals the parcels that have changed. Returns how many were sealed or removed. */
  refresh(): Promise<number> {
    const done = this.#turn.then(() => this.#refresh())
    this.#turn = done.catch(() => undefined)
    return done
  }

  async #refresh(): Promise<number> {
    const { metadata, pool, declared } = this.#options
    const recovery = metadata.access('recovery', 'key')
    if (!recovery) return 0
    const { [CERTIFICATE]: _, ...files } = await readKeys(this.#options.keys)
    const wanted = await fingerprints(pool, declared)
    wanted.set(KEYS_PARCEL, keysPrint(files))
    const { rows } = await pool.query<{ id: string; fingerprint: string; sealed_to: string }>(
      'select id, fingerprint, sealed_to from escrow',
    )
    const sealed = new Map(rows.map((row) => [row.id, `${row.sealed_to} ${row.fingerprint}`]))
    const due = [...wanted].filter(([id, print]) => sealed.get(id) !== `${recovery.sealing} ${print}`)
    const gone = [...sealed.keys()].filter((id) => !wanted.has(id))
    for (let i = 0; i < due.length; i += STEPS) await this.#seal(due.slice(i, i + STEPS), recovery.sealing, files)
    for (let i = 0; i < gone.length; i += STEPS) await this.#forget(gone.slice(i, i + STEPS))
    return due.length + gone.length
  }

  async #seal(due: [string, string][], sealing: string, files: KeyFiles): Promise<void> {
    const { pool, declared, ledger, nowMs } = this.#options
    const to = Buffer.from(sealing, 'base64url')
    const steps: Step[] = []
    for (const [id] of due) {
      const parcel = id === KEYS_PARCEL ? files : await readParcel(pool, declared, id)
      const sealed = sealTo(to, id, Buffer.from(JSON.stringify(parcel))).toString('base64')
      const record = { id, sealed, at: new Date(nowMs()).toISOString() }
      steps.push({ kind: 'access', subject: 'escrow', id, record })
    }
    await ledger.commit({ scope: FLEET, steps, by: BY })
    await noteSealed(pool, due, sealing)
  }

  async #forget(ids: string[]): Promise<void> {
    const steps = ids.map((id): Step => ({ kind: 'access', subject: 'escrow', id, record: null }))
    await this.#options.ledger.commit({ scope: FLEET, steps, by: BY })
    await this.#options.pool.query('delete from escrow where id = any($1)', [ids])
  }
}

async function noteSealed(db: Queryable, prints: readonly (readonly [string, string])[], sealing: string) {
  await db.query(
    `insert into escrow (id, fingerprint, sealed_to) select i, f, $3 from unnest($1::text[], $2::text[]) as t(i, f)
     on conflict (id) do update set fingerprint = excluded.fingerprint, sealed_to = excluded.sealed_to`,
    [prints.map(([id]) => id), prints.map(([, print]) => print), sealing],
  )
}

function keysPrint(files: KeyFiles): string {
  return createHash('sha256').update(JSON.stringify(files)).digest('hex')
}
