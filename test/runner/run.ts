/**
 * `npm test`, after the build: runs the quick tests, the long ones (`--rest`), all of them (`--all`), or the files whose path has one of the
 * words. `--changed [REVISION]` chooses those of them that a change can break. A run of all quick or all long tests also checks types, counts
 * covered lines, and looks for the tests' secrets in the logs. A run with the long tests reports the coverage. Ends with 1 when anything of
 * that fails.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { packageRoot } from '../../deploy/root.js'
import { endingSignals } from '../../deploy/signals.js'
import { startSharedPostgres } from '../support/shared-postgres.js'
import { changesSince, testsOf } from './changed.js'
import { coverageReport, prepareCoverage } from './coverage.js'
import { isWithoutLeaks, keepLogs } from './leaks.js'
import { isLong } from './long.js'
import { runFiles } from './processes.js'
import { processorSeconds } from './processor-time.js'
import type { FileReport } from './reporter.js'

const MOST_LISTED = 10
/** These tests need a Docker engine or a cluster, and run only when their folder is named: see .ci/platforms. */
const PLATFORMS = 'platforms/'
const COMPILER = 'node_modules/typescript/bin/tsc'
/** Every Node process of a whole run loads these modules first. */
const PRELOADS = ['./late-optimizing.js', './coverage-preload.js']
const root = packageRoot()
const print = (text: string): void => void process.stdout.write(`${text}\n`)

const { values, positionals } = readArguments()
const isRest = values.rest
// npm passes on its own option in the environment. The npms that tests run must not hear of it.
const isAll = values.all ?? process.env.npm_config_all === 'true'
delete process.env.npm_config_all
/** No words and no change choose among the files. */
const isWhole = positionals.length === 0 && !values.changed

const known = readdirSync(join(root, 'dist', 'test'), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.test.js'))
  .sort()
const files = values.changed ? affected(positionals[0]) : known.filter(isWhole ? isOfSize : hasWord)

const stop = new AbortController()
void endingSignals().first.then(() => stop.abort())
process.exit((await run()) ? 0 : 1)

function readArguments() {
  const options = {
    all: { type: 'boolean' },
    rest: { type: 'boolean', default: false },
    changed: { type: 'boolean' },
  } as const
  try {
    return parseArgs({ allowPositionals: true, options })
  } catch (error) {
    print(`${(error as Error).message}\nnpm test [WORD…] | npm test -- --all | --rest | --changed [REVISION] [--all]`)
    process.exit(2)
  }
}

function isOfSize(file: string): boolean {
  return !file.startsWith(PLATFORMS) && (isAll || isLong(file) === isRest)
}

function hasWord(file: string): boolean {
  return positionals.some((word) => file.includes(word) && (!file.startsWith(PLATFORMS) || word.includes('platforms')))
}

/** Long tests only run with `--all`, or when they have changed themselves. Says what it leaves out. */
function affected(revision: string | undefined): string[] {
  const change = changesSince(revision)
  if (!change) {
    print(`Git knows no commit ${revision ?? 'here'}.`)
    process.exit(2)
  }
  const { files: changed, since } = change
  const tests = testsOf(changed)
  const sourceOf = (file: string) => `test/${file.replace(/js$/, 'ts')}`
  const reached = known.filter((file) => !file.startsWith(PLATFORMS) && (tests?.has(sourceOf(file)) ?? true))
  const chosen = reached.filter((file) => isOfSize(file) || changed.includes(sourceOf(file)))
  const why = tests ? 'import one of them' : 'may read one of them that is no module'
  print(
    `Files changed since ${since}: ${changed.length}. Test files that ${why}: ${reached.length} of ${known.length}.`,
  )
  if (chosen.length < reached.length)
    print(`Of these, ${reached.length - chosen.length} take long and are left out; --all includes them.`)
  return chosen
}

async function run(): Promise<boolean> {
  if (files.length === 0) {
    print(values.changed ? 'No test is left to run.' : 'No test file has such a name.')
    return values.changed ?? false
  }
  // The build does not look at types.
  if ((isWhole || values.changed) && !isRest && !(await succeeds([COMPILER, '--noEmit', '-p', root]))) return false
  const isPassed = summarize(await runTests()) && !stop.signal.aborted
  if (!isWhole || stop.signal.aborted) return isPassed
  // The quick tests only count, and leave the report to a run of the long ones.
  const isCovered = !(isAll || isRest) || (await succeeds(coverageReport()))
  return isWithoutLeaks() && isCovered && isPassed
}

async function runTests(): Promise<FileReport[]> {
  const postgres = await startSharedPostgres()
  const isContinued = isRest
  if (isWhole) prepareCoverage({ isContinued })
  const env = {
    ...process.env,
    NODE_ENV: 'test',
    ...postgres.environment,
    ...(isWhole ? { ...keepLogs({ isContinued }), NODE_OPTIONS: withPreloads() } : {}),
  }
  const reports: FileReport[] = []
  const tenths = (): number => Math.floor((10 * reports.length) / files.length)
  const onEnd = (ended: FileReport[]): void => {
    const before = tenths()
    reports.push(...ended)
    const failed = reports.filter(({ failures }) => failures.length > 0)
    if (files.length > MOST_LISTED && tenths() > before)
      print(`${reports.length} of ${files.length} test files have run, ${failed.length} failed`)
  }
  await runFiles(files, { env, stop: stop.signal, onEnd })
  await postgres.close()
  return reports
}

function withPreloads(): string {
  const imports = PRELOADS.map((name) => `--import=${new URL(name, import.meta.url).href}`)
  return [process.env.NODE_OPTIONS ?? '', ...imports].join(' ').trim()
}

/** Prints what a reader has to act on: failures whole, skipped tests by their reasons, and the files that cost most. */
function summarize(reports: FileReport[]): boolean {
  const failed = reports.filter(({ failures }) => failures.length > 0)
  for (const { file, failures } of failed) {
    const name = file.replace(/\.js$/, '')
    for (const { title, error } of failures)
      print(`\n✖ ${[`test/${name}.ts`, title].filter(Boolean).join(' › ')}\n${error.replaceAll(/^/gm, '  ')}`)
    print(`  Again: npm test ${name}`)
  }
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

/** Runs one of Node's programs to its end. */
async function succeeds(args: string[]): Promise<boolean> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit' })
  const end = (): boolean => child.kill()
  stop.signal.addEventListener('abort', end)
  const [code] = (await once(child, 'exit')) as [number | null]
  stop.signal.removeEventListener('abort', end)
  return code === 0
}
