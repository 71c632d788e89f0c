/** Starts workers as processes of this program. */
import { childWorkers, type StartWorker } from '../primary/jobs/workers/child.js'
import type { SettingValues } from './config/table.js'
import { built } from './root.js'

export function workerProcesses({
  formats,
  workerMemory,
}: Pick<SettingValues, 'formats' | 'workerMemory'>): StartWorker {
  return childWorkers({ file: built('program/worker-process.js'), args: formats, heapBytes: workerMemory })
}
