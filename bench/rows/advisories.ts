/**
 * What advisories cost: matching versions after imports, the way of a new block to the nodes, and downloads at a node. Nine of ten generated
 * advisories are about malware with names of their own, as in npm's archive; one in a hundred is about a package that is held.
 */
import { join } from 'node:path'
import { affected, archiveOf, type OsvDocument, osv, rated } from '../../test/advisories/osv.js'
import { zip } from '../../test/support/zip-writer.js'
import type { Bench, Context, Row } from '../bench.js'
import { PackageMaker } from '../load/npm-package.js'
import { rate, SHARING } from '../rate.js'
import { type Cairn, startCairn, up } from '../rig/cairn.js'
import { fill } from '../rig/fill.js'
import { get, metric, publishDocument } from '../rig/rest.js'
import { until } from '../rig/until.js'
import { wrkMissing } from '../rig/wrk.js'
import { median, pairs } from '../statistics.js'

export const advisories: Bench = {
  name: 'advisories',
  title: 'matching versions against advisories, how soon nodes refuse malware, and what downloads pay',
  run,
}

const UPDATE = 1000
const maker = new PackageMaker(20_000)

async function run(context: Context): Promise<Row[]> {
  const { rig, quick, say } = context
  const [versions, count] = quick ? [10_000, 25_000] : [100_000, 250_000]
  const cairn = await startCairn(rig, { nodes: 2 })
  say(`recording ${versions} versions`)
  await cairn.process.stop()
  await fill(join(cairn.dir, 'primary'), 'npm-local', 0, versions)
  await up(rig, cairn)
  await cairn.settled(600_000)
  const generated = (from: number, length: number) =>
    Array.from({ length }, (_, i) => advisory(from + i, versions / 100))
  say(`importing ${count} advisories`)
  const first = await timedImport(cairn, largeArchiveOf(generated(0, count)))
  await listsArrive(cairn)
  const updates: Imported[] = []
  for (let i = 0; i < 3; i++) {
    updates.push(await timedImport(cairn, archiveOf(generated(count + i * UPDATE, UPDATE))))
    await listsArrive(cairn)
  }
  const [source] = JSON.parse(
    String((await get(`${cairn.primary}/api/v1/advisory-sources`, { authorization: cairn.rest.authorization })).body),
  ).items
  return [
    {
      what: `importing ${count} advisories and matching ${versions} versions, first time`,
      value: first.totalMs / 1000,
      unit: 's',
      must: { be: 'at most', value: 60 },
      raw: { 'ms of matching': [first.matchMs], 'affected versions': [first.affected] },
      notes: ['From the first byte of the upload to the reply, events included.'],
    },
    {
      what: `matching after an update of ${UPDATE} advisories`,
      value: median(updates.map(({ matchMs }) => matchMs)),
      unit: 'ms',
      must: { be: 'at most', value: 1000 },
      raw: {
        'ms with upload and import': updates.map(({ totalMs }) => totalMs),
        'affected versions': updates.map((one) => one.affected),
      },
      notes: [],
    },
    {
      what: 'size of the list, on disk and in memory',
      value: source.size_bytes / 2 ** 20,
      unit: 'MiB',
      raw: {},
      notes: [],
    },
    await refusal(cairn, context),
    await downloads(cairn, context),
  ]
}

/** A new advisory joins the large list, so that the nodes fetch all of it. */
async function refusal(cairn: Cairn, { quick }: Context): Promise<Row> {
  const times: number[] = []
  for (let i = 0; i < (quick ? 2 : 5); i++) {
    const urls = await cached(cairn, `doomed-${i}`)
    await timedImport(cairn, archiveOf([osv(`MAL-9999-${i}`, affected('npm', `doomed-${i}`, 'introduced:0'))]))
    const startMs = performance.now()
    const isRefused = async (url: string) => (await fetch(url, { method: 'HEAD' })).status === 403
    await Promise.all(urls.map((url) => until(() => isRefused(url), { what: 'the refusal', deadlineMs: 60_000 })))
    times.push(performance.now() - startMs)
  }
  return {
    what: 'from the import of a malware advisory to its refusal at both nodes, the slowest',
    value: Math.max(...times),
    unit: 'ms',
    must: { be: 'at most', value: 5000 },
    raw: { ms: times },
    notes: [],
  }
}

