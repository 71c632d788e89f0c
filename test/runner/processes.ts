/** Runs test files in processes, several at a time. A file that hangs or ends its process fails alone: the files after it get a new one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { warningsOf } from './leaks.js'
import type { RunPlan } from './plan.js'
import type { FileReport } from './reporter.js'

/** A whole fleet runs in each process. With four times the usual room for new objects, it collects garbage less often. */
const YOUNG_HEAP = '--max-semi-space-size=64'
const MOST_OUTPUT = 20_000
const WATCH_MS = 1000

export interface TestRun {
  env: NodeJS.ProcessEnv
  stop: AbortSignal
  /** After this time, a file is taken to hang. */
  limitSeconds(file: string): number
  /** Gets the reports of each process when it has ended. */
  onEnd(reports: FileReport[]): void
  /** Gets what a process has written in which a test failed. */
  onFailure(output: string): void
}

export async function runFiles({ groups, atOnce }: RunPlan, run: TestRun): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-reports-'))
  const waiting = [...groups]
  let started = 0
  const runNext = async (): Promise<void> => {
    const members = run.stop.aborted ? undefined : waiting.shift()
    if (!members) return
    const reports = await runProcess(members, join(folder, String(started++)), run)
    const untried = members.filter((member) => !reports.some(({ file }) => file === member))
    if (untried.length > 0) waiting.unshift(untried)
    run.onEnd(reports)
    await runNext()
  }
  await Promise.all(Array.from({ length: atOnce }, runNext))
  await rm(folder, { recursive: true, force: true })
}

/** The process writes its reports to `path`. */
async function runProcess(members: string[], path: string, run: TestRun): Promise<FileReport[]> {
  const reporter = [`--test-reporter=${urlOf('reporter')}`, `--test-reporter-destination=${path}`]
  const child = spawn(process.execPath, [YOUNG_HEAP, ...reporter, fileURLToPath(urlOf('together')), ...members], {
    cwd: packageRoot(),
    env: run.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    // Linux shares the processors among sessions. In one session, all tests together would get as much as a single client.
    detached: true,
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-MOST_OUTPUT)
    })
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  const end = (signal: NodeJS.Signals): boolean =>
    isRunning() && child.pid !== undefined && process.kill(-child.pid, signal)
  const stop = (): boolean => end('SIGTERM')
  run.stop.addEventListener('abort', stop)
  const hang = await Promise.race([exited.then(() => undefined), findHang(members, path, run, isRunning)])
  if (hang !== undefined) end('SIGKILL')
  const [code, signal] = await exited
  run.stop.removeEventListener('abort', stop)
  const reports = await reportsIn(path)
  if (run.stop.aborted) return reports
  const unfinished = members[reports.length]
  const hasFailed = (): boolean => reports.some(({ failures }) => failures.length > 0)
  if (unfinished !== undefined || hang !== undefined || (code !== 0 && !hasFailed()))
    reports.push(withoutReport(unfinished ?? members.join(' '), hang ?? `The process ended with ${signal ?? code}.`))
  // Only a failure makes it worth reading what the product and its clients wrote.
  if (hasFailed())
    run.onFailure(`A test failed in the process of ${members.join(' ')}\n${output}${warningsOf(child.pid)}`)
  return reports
}

/** Follows a process from file to file, and says in a sentence when it has passed a limit. undefined: the process has ended. */
async function findHang(
  members: string[],
  path: string,
  run: TestRun,
  isRunning: () => boolean,
): Promise<string | undefined> {
  let [finished, sinceMs] = [0, performance.now()]
  while (isRunning()) {
    await setTimeout(WATCH_MS)
    const { length } = await reportsIn(path)
    if (length > finished) [finished, sinceMs] = [length, performance.now()]
    const file = members[finished]
    const limit = run.limitSeconds(file ?? '')
    if (performance.now() - sinceMs <= 1000 * limit) continue
    return file === undefined
      ? `The process still ran ${limit} s after its last test. One of these files has left something open.`
      : `The file hung, and was ended after ${limit} s.`
  }
  return undefined
}

function urlOf(module: string): string {
  return new URL(`./${module}.js`, import.meta.url).href
}

/** A process that ended early may have written none, or only some. */
async function reportsIn(path: string): Promise<FileReport[]> {
  const text = await readFile(path, 'utf8').catch(() => '')
  // What follows the last line break is empty, or still being written.
  return text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as FileReport)
}

function withoutReport(file: string, error: string): FileReport {
  const failures = [{ title: '', error, isCancelled: true }]
  return { file, tests: 0, skipped: [], failures, notes: [], seconds: 0, processorSeconds: 0 }
}
