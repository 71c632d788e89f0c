/** What a primary is started with, and what its starter gets back. */

import type { DestinationStream } from '../protocol/process/observe/log.js'
import type { RunningPart } from '../protocol/process/settings.js'
import type { BlobRecovery } from './backups/rescue/missing.js'
import type { MachineClocks } from './database/log/clock.js'
import type { StartWorker } from './jobs/workers/child.js'

export interface PrimaryProgram {
  /** The package's folder, which holds the migrations. */
  root: string
  version: string
  /** Default: standard output. */
  logTo?: DestinationStream
  /** scrypt's N for new password hashes. Only tests lower it: the program `cairn` has no setting for it. */
  passwordCost?: number
  /** Is given the administrator's generated password as soon as the account exists, since the rest of the start can still fail. */
  showPassword?: (password: string) => void
  /** Starts the primary's own worker. Default: within this process. */
  startWorker?: StartWorker
  /** Default: those of the machine. */
  clocks?: MachineClocks
}

export interface PrimaryRunning extends RunningPart {
  /** Waits until `count` nodes are connected, or the time is up. Returns how many are. */
  listening(count: number, timeoutMs: number): Promise<number>
  /** Asks the nodes for blobs that records name and the content store lacks. */
  fetchMissing(onProgress: (done: BlobRecovery) => void): Promise<BlobRecovery>
}
