/** Adds, prunes or verifies a backup for a job of the primary (in-thread.ts). */
import { parentPort, workerData } from 'node:worker_threads'
import type pg from 'pg'
import type { KeptBlob } from '../database/feature-state.js'
import { addBackup } from './create.js'
import type { FromJobThread, JobThreadData, ToJobThread } from './in-thread.js'
import { pruneVault } from './prune.js'
import { errorOf, failureOf } from './thread-failure.js'
import { lowerPriority } from './threads.js'
import { Vault } from './vault.js'
import { verifyBackup } from './verify.js'

/** A message for each file would keep the main thread busy. */
const PROGRESS_MS = 100

const { place, allow, credentials, task } = workerData as JobThreadData
const stop = new AbortController()
let onAnswer: (answer: Exclude<ToJobThread, 'stop'>) => void = () => undefined
let progressMs = Number.NEGATIVE_INFINITY

lowerPriority()
parentPort?.on('message', (message: ToJobThread) => (message === 'stop' ? stop.abort() : onAnswer(message)))
try {
  send({ report: await run(await Vault.open(place, allow, credentials)) })
} catch (error) {
  send({ failure: failureOf(error) })
}

async function run(vault: Vault): Promise<unknown> {
  const { signal } = stop
  try {
    if (task.kind === 'prune') return await pruneVault(vault, task.keep, signal)
    if (task.kind === 'verify') {
      const backup = await vault.backup(task.backup)
      return await verifyBackup(vault, backup, { signal, onProgress: (done) => onProgress(done, 'files') })
    }
    const { derivedTables, placeTables, at } = task
    const declared = { derivedTables, placeTables, blobsForBackup }
    return await addBackup(vault, { ...task, declared, now: () => at, signal, onProgress })
  } finally {
    await vault.close()
  }
}

async function blobsForBackup(database: Pick<pg.Pool, 'query'>, after: number): Promise<KeptBlob[]> {
  const { rows } = await database.query<{ id: string }>('select pg_export_snapshot() as id')
  return await new Promise((resolve, reject) => {
    onAnswer = (answer) => ('kept' in answer ? resolve(answer.kept) : reject(errorOf(answer.failure)))
    send({ snapshot: rows[0]?.id ?? '', after })
  })
}

function onProgress(done: number, unit: 'tables' | 'files'): void {
  if (performance.now() - progressMs < PROGRESS_MS) return
  progressMs = performance.now()
  send({ done, unit })
}

function send(message: FromJobThread): void {
  parentPort?.postMessage(message)
}
