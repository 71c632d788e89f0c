/**
 * Whether a request takes longer because the registry is larger. The company runs beside one with a tenth of its size, and both get the
 * same kinds of requests in turn. No package or file is asked for twice, so no cache of replies hides what the records cost.
 *
 * A search for packages reads only the lines that an index in memory names. Its time still grows, for two reasons. Six searches in ten are
 * for a package that the user may not see, and so look for names with slips; the company's names differ only in their numbers, so ten times
 * as many of them are compared. The replies are also twice as long. The first search of a user after a change of the configuration asks the
 * gate about every repository; the warm-up takes that one. A search for files does so each time, and looks at each repository in Postgres.
 */
import { dirname, join } from 'node:path'
import type { Context, Row } from '../bench.js'
import { NPM_HEADERS } from '../load/npm-headers.js'
import { pairCount } from '../rate.js'
import { load } from '../rig/load.js'
import { shuffled } from '../simulation/random.js'
import { median, pairs } from '../statistics.js'
import { type Company, type CompanyPart, openCompany, restartCold, untilQuiet } from './company.js'
import { documentPathOf, filePathOf } from './formats/makers.js'
import { tokenText } from './people.js'
import { type CompanyPlan, type PlannedPackage, sizesAt } from './plan.js'

/** Makes one measurement of a company, and returns the milliseconds for each request. */
type Measurement = () => Promise<number>

interface ReadSubject {
  what: string
  /** Default: the administrator asks. */
  isByUser?: true
  /** Default: `MOST_RATIO`. */
  mostRatio?: number
  /** More than the measurements need, and in no particular order. */
  paths(plan: CompanyPlan, packages: readonly PlannedPackage[]): string[]
}

const MOST_RATIO = 1.5
const CLIENTS = 8
const MOST_REQUESTS = 500
const SEARCHES = 600
/** A document grows with its versions, and the few large packages of one company are not those of the other. */
const MOST_VERSIONS = 30

const READS: readonly ReadSubject[] = [
  {
    what: 'a document',
    paths: ({ virtual }, packages) =>
      packages.filter(({ repository }) => !virtual.members.includes(repository)).map(documentPathOf),
  },
  {
    what: 'a document through the virtual repository',
    isByUser: true,
    paths: ({ virtual }, packages) =>
      packages
        .filter(({ repository }) => virtual.members.includes(repository))
        .map((one) => documentPathOf({ ...one, repository: { ...one.repository, key: virtual.key } })),
  },
  {
    what: 'a small file',
    paths: (_, packages) =>
      packages.filter(({ repository }) => repository.format !== 'oci').map((one) => filePathOf(one, one.versions - 1)),
  },
  {
    what: 'a search for a package by its name',
    mostRatio: 2,
    isByUser: true,
    paths: (_, packages) =>
      packages.slice(0, SEARCHES).map(({ name }) => `/api/v1/search/packages?${new URLSearchParams({ q: name })}`),
  },
  {
    what: 'a search for a file that finds nothing',
    isByUser: true,
    paths: () => Array.from({ length: SEARCHES }, (_, i) => `/api/v1/search/artifacts?name=no-such-file-${i}`),
  },
]

export const growth: CompanyPart = {
  name: 'growth',
  async run(large, context) {
    const share = large.plan.sizes.versions / sizesAt(1).versions / 10
    const small = await openCompany(context, join(dirname(large.cairn.dir), 'tenth'), sizesAt(share))
    try {
      for (const company of [large, small]) await restartCold(company, { CAIRN_SCRUB_RATE: '0' })
      for (const company of [large, small]) await untilQuiet(company)
      const row = (what: string, of: (company: Company) => Measurement, mostRatio = MOST_RATIO) =>
        compare(`${what} ÷ with a tenth of the versions`, [of(large), of(small)], mostRatio, context)
      const rows: Row[] = []
      for (const subject of READS) {
        const available = subject.paths(small.plan, ordinaryPackages(small.plan)).length
        const count = Math.min(MOST_REQUESTS, Math.floor(available / (pairCount(context) + 1)))
        for (const where of ['the primary', 'a node'] as const)
          rows.push(
            await row(
              `${subject.what} at ${where}`,
              (company) => reading(company, where, subject, count),
              subject.mostRatio,
            ),
          )
      }
      return [...rows, await row('a publish', publishing)]
    } finally {
      await small.cairn.process.stop()
    }
  },
}

function ordinaryPackages({ packages }: CompanyPlan): PlannedPackage[] {
  return shuffled(packages.filter(({ versions }) => versions <= MOST_VERSIONS))
}

function reading({ cairn, plan }: Company, where: 'the primary' | 'a node', subject: ReadSubject, count: number) {
  const url = where === 'the primary' ? cairn.primary : (cairn.edges[0] ?? '')
  const authorization = subject.isByUser ? `Bearer ${tokenText(0)}` : cairn.rest.authorization
  const headers = { ...NPM_HEADERS, accept: '*/*', authorization }
  const unread = subject.paths(plan, ordinaryPackages(plan))
  return async (): Promise<number> =>
    1000 / (await load('download', { url, headers, clients: CLIENTS, paths: unread.splice(0, count) })).perSecond
}

function publishing({ cairn, plan }: Company): Measurement {
  const { primary: url, rest } = cairn
  const registry = `/repository/${plan.largestPackage.repository.key}`
  const options = { url, authorization: rest.authorization, clients: CLIENTS, count: MOST_REQUESTS, registry }
  return async () => {
    const packages = { prefix: `growth-${Date.now()}`, tarballBytes: 1000, versionsPerPackage: 5 }
    const { count, seconds } = await load('publish', { ...options, ...packages })
    await cairn.settled()
    return (seconds * 1000) / count
  }
}

async function compare(
  what: string,
  [large, small]: [Measurement, Measurement],
  mostRatio: number,
  context: Context,
): Promise<Row> {
  for (const warmUp of [large, small]) await warmUp()
  const { ours, theirs, ratios } = await pairs(pairCount(context), large, small)
  context.say(`${what}: ${median(ratios).toFixed(2)}`)
  return {
    what,
    value: median(ratios),
    unit: 'x',
    must: { be: 'at most', value: mostRatio },
    raw: { 'ms for each request': ours, 'ms with a tenth': theirs, ratio: ratios },
    notes: [`${CLIENTS} clients. The time is that of the whole run, divided by its requests.`],
  }
}
