/** Runs a short program to its end, with a deadline. Keeps only the end of its output, and never throws for an exit code. */
import { spawn } from 'node:child_process'

export interface Command {
  file: string
  args: string[]
  uid?: number
  gid?: number
}

export interface Finished {
  /** undefined: the program could not be started, or a signal ended it. */
  code: number | undefined
  /** The end of its output, both streams together. */
  output: string
}

const MAX_OUTPUT = 64 * 1024

export function run(command: Command, deadlineMs: number): Promise<Finished> {
  const { promise, resolve } = Promise.withResolvers<Finished>()
  let output = ''
  const keep = (text: string): void => {
    output = (output + text).slice(-MAX_OUTPUT)
  }
  // The working directory may be one that another user cannot enter.
  const child = spawn(command.file, command.args, {
    ...userOptions(command),
    cwd: '/',
    stdio: ['ignore', 'pipe', 'pipe'],
    env: neutralEnvironment(),
  })
  const timer = setTimeout(() => child.kill('SIGKILL'), deadlineMs)
  child.stdout.setEncoding('utf8').on('data', keep)
  child.stderr.setEncoding('utf8').on('data', keep)
  child.on('error', (error) => {
    clearTimeout(timer)
    resolve({ code: undefined, output: output + error.message })
  })
  child.on('close', (code) => {
    clearTimeout(timer)
    resolve({ code: code ?? undefined, output })
  })
  return promise
}

export function userOptions(command: Command): { uid?: number; gid?: number } {
  return {
    ...(command.uid === undefined ? {} : { uid: command.uid }),
    ...(command.gid === undefined ? {} : { gid: command.gid }),
  }
}

/**
 * English messages, since this program parses them, and none of the caller's PG… variables. The primary's settings for the C library's
 * allocator would make a server return its memory to the system after each statement, and fault it in again for the next.
 */
export function neutralEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => !/^(PG|LC_|LANG|CAIRN_|NODE_OPTIONS|MALLOC_MMAP_THRESHOLD_)/.test(name),
  )
  return { ...Object.fromEntries(kept), LC_ALL: 'C' }
}
