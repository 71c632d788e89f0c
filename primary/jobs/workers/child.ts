/** A worker as a child process, with a limit on its heap. Its first message is its `WorkerSetup`. It ends when its channel closes. */
import { fork } from 'node:child_process'
import { waitForProcessorMs } from '../../../protocol/process/priority.js'
import type { StorageSettings } from '../../../protocol/process/settings.js'
import type { WorkerLine } from './line.js'

export interface WorkerSetup {
  /** Its row in the list of workers exists. */
  id: string
  databaseUrl: string
  /** A folder for the worker alone. */
  folder: string
  /** A further worker reads the bucket itself. undefined: this is the primary's own worker. */
  storage?: Pick<StorageSettings, 'allow' | 'cacheBytes'> | undefined
}

export type StartWorker = (setup: WorkerSetup) => WorkerLine

export interface WorkerProgram {
  /** The file that runs a worker, and its arguments. */
  file: string | URL
  args: readonly string[]
  heapBytes: number
}

const MIB = 1024 * 1024

export function childWorkers({ file, args, heapBytes }: WorkerProgram): StartWorker {
  const heapMiB = Math.ceil(heapBytes / MIB)
  // Jobs make many buffers and few objects. A buffer is freed only when the room for young objects is full, so that room is small.
  const execArgv = [`--max-old-space-size=${heapMiB}`, '--max-semi-space-size=4', '--heap-growing-percent=50']
  return (setup) => {
    const child = fork(file, args, {
      execArgv,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // In the primary's session, the worker would use up the primary's share of the processor (priority.ts).
      detached: process.platform === 'linux',
    })
    let isOutOfMemory = false
    child.stderr?.on('data', (output: Buffer) => {
      isOutOfMemory ||= output.includes('JavaScript heap out of memory')
      process.stderr.write(output)
    })
    const ended = new Promise<string>((resolve) => {
      child.on('error', (error) => child.pid === undefined && resolve(`could not be started (${error.message})`))
      child.on('close', (code, signal) => {
        if (isOutOfMemory) resolve(`needed more than the ${heapMiB} MiB that CAIRN_WORKER_MEMORY allows`)
        else resolve(signal ? `was ended by the signal ${signal}` : `ended with the code ${code}`)
      })
    })
    const send = (message: unknown): void => void (child.connected && child.send(message as object))
    send(setup)
    return {
      send,
      onMessage: (listener) => child.on('message', listener),
      ended,
      end: () => child.kill('SIGKILL'),
      starvedMs: () => waitForProcessorMs(child.pid ?? 0),
    }
  }
}

/** The other end of that line, in the child. */
export function parentLine(): WorkerLine {
  return {
    send: (message) => void (process.connected && process.send?.(message, () => undefined)),
    onMessage: (listener) => process.on('message', listener),
    ended: new Promise((resolve) => process.once('disconnect', () => resolve('has lost its primary'))),
    end: () => process.disconnect?.(),
  }
}
