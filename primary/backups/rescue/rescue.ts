/**
 * Rebuilds a lost primary from what nodes keep, with the operator's recovery key. It copies the longest signed log that a node has, writes
 * the records that follow from it, opens the keys and accounts that are sealed in it, and begins the next epoch. Blobs are fetched
 * afterwards, when the nodes have connected to the new primary (missing.ts). An interrupted rescue can be run again.
 */

import type { KeyObject } from 'node:crypto'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { isSuccession, LogKeys } from '../../../protocol/contract/log/keys.js'
import { publicHalves, type RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { openSealed } from '../../../protocol/contract/recovery/sealed.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../../database/declared-state.js'
import { fleetOf } from '../../database/log/keys.js'
import { RescuedLog } from '../../database/log/rescued-log.js'
import { LogTail } from '../../database/log/tail.js'
import { PostgresRows } from '../../database/postgres/rows.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { commonLength, copyLog } from './copy-log.js'
import { KEYS_PARCEL, noteRescued } from './escrow.js'
import { type KeyFiles, keysOfLog, signingKey, writeKeys } from './key-files.js'
import { type Parcel, writeParcels } from './parcels.js'
import { type LostChange, recoverTail } from './recover-tail.js'
import { RescueSource } from './source.js'

export interface RescueOptions {
  declared: DeclaredState
  /** An empty database, with its schema. */
  pool: pg.Pool
  /** Folder for the primary's keys. */
  keys: string
  /** Folder with the primary's own copy of the end of the log (log/tail.ts). */
  kept: string
  recovery: RecoveryKey
  /** URLs of nodes. */
  nodes: readonly string[]
  /**
   * Keys and database were restored from a backup. Newer changes that nodes have are added; if the restored primary has made changes of its
   * own since, those of the nodes are given up.
   */
  restored: boolean
  now: () => string
  onProgress: (sentence: string) => void
}

export interface AskedNode {
  url: string
  name: string | null
  /** Number of changes that the node has. */
  changes: number | null
  /** Why the node could not be asked. */
  error: string | null
}

export interface Rescued {
  epoch: number
  changes: number
  /** Number of changes whose contents none of the asked nodes may see. */
  hidden: number
  /** Signed changes that neither a node nor the primary's own folder can give back. */
  lost: LostChange[]
  /** Number of sealed parcels that were opened. */
  parcels: number
  /** Ids of parcels that are sealed to an older recovery key. */
  unopened: string[]
  /** Tables of a later version, whose rows could not be written. */
  unknown: string[]
  nodes: AskedNode[]
}

/** Throws `conflict` if a rescue would destroy an existing primary or, with `restored`, if there is no restored primary. */
export async function refuseIfInUse(keys: string, pool: pg.Pool, restored: boolean): Promise<void> {
  const { rows } = await pool.query<{ used: boolean }>(
    'select exists (select from password) and not (exists (select from escrow) and exists (select from epoch)) as used',
  )
  // A rescue writes the key of the log last.
  const hasKeys = await access(join(keys, 'log.pem')).then(
    () => true,
    () => false,
  )
  if (restored && hasKeys) return
  if (restored)
    throw new RegistryError('conflict', 'There is no primary here that was restored: leave --restored out', {
      code: 'rescue_not_restored',
    })
  if (rows[0]?.used || hasKeys)
    throw new RegistryError(
      'conflict',
      'There is a primary here already: rescue one into an empty folder (--data) and an empty database; or say --restored, if it is from a backup',
      { code: 'rescue_in_use' },
    )
}

export async function rescue(options: RescueOptions): Promise<Rescued> {
  const { pool, recovery, onProgress } = options
  const { sources, nodes } = await connectSources(options)
  const known = logKeysFrom(recovery, sources, await successionsIn(pool))
  const log = await RescuedLog.open(pool, known)
  for (const { beginnings } of sources) log.know(beginnings)
  const before = log.number
  const shared = options.restored ? await commonLength(sources, log) : before
  try {
    await copyLog(log, sources, onProgress)
  } catch (error) {
    // The next run may find nothing more to copy, and would then leave the accounts as they are.
    if (options.restored && log.number > before) await updateAccounts(options, log)
    throw error
  }
  // If the log here has diverged from the nodes', the old tail does not fit it.
  const lost = shared === before ? await recoverTail(log, await LogTail.open(options.kept, known.fleet), pool) : []
  // If the nodes' log continues this one, both are the same up to the new end.
  const length = shared === before ? log.number : shared
  if (log.number === 0)
    throw new RegistryError('unavailable', 'No node that was asked has anything of the log; name others with --node')
  const { parcels, unopened } = await openParcels(pool, log, recovery)
  const files = parcels.get(KEYS_PARCEL) as KeyFiles | undefined
  if (!files && !options.restored)
    throw new RegistryError('corrupt', 'The keys of the primary are not sealed to this recovery key in the log', {
      code: 'sealed_to_another',
    })
  // Only successions that are in this log count, not others that nodes may have heard of.
  const newest = new LogKeys(known.fleet, recovery.logKey, await successionsIn(pool)).newest
  const key = signingKey(newest, options.keys, files)
  const added = log.number > before ? await withRemoved(pool, parcels, unopened) : new Map<string, Parcel>()
  const unknown =
    !files || options.restored
      ? await inTransaction(pool, async (client) => {
          await log.begin(client, length, { key, recovery, now: options.now() })
          return writeParcels(client, options.declared, accountsIn(added), Date.parse(options.now()))
        })
      : await restoreDatabase(options, log, parcels, files, key)
  if (files) await writeKeys(options.keys, options.restored ? keysOfLog(files) : files)
  const { epoch } = await headOf(pool)
  return {
    epoch,
    changes: log.number,
    hidden: await log.hidden(),
    lost,
    parcels: parcels.size,
    unopened,
    unknown,
    nodes,
  }
}

async function updateAccounts({ pool, declared, recovery, now }: RescueOptions, log: RescuedLog): Promise<void> {
  const { parcels, unopened } = await openParcels(pool, log, recovery)
  const accounts = accountsIn(await withRemoved(pool, parcels, unopened))
  await inTransaction(pool, (client) => writeParcels(client, declared, accounts, Date.parse(now())))
}

/**
 * Writes the opened parcels and begins the next epoch, in one transaction. Does nothing if an interrupted rescue has done so. Returns
 * the names of unknown tables.
 */
async function restoreDatabase(
  { pool, declared, recovery, now }: RescueOptions,
  log: RescuedLog,
  parcels: ReadonlyMap<string, Parcel | KeyFiles>,
  files: KeyFiles,
  key: KeyObject,
): Promise<string[]> {
  return inTransaction(pool, async (client) => {
    const { rows } = await client.query<{ done: boolean }>('select exists (select from escrow) as done')
    if (rows[0]?.done) return []
    const unknown = await writeParcels(client, declared, accountsIn(parcels), Date.parse(now()))
    await noteRescued(client, declared, new Set(parcels.keys()), files, publicHalves(recovery).sealing)
    await log.begin(client, log.number, { key, recovery, now: now() })
    return unknown
  })
}

/** Adds an empty parcel for each one that the restored database had sealed and the log has removed since, such as a revoked trust rule. */
async function withRemoved(
  pool: pg.Pool,
  parcels: ReadonlyMap<string, Parcel | KeyFiles>,
  unopened: readonly string[],
): Promise<Map<string, Parcel | KeyFiles>> {
  const { rows } = await pool.query<{ id: string }>('select id from escrow where id <> all($1)', [unopened])
  return new Map<string, Parcel | KeyFiles>([...rows.map(({ id }) => [id, {}] as const), ...parcels])
}

function accountsIn(parcels: ReadonlyMap<string, Parcel | KeyFiles>): Map<string, Parcel> {
  return new Map([...parcels].flatMap(([id, parcel]) => (id === KEYS_PARCEL ? [] : [[id, parcel as Parcel] as const])))
}

async function headOf(pool: pg.Pool): Promise<{ epoch: number }> {
  const { rows } = await pool.query<{ epoch: string }>('select epoch from head')
  return { epoch: Number(rows[0]?.epoch ?? 1) }
}

async function connectSources({
  nodes,
  recovery,
}: RescueOptions): Promise<{ sources: RescueSource[]; nodes: AskedNode[] }> {
  const asked = await Promise.all(
    nodes.map(async (url) => {
      try {
        const source = await RescueSource.at(url, recovery)
        await source.greet()
        // A fleet is named after the first key of its log.
        if (!logKeysFrom(recovery, [source]).all.some(({ publicKey }) => fleetOf(publicKey) === source.fleet))
          throw new RegistryError('invalid', `${url} belongs to another fleet than the recovery key`)
        return { url, source, error: undefined }
      } catch (error) {
        return { url, source: undefined, error }
      }
    }),
  )
  const sources = asked.flatMap(({ source }) => (source ? [source] : []))
  if (sources.length === 0) throw asked[0]?.error ?? new RegistryError('invalid', 'Name a node with --node')
  return {
    sources,
    nodes: asked.map(({ url, source, error }) => ({
      url,
      name: source?.name ?? null,
      changes: source?.number ?? null,
      error: error === undefined ? null : error instanceof Error ? error.message : String(error),
    })),
  }
}

/** Opens the parcels that are sealed in the log. */
async function openParcels(pool: pg.Pool, { epoch, number }: RescuedLog, { sealing }: RecoveryKey) {
  const state = await MetadataState.open(new PostgresRows(pool), { epoch, number })
  const parcels = new Map<string, Parcel | KeyFiles>()
  const unopened: string[] = []
  for (const { id, sealed } of state.accessAll('escrow')) {
    try {
      const bytes = openSealed(sealing, id, Buffer.from(sealed, 'base64'))
      parcels.set(id, JSON.parse(bytes.toString('utf8')) as Parcel | KeyFiles)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      unopened.push(id)
    }
  }
  return { parcels, unopened }
}

/** The keys of the log: the first one, which the recovery key pins, and the successors that records and nodes report. */
function logKeysFrom(
  recovery: RecoveryKey,
  sources: readonly RescueSource[],
  recorded: readonly string[] = [],
): LogKeys {
  const keys = new LogKeys(sources[0]?.fleet ?? fleetOf(recovery.logKey), recovery.logKey, recorded)
  for (const { beginnings } of sources)
    try {
      keys.learnAll(beginnings.filter(isSuccession))
    } catch (error) {
      // Successions that contradict the known ones are ignored.
      if (!(error instanceof RegistryError)) throw error
    }
  return keys
}

/** Notes about successions of the log's keys, from the records in the database. */
export async function successionsIn(pool: pg.Pool): Promise<string[]> {
  const state = await MetadataState.open(new PostgresRows(pool), { epoch: 1, number: 0 })
  return state.accessAll('succession').map(({ note }) => note)
}
