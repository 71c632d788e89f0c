/** `cairn rescue` from beginning to end: records first, then blobs, then the report. */

import { join } from 'node:path'
import type { RecoveryKey } from '../protocol/contract/recovery/key.js'
import { errorFields, logger } from '../protocol/process/observe/log.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import { type RescueReport, saveReport } from './backups/rescue/report.js'
import { type Rescued, refuseIfInUse, rescue } from './backups/rescue/rescue.js'
import { DECLARED } from './features.js'
import { startPrimary } from './main.js'
import type { PrimaryProgram } from './running.js'
import { openDatabase } from './storage/open.js'

export interface RescueRun {
  recovery: RecoveryKey
  nodes: readonly string[]
  restored: boolean
  /** Longest wait for nodes to connect to the new primary. */
  waitMs: number
  onProgress: (sentence: string) => void
}

/** Starts the rescued primary to fetch blobs, and stops it before returning. */
export async function runRescue(
  settings: PrimarySettings,
  program: PrimaryProgram,
  run: RescueRun,
): Promise<RescueReport> {
  const rescued = await rescueRecords(settings, program, run)
  const reachable = rescued.nodes.filter(({ error }) => error === null).length
  run.onProgress(`Epoch ${rescued.epoch} begins with ${rescued.changes} changes; waiting for ${reachable} nodes`)
  const primary = await startPrimary({ ...settings, several: undefined }, program)
  try {
    const returned = await primary.listening(reachable, run.waitMs)
    const blobs = await primary.fetchMissing(({ blobs: all, fetched, missing }) =>
      run.onProgress(`${all} blobs looked for, ${fetched} fetched, ${missing.length} not found`),
    )
    const report = { ...rescued, returned, blobs, notRescued: DECLARED.losses }
    await saveReport(settings.data, report)
    return report
  } finally {
    await primary.close()
  }
}

async function rescueRecords(settings: PrimarySettings, program: PrimaryProgram, run: RescueRun): Promise<Rescued> {
  const log = logger('primary', settings.logLevel, program.logTo)
  const life = new Lifetime((failure, error) => log.warn(errorFields(error), failure))
  try {
    const pool = await openDatabase(settings, program.root, { declared: DECLARED, log, life })
    const keys = join(settings.data, 'keys')
    await refuseIfInUse(keys, pool, run.restored)
    const kept = join(settings.data, 'log')
    return await rescue({ ...run, pool, declared: DECLARED, keys, kept, now: () => new Date().toISOString() })
  } finally {
    await life.close().catch((error: unknown) => log.warn(errorFields(error), 'the rescue did not end cleanly'))
  }
}
