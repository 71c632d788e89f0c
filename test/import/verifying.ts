/** Runs `cairn import verify` in tests, and starts the real registries that it is compared with. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import type { LogCounts } from '../../deploy/transfer/access-log.js'
import type { VerifyCounts, VerifyLine } from '../../protocol/rest/shapes/import-verification.js'
import { type TestFleet, until } from '../support/fleet.js'
import type { TestImport } from '../support/importing.js'
import { cairn } from './command.js'

export interface Verified {
  code: number
  /** `KIND NAME: MESSAGE`, sorted. The kind may also be `gap` or `accepted`. */
  findings: string[]
  notes: string
  counts: VerifyCounts
  log: LogCounts
}

export async function verified(fleet: TestFleet, name: string, args: string[] = [], input = ''): Promise<Verified> {
  const { code, out, err } = await cairn(fleet, ['import', 'verify', name, '--json', ...args], { input })
  assert.equal(err, '')
  const lines = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const findings = lines.flatMap((line: VerifyLine) => {
    if (!('accept' in line)) return []
    return `${line.accepted ? 'accepted' : line.type === 'gap' ? 'gap' : line.kind} ${line.accept ?? '-'}: ${line.message}`
  })
  const notes = JSON.stringify(lines.filter(({ type }) => type === 'note'))
  return { code, findings: findings.sort(), notes, ...lines.at(-1) }
}

/** Each pattern must match a finding, and each finding a pattern. */
export function assertFindings({ code, findings }: Verified, exitCode: number, patterns: RegExp[] = []): void {
  const unexpected = findings.filter((finding) => !patterns.some((pattern) => pattern.test(finding)))
  const missed = patterns.filter((pattern) => !findings.some((finding) => pattern.test(finding)))
  assert.deepEqual({ unexpected, missed, code }, { unexpected: [], missed: [], code: exitCode })
}

export async function accept(job: TestImport, names: string[]): Promise<void> {
  const { plan } = await job.ended()
  await job.apply({ plan: (plan ?? '').replace(/^accept:.*/m, `accept: ${JSON.stringify(names)}`) })
}

/** The server's output goes to the file `log`. Returns the function that ends it. */
export async function startServer(
  [command = '', ...args]: string[],
  url: string,
  log: string,
): Promise<() => Promise<unknown>> {
  const file = await open(log, 'a')
  const env = { PATH: process.env.PATH, OTEL_TRACES_EXPORTER: 'none' }
  const child = spawn(command, args, { stdio: ['ignore', file.fd, file.fd], env })
  const ended = once(child, 'close')
  await file.close()
  await until(() => fetch(url).then(Boolean, () => false))
  return async () => child.kill('SIGKILL') && ended
}
