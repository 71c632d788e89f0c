/**
 * `npm test`, after the build: runs the test files that its arguments choose (choice.ts; test/README.md explains them). Unless words or a
 * change chose the files, it also looks for the tests' secrets in the logs. `--all` reports the coverage, and so does the last of its parts.
 * Ends with 1 when anything of that fails.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { packageRoot } from '../../deploy/root.js'
import { endingSignals } from '../../deploy/signals.js'
import { startSharedPostgres } from '../support/shared-postgres.js'
import { byBudget, byChange, byPart, bySize, byWords, PARTS, type TestChoice } from './choice.js'
import { countPart, coverageReport, prepareCoverage } from './coverage.js'
import { isWithoutLeaks, keepLogs } from './leaks.js'
import { planOf } from './plan.js'
import { runFiles } from './processes.js'
import { processorSeconds } from './processor-time.js'
import type { FileReport } from './reporter.js'
import { limitSecondsOf, record, recordedTimes } from './times.js'

const USAGE = `npm test [WORD…] | npm test -- --all | --part 1…${PARTS} | --share SECONDS | --changed [REVISION] [--all]; each also with --record`
const MOST_LISTED = 10
const root = packageRoot()
const print = (text: string): void => void process.stdout.write(`${text}\n`)

const { values, positionals } = readArguments()
// npm passes on its own option in the environment. The npms that tests run must not hear of it.
const isAll = values.all ?? process.env.npm_config_all === 'true'
delete process.env.npm_config_all
const part = values.part === undefined ? undefined : wholeNumber(values.part, PARTS)
/** No words and no change choose among the files. */
const isWhole = positionals.length === 0 && !values.changed
const isCounted = isWhole && (isAll || part !== undefined)

const known = readdirSync(join(root, 'dist', 'test'), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.test.js'))
  .sort()
const { files, notes } = choose()
for (const note of notes) print(note)

const stop = new AbortController()
void endingSignals().first.then(() => stop.abort())
process.exit((await run()) ? 0 : 1)

function readArguments() {
  const options = {
    all: { type: 'boolean' },
    part: { type: 'string' },
    share: { type: 'string' },
    changed: { type: 'boolean' },
    record: { type: 'boolean' },
  } as const
  try {
    return parseArgs({ allowPositionals: true, options })
  } catch (error) {
    return refuse((error as Error).message)
  }
}

function wholeNumber(text: string, most: number): number {
  const number = /^\d+$/.test(text) ? Number(text) : 0
  return number >= 1 && number <= most ? number : refuse(`${text} is no whole number from 1 to ${most}.`)
}

function refuse(sentence: string): never {
  print(`${sentence}\n${USAGE}`)
  process.exit(2)
}

function choose(): TestChoice {
  const [revision] = positionals
  if (values.changed) return byChange(known, revision, isAll) ?? refuse(`Git knows no commit ${revision ?? 'here'}.`)
  if (!isWhole) return byWords(known, positionals)
  if (part !== undefined) return byPart(known, part)
  return values.share === undefined ? bySize(known, isAll) : byBudget(known, wholeNumber(values.share, 86_400))
}

async function run(): Promise<boolean> {
  if (files.length === 0) {
    print(values.changed ? 'No test is left to run.' : 'No test file has such a name.')
    return values.changed ?? false
  }
  const reports = await runTests()
  const isPassed = summarize(reports)
  if (stop.signal.aborted) {
    print(`The run was stopped after ${reports.length} of ${files.length} test files.`)
    return false
  }
  const passed = reports.filter(({ failures }) => failures.length === 0)
  if (values.record) record(Object.fromEntries(passed.map(({ file, seconds }) => [file, seconds])), known)
  if (!isWhole) return isPassed
  const isLast = isCounted && (part === undefined || countPart(part) === PARTS)
  const isCovered = !isLast || (await succeeds(coverageReport()))
  return isWithoutLeaks() && isCovered && isPassed
}

async function runTests(): Promise<FileReport[]> {
  const postgres = await startSharedPostgres()
  if (isCounted) prepareCoverage({ isContinued: part !== undefined })
  const env = {
    ...process.env,
    NODE_ENV: 'test',
    ...postgres.environment,
    ...(isWhole && keepLogs()),
    ...(isWhole && isCounted && { NODE_OPTIONS: withCoverage() }),
  }
  const reports: FileReport[] = []
  const tenths = (): number => Math.floor((10 * reports.length) / files.length)
  const onEnd = (ended: FileReport[]): void => {
    const before = tenths()
    reports.push(...ended)
    // A long run shows its failures as they happen, and again at its end.
    if (files.length > MOST_LISTED) for (const report of ended) if (report.failures.length > 0) printFailures(report)
    const failed = reports.filter(({ failures }) => failures.length > 0)
    if (files.length > MOST_LISTED && tenths() > before)
      print(`${reports.length} of ${files.length} test files have run, ${failed.length} failed`)
  }
  const times = recordedTimes()
  const limitSeconds = (file: string): number => limitSecondsOf(file, times)
  await runFiles(planOf(files), { env, stop: stop.signal, limitSeconds, onEnd, onFailure: print })
  await postgres.close()
  return reports
}

/** Every Node process of a run that counts its coverage loads this module first. */
function withCoverage(): string {
  return `${process.env.NODE_OPTIONS ?? ''} --import=${import.meta.resolve('./coverage-preload.js')}`.trim()
}

/** Prints what a reader has to act on: failures whole, skipped tests by their reasons, and the files that cost most. */
function summarize(reports: FileReport[]): boolean {
  const failed = reports.filter(({ failures }) => failures.length > 0)
  for (const report of failed) printFailures(report)
  for (const note of reports.flatMap(({ notes }) => notes)) print(note)
  const reasons = new Map<string, number>()
  for (const reason of reports.flatMap(({ skipped }) => skipped)) reasons.set(reason, (reasons.get(reason) ?? 0) + 1)
  for (const [reason, count] of reasons) print(`Skipped ${count}: ${reason}`)
  print('\nProcessor time of the most expensive files:')
  const expensive = reports.sort((one, other) => other.processorSeconds - one.processorSeconds).slice(0, MOST_LISTED)
  for (const { file, processorSeconds } of expensive) print(`${processorSeconds.toFixed(1).padStart(7)} s  ${file}`)
  const count = reports.reduce((sum, { tests }) => sum + tests, 0)
  const wrong = failed.reduce((sum, { failures }) => sum + failures.length, 0)
  const skipped = reports.reduce((sum, report) => sum + report.skipped.length, 0)
  print(`\n${processorSeconds().toFixed(0)} s of processor time for ${reports.length} files`)
  // The same last lines as those of Node's own runner, for programs that read them.
  const totals = { tests: count, pass: count - wrong - skipped, fail: wrong, skipped }
  for (const [name, number] of Object.entries(totals)) print(`ℹ ${name} ${number}`)
  return failed.length === 0
}

function printFailures({ file, failures }: FileReport): void {
  const name = file.replace(/\.js$/, '')
  for (const { title, error } of failures)
    print(`\n✖ ${[`test/${name}.ts`, title].filter(Boolean).join(' › ')}\n${error.replaceAll(/^/gm, '  ')}`)
  print(`  Again: npm test ${name}`)
}

/** Runs one of Node's programs to its end. */
async function succeeds(args: string[]): Promise<boolean> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit' })
  const end = (): boolean => child.kill()
  stop.signal.addEventListener('abort', end)
  const [code] = (await once(child, 'exit')) as [number | null]
  stop.signal.removeEventListener('abort', end)
  return code === 0
}
