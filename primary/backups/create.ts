/**
 * Adds a backup of a running primary: the database as it is at one moment, then the keys and the blobs that its records name. Blobs are
 * stored before a record names them, and kept for weeks after the last record is gone, so the backup has everything that was acknowledged
 * before that moment.
 */

import { join } from 'node:path'
import type pg from 'pg'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { RecoveryRecord } from '../../protocol/contract/records/recovery.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { DeclaredState } from '../database/declared-state.js'
import type { KeptBlob } from '../database/feature-state.js'
import { fleetIn } from '../database/log/keys.js'
import { type DatabaseShape, shapeOf, withSnapshot } from '../database/postgres/contents.js'
import { PostgresRows } from '../database/postgres/rows.js'
import { DISK, readPlace } from '../storage/content/place.js'
import { type PublishedFile, publishedAmong } from '../storage/content/published-files.js'
import { type AddedBlobs, addBlobs, listBlobs } from './blobs.js'
import { hasUnnamedGaps, type VaultManifest, type VaultTable } from './contents/manifest.js'
import { FileSealer } from './contents/sealed-file.js'
import { gained, isBackedUp, rowChunks } from './contents/table-rows.js'
import { withVaultLock } from './place/lock.js'
import { readKeys } from './rescue/key-files.js'
import { type SealingSetup, withSealing } from './sealing.js'
import { ahead } from './streams.js'
import { totalOf } from './total.js'
import { keyName, type Vault } from './vault.js'

export interface VaultCreateOptions {
  /** Settings of the primary. */
  settings: Pick<PrimarySettings, 'data'> & { storage?: Pick<PrimarySettings['storage'], 'allow'> }
  /** URL of the database. */
  database: string
  declared: Pick<DeclaredState, 'derivedTables' | 'placeTables' | 'blobsForBackup'>
  version: string
  /** Reads everything, instead of what has changed since the last backup. */
  isFull: boolean
  /** Default: the schedule. */
  reason?: VaultManifest['reason']
  without?: VaultManifest['without']
  /** Public half of the key that opens the backup. Default: the recovery key of the registry. */
  sealing?: string
  now: () => Date
  signal?: AbortSignal | undefined
  onProgress: (done: number, unit: 'tables' | 'files') => void
}

export interface VaultReport extends Pick<AddedBlobs, 'added' | 'addedBytes' | 'absent' | 'damaged'> {
  id: string
  isFull: boolean
  /** Position in the log. */
  changes: number
  /** Files that must exist (published-files.ts) and that the backup lacks, because the primary has lost their bytes. */
  lost: PublishedFile[]
}

interface DatabasePart extends Omit<VaultManifest, 'layout' | 'cairn' | 'fleet' | 'at' | 'reason' | 'blobs' | 'keys'> {
  base: VaultManifest | undefined
  sealer: FileSealer
  setup: SealingSetup
  /** Lists of blobs that may be new. */
  recorded: Digest[]
  /** The blobs among them that features name. */
  kept: KeptBlob[]
  bytes: number
}

/** Enough chunks to keep the threads busy while Postgres sends the next ones. */
const ROWS_AT_ONCE = 16
/** Fewer rows are not worth starting a thread. */
const THREAD_ROWS_BYTES = 64 * 1024
/** Backups that are looked at to find one on which the next can build. */
const MOST_BASES = 20
/** A manifest names at most this many lost blobs. */
const MOST_NAMED = 1000
/** Afterwards a backup is full, so that blobs that were deleted long ago can leave the place. */
const FULL_EVERY_MS = 30 * 86_400_000
/**
 * Versions without this migration cannot read packs or Brotli in a backup. They neither restore nor continue a backup that has it, so only
 * such a backup uses them. One of a database that is not upgraded yet stays readable for the version that wrote the database.
 */
const PACKS_MIGRATION = '0062_large_registry.sql'

