/** The report of a rescue, in `<data>/rescue.json`. Blobs that were missing are looked for again when more nodes connect. */
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { PieceRequests } from '../../storage/content/piece-requests.js'
import type { BlobRecovery } from './missing.js'
import type { Rescued } from './rescue.js'

export interface RescueReport extends Rescued {
  /** Number of nodes that were connected when the blobs were requested. */
  returned: number
  blobs: BlobRecovery
  /** What no rescue brings back, in words. After a restore, only what changed since the backup is lost of it. */
  notRescued: string[]
}

export function reportPath(data: string): string {
  return join(data, 'rescue.json')
}

export async function saveReport(data: string, report: RescueReport): Promise<void> {
  const path = reportPath(data)
  await writeFile(`${path}.new`, `${JSON.stringify(report, null, 2)}\n`, { mode: 0o600, flush: true })
  await rename(`${path}.new`, path)
}

/** Writes a report like that of a rescue, which makes the primary ask connecting nodes for the blobs that a restore lacks. */
export async function askNodesFor(data: string, changes: number, blobs: BlobRecovery): Promise<void> {
  const nothing = { epoch: 1, hidden: 0, parcels: 0, unopened: [], unknown: [], lost: [], nodes: [], returned: 0 }
  await saveReport(data, { ...nothing, changes, blobs, notRescued: [] })
}

/** A task that looks for missing blobs again whenever more nodes are connected than at its last run. */
export function retryWhenNodesJoin(
  data: string,
  connected: Pick<PieceRequests, 'nodes'>,
  fetch: () => Promise<BlobRecovery>,
): () => Promise<void> {
  let nodesBefore = 0
  return async () => {
    const { nodes } = connected
    if (nodes > nodesBefore) await retryMissing(data, fetch)
    nodesBefore = nodes
  }
}

/** Does nothing unless the report of a rescue or restore lists blobs that only nodes can have. */
async function retryMissing(data: string, fetch: () => Promise<BlobRecovery>): Promise<void> {
  const text = await readFile(reportPath(data), 'utf8').catch(() => undefined)
  const report = text === undefined ? undefined : (JSON.parse(text) as RescueReport)
  if (!report || report.blobs.missing.every(({ upstream }) => upstream)) return
  const { blobs, fetched, missing } = await fetch()
  if (fetched > 0)
    await saveReport(data, { ...report, blobs: { blobs, fetched: report.blobs.fetched + fetched, missing } })
}
