/** The first screen of results.txt: the figures that a visitor asks for first, and how many of all figures miss their aims. */
import { type Row, verdict } from './bench.js'
import { columns, measured, type Reported, required } from './report.js'

/** The bench, the row's description or a part of it, and what the summary calls the row. */
type Headline = readonly [bench: string, what: RegExp, title: string]

const officeBuilds = (project: string, client: string): Headline[] =>
  ['built here before', 'built by another office', 'new to the company'].map((situation) => [
    'office',
    new RegExp(`^${client} \\(${project}\\), ${situation}: node .* ÷ direct`),
    `${client}, ${situation}`,
  ])

const HEADLINES: Record<string, readonly Headline[]> = {
  'Time of a build 200 ms from the primary ÷ without Cairn (lower is better)': [
    ...officeBuilds('server', 'npm'),
    ...officeBuilds('library', 'maven'),
    ...officeBuilds('web', 'pip'),
  ],
  'Lines and outages (lower is better)': [
    ['mesh-swarm', /s: bytes out of the primary/, 'copies that leave the primary for 8 nodes'],
    ['mesh-swarm', /seconds from its return/, 'from the end of an outage until all 8 have that file'],
    ['office', /a revocation arrives/, 'until a revoked token is refused behind a full line'],
  ],
  'Requests a second (higher is better)': [
    ['packument', /÷ Verdaccio, 2\.1 KiB/, 'a cached npm document ÷ Verdaccio'],
    ['packument', /÷ nginx, 2\.1 KiB/, 'a cached npm document ÷ nginx'],
    ['large-file', /1 client/, 'a cached file of 100 MiB ÷ nginx'],
    ['publish', /8 clients, .* ÷ Verdaccio/, 'durable publishes ÷ Verdaccio'],
    ['publish', /WebDAV/, "durable uploads ÷ nginx's uploads"],
  ],
}

export function summaryOf(results: readonly Reported[]): string {
  const groups = Object.entries(HEADLINES).map(([title, headlines]) => {
    const lines = headlines.map(([bench, what, name]) => {
      const row = results.find((result) => result.bench === bench)?.rows.find((one) => what.test(one.what))
      return row && !('skipped' in row)
        ? [`  ${measured(row)}`, required(row), verdict(row), name]
        : ['  –', '', 'not measured', name]
    })
    return `${title}\n${columns(lines)}`
  })
  return [...groups, totals(results)].join('\n\n')
}

function totals(results: readonly Reported[]): string {
  const rows: Row[] = results.flatMap((result) => result.rows)
  const [reached, missed, inconclusive, skipped] = ['reached', 'missed', 'inconclusive', 'skipped'].map(
    (wanted) => rows.filter((row) => verdict(row) === wanted).length,
  )
  const failed = results.flatMap((result) => (result.failed === undefined ? [] : [result.bench]))
  return [
    `Of all figures with an aim, ${reached} reach it, ${missed} miss it, and ${inconclusive} are inconclusive.`,
    ...(skipped ? [`${skipped} could not be measured.`] : []),
    ...(failed.length > 0 ? [`These benches failed: ${failed.join(', ')}.`] : []),
  ].join(' ')
}