export async function addBackup(vault: Vault, options: VaultCreateOptions): Promise<VaultReport> {
  const { settings, database: url, now, version: cairn, reason = 'schedule', signal, onProgress } = options
  const { data } = settings
  const fleet = await demandPrimary(data)
  return await withVaultLock(vault.files, 'write', async (checkLock) => {
    const at = now().toISOString()
    // The snapshot ends before blobs are copied, since Postgres can remove no old rows while it is open.
    const { base, sealer, setup, recorded, kept, bytes, ...database } = await withSnapshot(url, (client) =>
      readDatabase(client, vault, { ...options, fleet, at }),
    )
    const { key, without } = database
    const files = without.includes('keys') ? {} : await readKeys(join(data, 'keys'))
    const keys = await vault.addRows(key, Buffer.from(JSON.stringify(files)), sealer)
    // Bytes that have come back have no new record.
    recorded.push(...(base?.blobs.retried ?? []))
    if (base?.blobs.lost && !base.blobs.retried) {
      recorded.push(await vault.addList(base.blobs.lost))
      await vault.files.settle()
    }
    const blobs = await addBlobs(vault, { ...setup, recorded, isFull: !base, signal, onProgress })
    const lost =
      blobs.leftOut.length === 0 ? [] : await withSnapshot(url, (client) => lostFiles(client, blobs.leftOut, kept))
    const lostBlobs = [...new Map(lost.map(({ digest, size }) => [digest, { digest, size }])).values()]
    const total = base ? await totalOf(vault, base.blobs, blobs, signal) : blobs
    checkLock()
    const { added, absent, damaged, leftOut, retried } = blobs
    const id = await vault.add({
      layout: 2,
      cairn,
      fleet,
      at,
      reason,
      ...database,
      keys: keys.digest,
      blobs: {
        count: total.count,
        bytes: total.bytes,
        lists: total.lists,
        ...(leftOut.length > 0 && { leftOut: leftOut.length, retried }),
        ...(lost.length > 0 && { lostCount: lostBlobs.length, lost: lostBlobs.slice(0, MOST_NAMED) }),
      },
    })
    if (without.length === 0) await vault.removeCopy()
    const addedBytes = blobs.addedBytes + bytes + keys.bytes
    return { id, isFull: !base, changes: database.number, added, addedBytes, absent, damaged, lost }
  })
}

async function lostFiles(
  client: pg.Client,
  leftOut: readonly Digest[],
  kept: readonly KeptBlob[],
): Promise<PublishedFile[]> {
  const metadata = await MetadataState.open(new PostgresRows(client), { epoch: 1, number: 0 })
  return await publishedAmong(client, metadata, leftOut, kept)
}

/** Whether a backup still says which blobs it has left out. An earlier release removes these lists when it prunes. */
async function namesItsGaps(vault: Vault, manifest: VaultManifest): Promise<boolean> {
  try {
    for (const list of manifest.blobs.retried ?? []) await vault.list(list)
    return !hasUnnamedGaps(manifest)
  } catch (error) {
    if (error instanceof RegistryError && ['missing', 'corrupt'].includes(error.kind)) return false
    throw error
  }
}

/** The fleet of the primary in a folder. Throws `missing` if there is none. */
export async function demandPrimary(data: string): Promise<string> {
  const fleet = await fleetIn(join(data, 'keys'))
  if (fleet !== undefined) return fleet
  throw new RegistryError('missing', `There is no primary in ${data}; name its folder with --data`)
}

interface KnownPrimary {
  fleet: string
  /** Time of the backup. */
  at: string
}

async function readDatabase(
  client: pg.Client,
  vault: Vault,
  options: VaultCreateOptions & KnownPrimary,
): Promise<DatabasePart> {
  const { settings, database, declared, fleet, at, isFull, without = [], sealing: given, signal, onProgress } = options
  // Postgres must not take further cores for a backup.
  await client.query('set local max_parallel_workers_per_gather = 0')
  const sealing = given ?? (await recoveryKeyIn(client))?.sealing
  if (sealing === undefined)
    throw new RegistryError(
      'conflict',
      'Backups are encrypted with the recovery key, and there is none yet: create one with `cairn recovery create`, or on the page Backups',
      { code: 'recovery_key_missing' },
    )
  const key = keyName(sealing)
  const sealer = new FileSealer(Buffer.from(sealing, 'base64url'))
  const shape = await shapeOf(client)
  const position = await positionOf(client)
  const before = await newestFitting(vault, client, { fleet, key, shape, at })
  const hasBlobs = !without.includes('blobs')
  const base = before && !isFull && hasBlobs && (await namesItsGaps(vault, before)) ? before : undefined
  const { data, storage } = settings
  const content = { place: (await readPlace(client))?.url ?? DISK, data, allow: storage?.allow ?? [], database }
  const isUpgraded = shape.migrations.some(({ name }) => name === PACKS_MIGRATION)
  const usesPacks = isUpgraded && vault.isFolder
  const compression = isUpgraded ? 'brotli' : 'gzip'
  const { place, allow, credentials } = vault
  const setup: SealingSetup = { place, allow, credentials, content, key, sealing, usesPacks, compression }
  const tables: VaultTable[] = []
  const pace = new GivingWay(signal)
  let bytes = 0
  await withSealing(setup, signal, async (threads) => {
    const store = (rows: Uint8Array<ArrayBuffer>) =>
      rows.length < THREAD_ROWS_BYTES ? vault.addRows(key, rows, sealer, compression) : threads.addRows(rows)
    for (const table of shape.tables.filter(({ name }) => isBackedUp(declared, name, hasBlobs))) {
      signal?.throwIfAborted()
      const condition = base && gained(table.name, base)
      const known = condition === undefined ? [] : (base?.tables.find(({ name }) => name === table.name)?.chunks ?? [])
      const chunks = [...known]
      for await (const added of ahead(rowChunks(client, table, condition, pace), ROWS_AT_ONCE, store)) {
        chunks.push(added.digest)
        bytes += added.bytes
      }
      tables.push({ ...table, chunks })
      onProgress(tables.length, 'tables')
    }
  })
  const after = base?.number ?? 0
  const kept = hasBlobs ? await declared.blobsForBackup(client, after) : []
  return {
    key,
    without,
    ...position,
    fullAt: base?.fullAt ?? at,
    migrations: shape.migrations,
    tables,
    base,
    sealer,
    setup,
    recorded: hasBlobs ? await listBlobs(vault, client, kept, after) : [],
    kept,
    bytes,
  }
}

