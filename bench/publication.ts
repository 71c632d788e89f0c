/**
 * The published results. results.txt begins with one run of the regular benches at one commit. That part is always written whole, so that
 * no figure in it is older than another, and no bad one can be left out. Its last part, and long-results.txt, have the benches that take
 * hours, each with its own commit.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type Row, verdict } from './bench.js'
import { columns, measured, type Reported, required } from './report.js'
import { summaryOf } from './summary.js'

/** The heading of the last part of results.txt. */
const LARGE_REGISTRY = 'A LARGE REGISTRY'

/** The text of results.txt. `circumstances`: the commit and the machine. `before`: the earlier text, whose last part stays. */
export function wholeRun(circumstances: string, results: readonly Reported[], before = ''): string {
  const head = `One run of the regular benches: ${circumstances}.\nREADME.md has the methods. The end of this file, and long-results.txt, have the benches that take hours.`
  const paragraphs = results.flatMap((result) =>
    result.failed === undefined
      ? [...sectionsOf(result)].map(([name, rows]) => `${name}\n${linesOf(rows)}`)
      : [`${result.bench}\n  failed: ${result.failed}`],
  )
  return `${[head, summaryOf(results), 'ALL FIGURES', ...paragraphs].join('\n\n')}\n${splitAtLastPart(before)?.last ?? ''}`
}

function splitAtLastPart(text: string): { first: string; last: string } | undefined {
  const at = text.indexOf(`\n${LARGE_REGISTRY}\n`)
  return at < 0 ? undefined : { first: text.slice(0, at), last: text.slice(at) }
}

/**
 * A file such as long-results.txt, with the results of this run in place of older ones. Each bench, or section of one, has a paragraph that
 * names the commit and the machine. A run that had to skip a row replaces no paragraph, since that row's figure would vanish. In
 * results.txt, only the last part changes.
 */
export function published(before: string, circumstances: string, results: readonly Reported[]): string {
  const { first = '', last = before } = splitAtLastPart(before) ?? {}
  const paragraphs = new Map(
    last
      .split('\n\n')
      .filter((text) => text.trim() !== '')
      .map((text) => [text.split(':')[0] ?? '', text.trimEnd()]),
  )
  for (const result of results.filter(({ failed }) => failed === undefined)) {
    const found = result.rows.filter((row) => !('skipped' in row))
    for (const [name, rows] of sectionsOf({ ...result, rows: found }))
      if (found.length === result.rows.length || !paragraphs.has(name))
        paragraphs.set(name, `${name}: ${circumstances}\n${linesOf(rows)}`)
  }
  return `${first}${[...paragraphs.values()].join('\n\n')}\n`
}

/** What a whole run has measured so far, so that an interrupted one goes on where it was. */
export class RunInProgress {
  readonly #file: string
  readonly #circumstances: string
  /** Only benches that measured all their rows. The others are tried again. */
  readonly finished: Reported[]

  private constructor(file: string, circumstances: string, finished: Reported[]) {
    this.#file = file
    this.#circumstances = circumstances
    this.finished = finished
  }

  /** Begins anew if the file is from another commit or machine. */
  static async open(file: string, circumstances: string): Promise<RunInProgress> {
    const text = await readFile(file, 'utf8').catch(() => '{}')
    const kept = JSON.parse(text) as { circumstances?: string; finished?: Reported[] }
    return new RunInProgress(file, circumstances, (kept.circumstances === circumstances && kept.finished) || [])
  }

  async note(result: Reported): Promise<void> {
    if (result.failed !== undefined || result.rows.some((row) => 'skipped' in row)) return
    this.finished.push(result)
    await mkdir(dirname(this.#file), { recursive: true })
    await writeFile(this.#file, JSON.stringify({ circumstances: this.#circumstances, finished: this.finished }))
  }
}

function sectionsOf({ bench, rows }: Reported): Map<string, Row[]> {
  const sections = new Map<string, Row[]>()
  for (const row of rows) {
    const name = row.section === undefined ? bench : `${bench} (${row.section})`
    sections.set(name, [...(sections.get(name) ?? []), row])
  }
  return sections
}

function linesOf(rows: readonly Row[]): string {
  const cells = (row: Row) =>
    'skipped' in row
      ? ['  –', '', 'skipped', `${row.what}: ${row.skipped}`]
      : [`  ${measured(row)}`, required(row), verdict(row), row.what]
  return columns(rows.map(cells))
}
