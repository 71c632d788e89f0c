/**
 * Times every list, search and page (list-requests.ts) as the administrator, as an ordinary user and without a log-in, at the primary and
 * at the node. Each request is sent once, a slow one twice, and the slowest ones twenty times. The 95th percentile of twenty is the second
 * highest time, so a slow first answer does not count in it; the notes name the slowest first answer.
 *
 * These requests still grow with the registry, and some miss the aim at a million versions:
 * - A search for a `path` that begins with `*`, and one for a `subject` in the audit trail, compare every row until a page is full. An
 *   index of trigrams would need an extension of Postgres, and more space for each version. Both can answer in parts, with their progress.
 *   The bench asks for that, and shows the whole searches in rows of their own.
 * - `who-uses` for a package with many thousands of versions reads the rows of all its files, and for an image those of all its tags.
 * - The statistics of a virtual repository look up each downloaded path in all members, unless an auditor asks.
 * - The first look at a package with many thousands of versions reads them all, since no table has them in their order.
 * - A node that is cut off reads all its files for a search.
 * - The preview of a retention rule judges one package after another until its page is full, for up to five seconds. The console shows its
 *   progress meanwhile, so the bench times only the first answer.
 * - A search for a word that nearly all packages have, or for none, compares every line of the catalogue.
 * - `/api/v1/configuration` is the whole configuration in one document: 3.7 MB with the million's users, grants and repositories.
 * - The overview of protection and `who-uses` go through all repositories several times, and send their list to Postgres.
 *
 * The report about copies (`/api/v1/mesh`) looks at a sample of some thousand blobs, and takes about as long as the aim allows at any size.
 */
import { consoleSession } from '../../test/support/console-session.js'
import type { Measured, Row } from '../bench.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'
import { clientRequests, pageRequests, restRequests, WHOLE_SEARCHES } from './list-requests.js'
import { tokenText } from './people.js'
import { userName } from './plan.js'

const MOST_MS = 300
/** The number of the slowest requests that are repeated and named. */
const NAMED = 8
/** A request that takes longer than this at first is sent again, to tell a cold cache from a slow request. */
const SLOW_MS = 50
const DEADLINE_MS = 120_000
/** A page's links to itself with other parameters that are followed. */
const MOST_LINKS = 10

interface ListCaller {
  name: string
  headers: Record<string, string>
}

interface TimedRequest {
  url: string
  caller: ListCaller
  /** In the order of sending. */
  times: number[]
  /** The first answer was 503. */
  isUnavailable: boolean
}

export const lists: CompanyPart = {
  name: 'lists',
  async run(company, { quick, say }) {
    const { cairn, plan } = company
    const [node = ''] = cairn.edges
    await untilQuiet(company)
    const { withTokens, inBrowsers, anonymous } = await callersOf(company)
    const subjects: [what: string, url: string, paths: string[], callers: ListCaller[]][] = [
      ['REST at the primary', cairn.primary, await restRequests(cairn.primary, plan), withTokens],
      ['pages at the primary', cairn.primary, pageRequests(plan), inBrowsers],
      ["clients' lists at the primary", cairn.primary, clientRequests(plan), withTokens],
      ['REST at a node', node, await restRequests(node, plan), withTokens],
      ['pages at a node', node, pageRequests(plan), [anonymous]],
      ["clients' lists at a node", node, clientRequests(plan), withTokens],
    ]
    const rows: Row[] = []
    for (const [what, url, paths, callers] of subjects) {
      say(what)
      const timed: TimedRequest[] = []
      for (const caller of callers) timed.push(...(await sendEach(url, paths, caller)))
      rows.push(await slowestRow(what, timed, quick ? 3 : 20))
    }
    for (const path of WHOLE_SEARCHES) {
      const timed = await sendEach(cairn.primary, [path], withTokens[0] ?? anonymous)
      const { must: _, ...row } = await slowestRow(`${path} without parts`, timed, 3)
      rows.push(row)
    }
    return rows
  },
}

async function callersOf({ cairn: { primary, password, rest } }: Company) {
  const user = userName(0)
  await rest.send(
    'PUT',
    `/api/v1/users/${user}/password`,
    Buffer.from(JSON.stringify({ password })),
    'application/json',
  )
  const inBrowser = async (name: string) => ({
    name,
    headers: { cookie: (await consoleSession(primary, name, password)).cookie },
  })
  const anonymous: ListCaller = { name: 'anonymous', headers: {} }
  const ordinary: ListCaller = { name: user, headers: { authorization: `Bearer ${tokenText(0)}` } }
  const withTokens: ListCaller[] = [
    { name: 'admin', headers: { authorization: rest.authorization } },
    ordinary,
    anonymous,
  ]
  return { withTokens, inBrowsers: [await inBrowser('admin'), await inBrowser(user), anonymous], anonymous }
}

