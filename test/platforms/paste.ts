/** Pastes lines of the manual into a shell that stops at the first failure. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { program, type RunOptions, succeeds } from '../clients/client.js'
import { until } from '../support/fleet.js'

const PATIENCE_MS = 600_000

export function paste(lines: string, options: RunOptions): Promise<string> {
  return succeeds(program('bash'), ['-eo', 'pipefail', '-c', lines], options)
}

/** For lines whose last command runs until it is interrupted. Interrupts it once it has printed `wanted`, and returns the match. */
export async function pasteUntil(wanted: RegExp, lines: string, { cwd, home, variables }: RunOptions): Promise<string> {
  const env = { PATH: process.env.PATH, HOME: home, ...variables }
  const shell = spawn('bash', ['-ec', lines], { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const closed = once(shell, 'close')
  let output = ''
  for (const stream of [shell.stdout, shell.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text))
  await until(async () => wanted.test(output) || shell.exitCode !== null, PATIENCE_MS).catch(() => undefined)
  if (shell.pid !== undefined && shell.exitCode === null) process.kill(-shell.pid, 'SIGKILL')
  await closed
  return wanted.exec(output)?.[0] ?? assert.fail(output)
}

/** Matches the password in the log of a new primary. */
export const FIRST_PASSWORD = /(?<=admin is )\S+(?=\s)/
