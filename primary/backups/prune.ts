/**
 * Removes backups that are not kept any more, and then every file that only they needed. Packs that hold such files are
 * written again without them.
 *
 * The newest backup of each of the last days, weeks and months that have one is kept. A restore takes changes back, which later backups
 * lack; so the newest backup of each epoch counts by itself. Backups that somebody asked for are all kept for a week.
 */

import type { Digest } from '../../protocol/contract/records/files.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import type { VaultManifest } from './contents/manifest.js'
import { isPackPath, keyOfPack, prunePack } from './contents/sealed-packs.js'
import { NeededPaths } from './needed-paths.js'
import type { ListedVaultFile } from './place/files.js'
import { withVaultLock } from './place/lock.js'
import { blobPath, listPath, manifestPath, rowsPath, timeOf, type Vault } from './vault.js'

export interface PruneReport {
  /** Ids of the backups. */
  removed: string[]
  kept: string[]
  /** Number of files that no other backup needs, in packs or not. */
  files: number
}

export interface KeptBackups {
  days: number
  weeks: number
  months: number
}

export interface PruneOptions {
  signal?: AbortSignal
  /** The report says what has been removed so far. */
  onProgress?: (report: PruneReport) => void
}

/** Files that several backups can need. */
const SHARED = /^(lists|[0-9a-f]{16}\/(rows|blobs))\/[0-9a-f]{2}\/[0-9a-f]{64}$/
/** Paths that are kept in memory, about. */
const PATHS_AT_ONCE = 1_000_000
const DAY_MS = 86_400_000
const ASKED_FOR_MS = 7 * DAY_MS
/** 5 January 1970 was a Monday. */
const MONDAY_MS = 4 * DAY_MS

/** `backups`: the newest first. Returns the indexes of those that are kept; the newest one always is. */
export function keptOf(
  backups: readonly Pick<VaultManifest, 'at' | 'epoch' | 'reason'>[],
  { days, weeks, months }: KeptBackups,
): Set<number> {
  const kept = new Set<number>()
  const newestMs = Date.parse(backups[0]?.at ?? '')
  for (const [index, { at, reason }] of backups.entries())
    if (index === 0 || (reason !== 'schedule' && newestMs - Date.parse(at) < ASKED_FOR_MS)) kept.add(index)
  const keep = (most: number, periodOf: (at: string) => string | number) => {
    const periods = new Set<string | number>()
    const epochs = new Set<string>()
    for (const [index, { at, epoch }] of backups.entries()) {
      const period = periodOf(at)
      if (periods.size >= most && !periods.has(period)) return
      periods.add(period)
      if (!epochs.has(`${epoch} ${period}`)) kept.add(index)
      epochs.add(`${epoch} ${period}`)
    }
  }
  keep(days, (at) => at.slice(0, 10))
  keep(weeks, (at) => Math.floor((Date.parse(at) - MONDAY_MS) / (7 * DAY_MS)))
  keep(months, (at) => at.slice(0, 7))
  return kept
}

/** Throws `corrupt` before anything is removed if a backup that is kept does not say what it needs. */
export async function pruneVault(
  vault: Vault,
  keep: KeptBackups,
  { signal, onProgress }: PruneOptions = {},
): Promise<PruneReport> {
  return await withVaultLock(vault.files, 'prune', async (checkLock) => {
    const ids = await vault.ids()
    const found: Pick<VaultManifest, 'at' | 'epoch' | 'reason'>[] = []
    for (const id of ids) {
      const manifest = (await vault.readable(id))?.manifest
      // Somebody may have asked for a backup whose manifest is damaged, so it gets the longer of the two lives.
      found.push(manifest ?? { at: timeOf(id), epoch: found.at(-1)?.epoch ?? 0, reason: 'request' })
    }
    const kept = keptOf(found, keep)
    const report: PruneReport = { removed: [], kept: ids.filter((_, index) => kept.has(index)), files: 0 }
    const manifests: VaultManifest[] = []
    for (const id of ids)
      if (report.kept.includes(id)) manifests.push((await vault.backup(id)).manifest)
      else report.removed.push(id)
    const parts = Math.ceil(Math.max(1, ...manifests.map(({ blobs }) => blobs.count)) / PATHS_AT_ONCE)
    const pace = new GivingWay(signal)
    for (let part = 0; part < parts; part++) {
      // A part is a range of digests, so most packs of a full backup belong to a single one.
      const isInPart = (path: string) => (Number.parseInt(path.slice(-64, -60), 16) * parts) >> 16 === part
      const needed = await neededBy(vault, manifests, isInPart, pace)
      const stays = (path: string) => !isInPart(path) || needed.has(path)
      if (part === 0) for (const id of report.removed) await vault.files.delete(manifestPath(id))
      // An interrupted run leaves files that nobody needs; the next one finds them.
      await vault.files.settle()
      onProgress?.(report)
      const packs: ListedVaultFile[] = []
      for await (const file of vault.files.list('')) {
        const { path } = file
        signal?.throwIfAborted()
        if (pace.isDue) await pace.pause()
        if (isPackPath(path)) packs.push(file)
        // The folder may hold files of others.
        if (!SHARED.test(path) || stays(path)) continue
        checkLock()
        await vault.files.delete(path)
        report.files++
        onProgress?.(report)
      }
      // Packs come last, since they need some of the space that was just freed.
      for (const pack of packs) {
        await pace.pause()
        const isNeeded = (digest: Digest) => stays(blobPath(keyOfPack(pack.path), digest))
        report.files += await prunePack(vault.files, pack, isNeeded, checkLock)
        onProgress?.(report)
      }
    }
    return report
  })
}

async function neededBy(
  vault: Vault,
  manifests: readonly VaultManifest[],
  isInPart: (path: string) => boolean,
  pace: GivingWay,
): Promise<NeededPaths> {
  const needed = new NeededPaths()
  const add = (path: string) => isInPart(path) && needed.add(path)
  const lists = new Set<string>()
  for (const { key, keys, tables, blobs } of manifests) {
    for (const chunk of [keys, ...tables.flatMap(({ chunks }) => chunks)]) add(rowsPath(key, chunk))
    for (const list of blobs.retried ?? []) add(listPath(list))
    for (const list of blobs.lists) {
      add(listPath(list))
      // Incremental backups share the lists of those before them.
      if (lists.has(`${key} ${list}`)) continue
      lists.add(`${key} ${list}`)
      for (const { digest } of await vault.list(list)) {
        if (pace.isDue) await pace.pause()
        add(blobPath(key, digest))
      }
    }
  }
  return needed
}
