/**
 * What Node's test runner reports in a process of tests, reduced to one line of JSON for each test file. The files are the outermost suites.
 */
import { AssertionError } from 'node:assert'
import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, join, relative } from 'node:path'
import type { TestEvent } from 'node:test/reporters'
import { inspect } from 'node:util'
import { chargedTo, type SpentTime } from './processor-time.js'

/** Its times are without the time in which the program was loaded. */
export interface FileReport extends SpentTime {
  file: string
  tests: number
  /** Why tests were skipped, once for each. */
  skipped: string[]
  failures: TestFailure[]
  /** What tests say about themselves, such as the seed of a random one. */
  notes: string[]
}

interface TestFailure {
  title: string
  error: string
  /** The test did not run to its end because something around it failed. */
  isCancelled: boolean
}

/** Node takes only a default export. */
export default async function* reporter(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  /** Titles of the suites around the current test, the file first. */
  const titles: string[] = []
  let report: Omit<FileReport, 'file' | keyof SpentTime> = { tests: 0, skipped: [], failures: [], notes: [] }
  for await (const { type, data } of events) {
    if (type === 'test:start') titles.splice(data.nesting, titles.length, data.name)
    // Totals of the whole process are left out, since the runner counts tests itself.
    if (type === 'test:diagnostic' && data.nesting > 0) report.notes.push(`${titles.at(-1)}: ${data.message}`)
    if (type !== 'test:pass' && type !== 'test:fail') continue
    if (data.details.type !== 'suite') report.tests++
    if (type === 'test:pass' && data.skip !== undefined) report.skipped.push(String(data.skip))
    if (type === 'test:fail') {
      const { cause, failureType } = data.details.error as Error & { failureType?: string }
      const title = titles.slice(1, data.nesting + 1).join(' › ')
      // The error of the hook says why the tests below it were cancelled.
      if (failureType === 'hookFailed')
        report.failures = report.failures.filter((one) => !one.isCancelled || !one.title.startsWith(title))
      const error = textOf(cause)
      if (failureType !== 'subtestsFailed')
        report.failures.push({ title, error, isCancelled: failureType === 'cancelledByParent' })
    }
    if (data.nesting > 0) continue
    yield `${JSON.stringify({ file: data.name, ...report, ...chargedTo(data.name) } satisfies FileReport)}\n`
    report = { tests: 0, skipped: [], failures: [], notes: [] }
  }
}

/** Without the steps inside of Node. The message of an assertion says everything that its fields do. */
function textOf(cause: unknown): string {
  const text = cause instanceof AssertionError ? (cause.stack ?? cause.message) : inspect(cause)
  return inSources(typeof cause === 'string' ? cause : text.replaceAll(/\n +at .*\bnode:internal\/.*/g, ''))
}

/** Replaces places in the build by those in the sources. */
function inSources(stack: string): string {
  return stack.replace(/file:\/\/(\/[^\s:]+\.js):(\d+):(\d+)/g, (place, path: string, line: string, column: string) => {
    if (!existsSync(`${path}.map`)) return place
    const map = new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8')))
    const found = map.findEntry(Number(line) - 1, Number(column) - 1)
    if (!('originalSource' in found)) return place
    const source = relative(process.cwd(), join(dirname(path), found.originalSource))
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`
  })
}
