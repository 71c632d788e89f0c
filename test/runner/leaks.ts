/** Reads what primaries and nodes logged during a run: looks for the secrets that the run used, and for the cause of a failure. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { isTokenText } from '../../protocol/registry/access/token.js'

const MOST_SHOWN = 20
const MOST_CHARACTERS = 400
const folder = join(packageRoot(), 'coverage', 'heard')

/** What tests need in their environment to keep logs and secrets. */
export function keepLogs(): NodeJS.ProcessEnv {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  return { CAIRN_TEST_HEARD: folder }
}

/** Says what it found. True when no secret is in a log; without logs nothing is known. */
export function isWithoutLeaks(): boolean {
  const secrets = new Set(
    read('.secrets').flatMap((text) =>
      text
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line) as string),
    ),
  )
  // Secrets of people; tokens are known by their form, whoever made them.
  const spoken = [...secrets].filter((secret) => !isTokenText(secret))
  const logs = read('.log')
  const leaks = logs.flatMap((log) => [...leaksIn(log, spoken)])
  const mebibytes = logs.reduce((sum, log) => sum + log.length, 0) / 1024 ** 2
  process.stdout.write(
    `${secrets.size} secrets were used; ${leaks.length} lines of ${mebibytes.toFixed(1)} MiB of logs hold one\n`,
  )
  for (const line of leaks.slice(0, MOST_SHOWN)) process.stdout.write(`  ${line.slice(0, MOST_CHARACTERS)}\n`)
  return leaks.length === 0 && logs.length > 0
}

/** The last warnings and errors that were logged in a process of tests. */
export function warningsOf(pid: number | undefined): string {
  const path = join(folder, `${pid}.log`)
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []
  const warnings = lines.filter((line) => /^\{"level":[456]0,/.test(line)).slice(-MOST_SHOWN)
  return warnings.map((line) => `${line.slice(0, MOST_CHARACTERS)}\n`).join('')
}

function read(ending: string): string[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith(ending))
    .map((name) => readFileSync(join(folder, name), 'utf8'))
}

/** With what leaked left out. */
function* leaksIn(log: string, spoken: string[]): Generator<string> {
  const found = [
    ...spoken.filter((secret) => log.includes(secret)),
    ...(log.match(/cairn_[A-Za-z0-9]{49}/g) ?? []).filter(isTokenText),
    ...(log.match(/-----BEGIN [A-Z ]*PRIVATE KEY-----|eyJ[\w-]{20,}\.[\w-]{20,}\.[\w-]{20,}/g) ?? []),
  ]
  for (const secret of new Set(found))
    for (const line of log.split('\n')) if (line.includes(secret)) yield line.replaceAll(secret, '***')
}