async function downloads(cairn: Cairn, context: Context): Promise<Row> {
  const what = 'cached downloads/s at a node with these advisories ÷ without'
  const skipped = await wrkMissing()
  if (skipped) return { what, skipped }
  const plain = await startCairn(context.rig, { nodes: 1 })
  const [[ours = ''], [theirs = '']] = [await cached(cairn, 'harmless'), await cached(plain, 'harmless')]
  for (const url of [ours, theirs]) await rate(url, context)
  const measured = await pairs(
    context.quick ? 2 : 10,
    () => rate(ours, context),
    () => rate(theirs, context),
  )
  return {
    what,
    value: median(measured.ratios),
    unit: 'x',
    must: { be: 'at least', value: 0.95 },
    raw: { 'requests/s with': measured.ours, 'requests/s without': measured.theirs, ratio: measured.ratios },
    notes: [SHARING],
  }
}

/** Publishes a package, and returns the URLs of its file at the nodes, which have it. */
async function cached(cairn: Cairn, name: string): Promise<string[]> {
  const path = `/repository/npm-local/${name}`
  await publishDocument(cairn.primary, path, cairn.rest.authorization, maker.publish(name, '1.0.0'))
  await cairn.settled()
  const urls = cairn.edges.map((edge) => `${edge}${path}/-/${name}-1.0.0.tgz`)
  for (const url of urls) await get(url)
  return urls
}

function advisory(number: number, packages: number): OsvDocument {
  const word = (Math.imul(number, 0x9e3779b1) >>> 0).toString(36)
  const more = { modified: new Date(1.7e12 + number * 77_777).toISOString(), details: `About ${word}. `.repeat(40) }
  const name = number % 100 === 0 ? `filled-${(number / 100) % packages}` : `made-up-${word}`
  if (number % 10 !== 0)
    return osv(`MAL-0000-${number}`, affected('npm', name, 'introduced:0'), {
      ...more,
      summary: `Malicious code in ${name} (npm)`,
    })
  const minor = Number.parseInt(word, 36) % 95
  const entry = affected('npm', name, `introduced:1.${minor}.0 fixed:1.${minor + 5}.0`)
  return osv(`TEST-${word}`, entry, { ...more, aliases: [`CVE-0000-${number}`], ...rated('HIGH') })
}

function largeArchiveOf(documents: readonly OsvDocument[]): Buffer {
  const entries = documents.map((document) => ({ name: `${document.id}.json`, content: JSON.stringify(document) }))
  // The count in the short end record says that the true one is in the 64-bit record.
  return zip(entries, { wide: true, patchEnd: (end) => end.fill(0xff, 8, 12) })
}

interface Imported {
  totalMs: number
  matchMs: number
  affected: number
}

async function timedImport({ primary, rest }: Cairn, archive: Buffer): Promise<Imported> {
  const request = { method: 'POST', headers: { authorization: rest.authorization }, body: archive }
  const startMs = performance.now()
  const reply = await fetch(`${primary}/api/v1/advisory-sources/npm/files`, request)
  const text = await reply.text()
  if (!reply.ok) throw new Error(`the import was answered with ${reply.status}: ${text}`)
  const { match_ms, affected: count } = JSON.parse(text) as { match_ms: number; affected: number }
  return { totalMs: performance.now() - startMs, matchMs: match_ms, affected: count }
}

async function listsArrive(cairn: Cairn): Promise<void> {
  await cairn.settled()
  for (const edge of cairn.edges)
    await until(async () => (await metric(edge, 'cairn_advisory_lists_behind')) === 0, {
      what: 'the list arriving',
      deadlineMs: 60_000,
    })
}
