/**
 * A process started by a bench: it runs in a process group of its own, its last output is kept, and it is ended together with everything
 * that it started.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { passOnPriority } from './proc.js'
import type { Rig } from './rig.js'

export interface RigProcess {
  readonly pid: number
  /** Resolves with the exit code or the name of the signal. */
  readonly ended: Promise<number | string>
  /** The last lines that the process printed. */
  lastWords(): string
  /** Terminates the process, and kills it if it does not end within `graceMs`. */
  stop(graceMs?: number): Promise<void>
}

const KEPT_BYTES = 4096
/** `cairn up` waits up to 110 s for its parts. If it is killed before, they keep running. */
const GRACE_MS = 120_000

export async function start(
  rig: Rig,
  command: string,
  args: readonly string[],
  options: { env?: NodeJS.ProcessEnv; cwd?: string } = {},
): Promise<RigProcess> {
  const child = spawn(command, args, {
    ...options,
    env: options.env ?? process.env,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const words = keepLast(child)
  const ended = new Promise<number | string>((resolve) =>
    child.once('close', (code, signal) => resolve(code ?? signal ?? 'unknown')),
  )
  const pid = await new Promise<number>((resolve, reject) => {
    child.once('error', reject)
    child.once('spawn', () => resolve(child.pid ?? 0))
  })
  const stop = async (graceMs = GRACE_MS) => {
    child.kill('SIGTERM')
    const timer = setTimeout(() => killGroup(pid), graceMs)
    await ended
    clearTimeout(timer)
    killGroup(pid)
  }
  rig.onClose(() => stop())
  await passOnPriority(pid)
  return { pid, ended, lastWords: words, stop }
}

function keepLast({ stdout, stderr }: ChildProcess): () => string {
  let kept = ''
  const keep = (chunk: Buffer) => {
    kept = (kept + chunk.toString('utf8')).slice(-KEPT_BYTES)
  }
  stdout?.on('data', keep)
  stderr?.on('data', keep)
  return () => kept.trim()
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // The process has ended already.
  }
}
