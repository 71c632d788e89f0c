/** Runs test files in processes, several at a time. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { warningsOf } from './leaks.js'
import { planOf } from './plan.js'
import type { FileReport } from './reporter.js'

/** Tells only a hang, on the slowest machine too. */
const TIMEOUT_MS = 2_700_000
/** A whole fleet runs in each process. With four times the usual room for new objects, it collects garbage less often. */
const YOUNG_HEAP = '--max-semi-space-size=64'
const MOST_OUTPUT = 20_000

export interface TestRun {
  env: NodeJS.ProcessEnv
  stop: AbortSignal
  /** Gets the reports of each process when it has ended. */
  onEnd(reports: FileReport[]): void
}

/** Files by their path below `dist/test`. */
export async function runFiles(files: string[], { env, stop, onEnd }: TestRun): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-reports-'))
  const { groups, atOnce } = planOf(files)
  const waiting = groups.map((members, at) => ({ members, path: join(folder, String(at)) }))
  const runNext = async (): Promise<void> => {
    const next = stop.aborted ? undefined : waiting.shift()
    if (!next) return
    onEnd(await runProcess(next.path, next.members))
    await runNext()
  }
  const runProcess = async (path: string, members: string[]): Promise<FileReport[]> => {
    const reporter = [`--test-reporter=${urlOf('reporter')}`, `--test-reporter-destination=${path}`]
    const child = spawn(process.execPath, [YOUNG_HEAP, ...reporter, fileURLToPath(urlOf('together')), ...members], {
      cwd: packageRoot(),
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: TIMEOUT_MS,
      // Linux shares the processors among sessions. In one session, all tests together would get as much as a single client.
      detached: true,
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        output = (output + text).slice(-MOST_OUTPUT)
      })
    const end = (): boolean => child.pid !== undefined && process.kill(-child.pid)
    stop.addEventListener('abort', end)
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
    stop.removeEventListener('abort', end)
    const reports = await reportsIn(path)
    if (stop.aborted) return reports
    const unfinished = members.find((file) => !reports.some((report) => report.file === file))
    if (unfinished !== undefined || (code !== 0 && reports.every(({ failures }) => failures.length === 0)))
      reports.push(withoutReport(unfinished ?? members.join(' '), `The process ended with ${signal ?? code}.`))
    // Only a failure makes it worth reading what the product and its clients wrote.
    if (reports.some(({ failures }) => failures.length > 0))
      process.stdout.write(`A test failed in the process of ${members.join(' ')}\n${output}${warningsOf(child.pid)}`)
    return reports
  }
  await Promise.all(Array.from({ length: atOnce }, runNext))
  await rm(folder, { recursive: true, force: true })
}

function urlOf(module: string): string {
  return new URL(`./${module}.js`, import.meta.url).href
}

/** A process that ended early may have written none, or only some. */
async function reportsIn(path: string): Promise<FileReport[]> {
  const text = await readFile(path, 'utf8').catch(() => '')
  return text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as FileReport)
}

function withoutReport(file: string, error: string): FileReport {
  const failures = [{ title: '', error, isCancelled: true }]
  return { file, tests: 0, skipped: [], failures, notes: [], processorSeconds: 0 }
}
