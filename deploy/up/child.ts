/**
 * Starts and stops the process of a part for `cairn up`. The process has a group of its own, so that Ctrl-C in the terminal
 * reaches `up` alone, and writes to its log file. A part is identified by its data: the process that uses the data is the part,
 * even if the user started it.
 */

import { spawn } from 'node:child_process'
import { mkdir, open, readFile, rename, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isRunning } from '../../primary/database/postgres/process.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ALLOCATOR } from '../allocator.js'
import { runningOn } from '../claim.js'
import { lastSentence } from './last-sentence.js'
import type { PlannedPart } from './plan.js'

export interface PartProcess {
  readonly part: PlannedPart
  readonly pid: number
  readonly adopted: boolean
  /** Resolves when the process ends, with the reason: 'signal SIGKILL', 'exit code 1', or its last message. */
  readonly ended: Promise<string>
}

const POLL_MS = 40
const WATCH_MS = 1000
/** Longest wait for a process to disappear after SIGKILL, on a busy system too. */
const KILLED_MS = 10_000
const READY_MS = 180_000
const MAX_LOG_BYTES = 64 * 1024 * 1024
const SAID_BYTES = 64 * 1024

/** The process that uses the part's data, whoever started it. undefined: there is none. */
export async function adopt(part: PlannedPart): Promise<PartProcess | undefined> {
  const pid = await runningOn(part.data)
  return pid === undefined ? undefined : { part, pid, adopted: true, ended: watch(pid) }
}

/** Adopts the running process of a part, or starts one. `program`: arguments for the node executable before the part's own. */
export async function launch(
  part: PlannedPart,
  program: readonly string[],
  extra: Record<string, string> = {},
): Promise<PartProcess> {
  const running = await adopt(part)
  if (running) return running
  const log = await openLog(part.log)
  try {
    const child = spawn(process.execPath, [...program, ...part.args], {
      detached: true,
      stdio: ['ignore', log.file.fd, log.file.fd],
      env: { ...ALLOCATOR, ...part.environment, ...extra },
    })
    const ended = new Promise<string>((resolve) => {
      child.once('error', (error) => resolve(error.message))
      child.once('exit', (code, signal) => {
        if (signal !== null) return resolve(`signal ${signal}`)
        void lastSaid(part.log, log.from).then((sentence) => resolve(sentence ?? `exit code ${code}`))
      })
    })
    return { part, pid: child.pid ?? 0, adopted: false, ended }
  } finally {
    await log.file.close()
  }
}

/** Resolves when /ready answers 200. Throws `unavailable` with the part's last message if it ends before that. */
export async function untilReady(child: PartProcess, signal: AbortSignal): Promise<void> {
  let ended: string | undefined
  void child.ended.then((how) => {
    ended = how
  })
  const deadline = Date.now() + READY_MS
  while (!(await isReady(child.part.url))) {
    signal.throwIfAborted()
    if (ended !== undefined) throw new RegistryError('unavailable', `${child.part.name} did not start: ${ended}`)
    if (Date.now() > deadline)
      throw new RegistryError('unavailable', `${child.part.name} was not ready in time; its log is ${child.part.log}`)
    await delay(POLL_MS)
  }
}

/** Asks the process of a part to stop, and waits for its end. Kills it if that takes too long. */
export async function stop(part: PlannedPart, deadlineMs: number): Promise<void> {
  const pid = await runningOn(part.data)
  if (pid === undefined) return
  signalTo(pid, 'SIGTERM')
  if (await isGone(pid, deadlineMs)) return
  signalTo(pid, 'SIGKILL')
  await isGone(pid, KILLED_MS)
}

async function isGone(pid: number, withinMs: number): Promise<boolean> {
  const endMs = Date.now() + withinMs
  while (await isRunning(pid)) {
    if (Date.now() > endMs) return false
    await delay(POLL_MS)
  }
  return true
}

export async function kill(part: PlannedPart): Promise<void> {
  const pid = await runningOn(part.data)
  if (pid !== undefined) signalTo(pid, 'SIGKILL')
}

async function isReady(url: string): Promise<boolean> {
  try {
    const reply = await fetch(`${url}/ready`, { signal: deadline(5_000), redirect: 'manual' })
    await reply.body?.cancel()
    return reply.status === 200
  } catch {
    return false
  }
}

/** Waits for the end of an adopted process, which is no child of this one. */
async function watch(pid: number): Promise<string> {
  while (await isRunning(pid)) await delay(WATCH_MS)
  return 'it is gone'
}

function signalTo(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has ended in the meantime.
  }
}

async function openLog(path: string): Promise<{ file: Awaited<ReturnType<typeof open>>; from: number }> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const size = await sizeOf(path)
  if (size > MAX_LOG_BYTES) await rename(path, `${path}.1`)
  return { file: await open(path, 'a', 0o600), from: size > MAX_LOG_BYTES ? 0 : size }
}

async function sizeOf(path: string): Promise<number> {
  return await stat(path).then(
    (found) => found.size,
    () => 0,
  )
}

async function lastSaid(path: string, from: number): Promise<string | undefined> {
  const bytes = await readFile(path).catch(() => Buffer.alloc(0))
  return lastSentence(bytes.subarray(Math.max(from, bytes.length - SAID_BYTES)).toString('utf8'))
}