async function recoveryKeyIn(client: pg.Client): Promise<RecoveryRecord | undefined> {
  return (await new PostgresRows(client).get(rowKey('access', FLEET, 'recovery', 'key'))) as RecoveryRecord | undefined
}

async function positionOf(
  client: pg.Client,
): Promise<Pick<VaultManifest, 'begunAt' | 'epoch' | 'number' | 'leaf' | 'reached'>> {
  type Row = Record<'epoch' | 'number' | 'leaf' | 'c_epoch' | 'c_number' | 'audit', string> & { begun: Date | null }
  const { rows } = await client.query<Row>(
    `select head.epoch, head.number, coalesce(encode(log.leaf, 'base64'), '') as leaf, coalesce(c.epoch, 0) as c_epoch,
       (select at from log order by number limit 1) as begun,
       coalesce(c.number, 0) as c_number, (select coalesce(max(id), 0) from audit) as audit
     from head left join log on log.number = head.number
     left join (select epoch, number from checkpoint order by epoch desc, number desc limit 1) c on true`,
  )
  const [row] = rows
  const audit = Number(row?.audit ?? 0)
  return {
    ...(row?.begun ? { begunAt: row.begun.toISOString() } : {}),
    epoch: Number(row?.epoch ?? 1),
    number: Number(row?.number ?? 0),
    leaf: row?.leaf ?? '',
    reached: {
      checkpoint: { epoch: Number(row?.c_epoch ?? 0), number: Number(row?.c_number ?? 0) },
      audit,
      auditAt: await timeOfAudit(client, audit),
    },
  }
}

/** '' if the audit trail has no such entry. */
async function timeOfAudit(client: pg.Client, id: number): Promise<string> {
  const { rows } = await client.query<{ at: Date }>('select at from audit where id = $1', [id])
  return rows[0]?.at.toISOString() ?? ''
}

/** The newest backup of which the database is a continuation. Throws `conflict` if the place belongs to another primary. */
async function newestFitting(
  vault: Vault,
  client: pg.Client,
  { fleet, key, shape, at }: { fleet: string; key: string; shape: DatabaseShape; at: string },
): Promise<VaultManifest | undefined> {
  const migrations = JSON.stringify(shape.migrations)
  for (const id of (await vault.ids()).slice(0, MOST_BASES)) {
    // A damaged manifest is reported by `verify`; a full backup does not need it.
    const manifest = (await vault.readable(id))?.manifest
    if (!manifest) continue
    if (manifest.fleet !== fleet)
      throw new RegistryError('conflict', 'The place holds backups of another primary; name another one')
    const isOld = Date.parse(at) - Date.parse(manifest.fullAt) > FULL_EVERY_MS
    if (manifest.key !== key || isOld || manifest.without.includes('blobs')) continue
    if (JSON.stringify(manifest.migrations) !== migrations) continue
    // A rescue continues the log, but begins the audit trail again.
    if (manifest.reached.auditAt !== (await timeOfAudit(client, manifest.reached.audit))) continue
    // After a restore, the same numbers stand for other changes.
    const { rows } = await client.query<{ leaf: string }>(
      "select encode(leaf, 'base64') as leaf from log where number = $1",
      [manifest.number],
    )
    if ((rows[0]?.leaf ?? '') === manifest.leaf) return manifest
  }
  return undefined
}