async function sendEach(site: string, paths: readonly string[], caller: ListCaller): Promise<TimedRequest[]> {
  const timed: TimedRequest[] = []
  const time = async (url: string) => {
    const { ms, body, status } = await send(url, caller)
    const times = ms > SLOW_MS ? [ms, (await send(url, caller)).ms] : [ms]
    timed.push({ url, caller, times, isUnavailable: status === 503 })
    return body
  }
  for (const path of paths) {
    const body = await time(site + path)
    for (const link of linksToItself(path, body)) await time(site + link)
  }
  return timed
}

/** One link for each tab, order or filter. Links that differ only in a version or a cursor count as one. */
function linksToItself(path: string, page: Buffer): string[] {
  if (path.startsWith('/api/') || path.includes('?')) return []
  const links = [...page.toString('utf8').matchAll(/href="([^"?#]{0,300})(\?[^"#]{1,500})/g)]
    .filter(([, target = '']) => target === '' || decodeURIComponent(target) === path)
    .map(([, , query = '']) => path + query.replaceAll('&amp;', '&'))
  const kinds = new Map(links.map((link) => [link.replace(/\b(version|after|from|to|entry)=[^&]*/g, '$1'), link]))
  return [...kinds.values()].slice(0, MOST_LINKS)
}

/**
 * A refusal is an answer too, and must come as quickly. A failure of the server is not. A new node answers 503 to requests for proofs until
 * it has fetched the older entries of the log, so that status is reported in the notes and does not end the run.
 */
async function send(url: string, { headers }: ListCaller): Promise<{ ms: number; body: Buffer; status: number }> {
  const startedAt = performance.now()
  const reply = await fetch(url, { headers, redirect: 'manual', signal: AbortSignal.timeout(DEADLINE_MS) })
  const body = Buffer.from(await reply.arrayBuffer())
  if ((reply.status >= 500 && reply.status !== 503) || reply.status === 429)
    throw new Error(`${url} answered ${reply.status}: ${body.toString('utf8', 0, 300)}`)
  return { ms: performance.now() - startedAt, body, status: reply.status }
}

async function slowestRow(what: string, timed: readonly TimedRequest[], repeats: number): Promise<Measured> {
  const firstOf = ({ times: [first = 0] }: TimedRequest) => first
  const slowest = timed.toSorted((a, b) => Math.min(...b.times) - Math.min(...a.times)).slice(0, NAMED)
  // After two late answers the aim is missed whatever follows, so the repeats end early.
  for (const { url, caller, times } of slowest)
    while (times.length < 3 || (times.length < repeats && secondHighest(times) <= MOST_MS))
      times.push((await send(url, caller)).ms)
  slowest.sort((a, b) => secondHighest(b.times) - secondHighest(a.times))
  const late = timed.filter((one) => firstOf(one) > MOST_MS).length
  const coldest = timed.reduce((worst, one) => (firstOf(one) > firstOf(worst) ? one : worst))
  return {
    what: `${what}, p95 of the slowest request`,
    value: secondHighest(slowest[0]?.times ?? []),
    unit: 'ms',
    must: { be: 'at most', value: MOST_MS },
    raw: Object.fromEntries(slowest.map((one) => [nameOf(one), one.times])),
    notes: [
      `Of ${timed.length} different requests, ${late} took more than ${MOST_MS} ms when they were first sent.`,
      `The slowest first answer took ${Math.round(firstOf(coldest))} ms: ${nameOf(coldest)}.`,
      ...timed
        .filter((one) => !slowest.includes(one) && Math.min(...one.times) > MOST_MS)
        .map((one) => `Also took ${Math.round(Math.min(...one.times))} ms or more each time: ${nameOf(one)}.`),
      ...timed.filter((one) => one.isUnavailable).map((one) => `Not measured, since it answered 503: ${nameOf(one)}.`),
    ],
  }
}

function secondHighest(times: readonly number[]): number {
  return times.toSorted((a, b) => b - a)[1] ?? Number.NaN
}

function nameOf({ url, caller }: TimedRequest): string {
  return `${url.replace(/^http:\/\/[^/]+/, '')} as ${caller.name}`
}
