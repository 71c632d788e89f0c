/**
 * Durable publishes per second at a primary alone, compared with Verdaccio and with nginx's WebDAV, neither of which syncs, and the
 * processor time that a publish costs.
 *
 * The aims are missed because the primary's main thread is busy all the time, for about 2 ms for each publish of npm and 0.9 ms for each
 * PUT. In its profile, no single step stands out. Garbage collection takes a tenth to a seventh, and queries to Postgres a tenth.
 *
 * - Each batch needs a query for the existing rows, a sync of the pack, and a commit. Eight clients fill a batch with two to four publishes.
 * - Cairn unpacks and checks each tarball, and hashes each file twice with SHA-256, for its name and for its tree. For a PUT of 50 kB, those
 *   two hashes take a tenth of the time, or a fifth without SHA instructions, and copying the bytes a seventh. nginx only writes a file.
 * - A publish of npm writes four or five rows of `record`, ten of dependencies, and one each of the log, the audit trail and the inventory,
 *   most with several indexes. Followers in the worker read the log and the version from Postgres again.
 * - Node.js compiles this long path during the first few thousand publishes, so `--quick` gives lower ratios than a full run.
 *
 * Followers gather changes for up to ten seconds, so a part of their work falls into the rival's turn. The row of processor time waits for
 * all of it. It has no limit, since it depends on the processor.
 *
 *     PUBLISH_BEFORE=DIR   also measures the program of that checkout, and adds rows that compare the two. That takes ten minutes
 */
import { resolve } from 'node:path'
import type { Bench, Context, Measured, Row } from '../bench.js'
import type { SendReport } from '../load/put.js'
import { commit } from '../machine.js'
import { type Cairn, PROGRAM, programOf, startCairn } from '../rig/cairn.js'
import { load } from '../rig/load.js'
import { startNginx } from '../rig/nginx.js'
import { secondsByRole, untilPrimaryIdle } from '../rig/primary-time.js'
import { startVerdaccio } from '../rig/verdaccio.js'
import { median, pairs, percentile } from '../statistics.js'

export const publishes: Bench = {
  name: 'publish',
  title: "durable publishes/s, beside Verdaccio and nginx's WebDAV",
  run,
}

const CLIENTS = 8
const TARBALL_BYTES = 20_000
const FILE_BYTES = 50_000
/** Numbers of bodies created in advance; a run that uses them up ends early. */
const PACKAGES = 4000
const FILES = 20_000
const VERSIONS_PER_PACKAGE = 4
/** The publishes in each round whose processor time is measured. */
const TIMED_PACKAGES = 2000

interface Destination {
  url: string
  /** The path of the repository, without a slash at its end. */
  path: string
  authorization?: string
}

/** Sends one round of requests to a registry, and returns what was acknowledged. */
type Send = (to: Destination, round: number) => Promise<SendReport>

interface PublishPart {
  measure(context: Context, cairn: Cairn): Promise<Row>
  /** The limit of its figure ÷ that of the earlier checkout. */
  gain?: Measured['must']
}

/** `CAIRN_BENCH_PARTS` selects parts. */
const PARTS: Record<string, PublishPart> = {
  npm: { measure: besideVerdaccio },
  put: { measure: besideNginx, gain: { be: 'at least', value: 2 } },
  processor: { measure: processorTime, gain: { be: 'at most', value: 0.667 } },
}

async function run(context: Context): Promise<Row[]> {
  const { CAIRN_BENCH_PARTS: names, PUBLISH_BEFORE: before } = process.env
  const chosen = Object.entries(PARTS).filter(([name]) => names?.split(',').includes(name) ?? true)
  const earlier = before ? await programOf(resolve(before)) : undefined
  const rows: Row[] = []
  for (const [name, part] of chosen) {
    context.say(name)
    const now = await measureAlone(context, part, PROGRAM)
    rows.push(now)
    if (earlier) rows.push(gainOf(part, now, await measureAlone(context, part, earlier)))
  }
  return before ? rows.map((row) => ({ ...row, section: `beside ${commit(before)}` })) : rows
}

/** Each measurement has a new primary, so that it inherits no background work. */
async function measureAlone(context: Context, { measure }: PublishPart, program: string): Promise<Row> {
  const cairn = await startCairn(context.rig, { nodes: 0, program })
  const row = await measure(context, cairn)
  await cairn.process.stop()
  return row
}

function gainOf({ gain }: PublishPart, now: Row, before: Row): Row {
  const what = `${now.what}, ÷ before`
  if ('skipped' in now || 'skipped' in before) return { what, skipped: 'one of the two was not measured' }
  const raw = Object.fromEntries(Object.entries(before.raw).map(([name, figures]) => [`${name} before`, figures]))
  return { what, value: now.value / before.value, unit: 'x', ...(gain && { must: gain }), raw, notes: [] }
}

async function besideVerdaccio(context: Context, cairn: Cairn): Promise<Row> {
  const what = `durable publishes/s, ${CLIENTS} clients, 20 kB packages, a primary alone ÷ Verdaccio`
  const verdaccio = await startVerdaccio(context.rig, context.say)
  if ('missing' in verdaccio) return { what, skipped: verdaccio.missing }
  const send = packages({ count: PACKAGES, maxSeconds: secondsOf(context) })
  const measured = await compare(context, send, repositoryOf(cairn, 'npm-local'), { url: verdaccio.url, path: '' })
  await verdaccio.process.stop()
  return { what, must: { be: 'at least', value: 3 }, ...measured }
}

async function besideNginx(context: Context, cairn: Cairn): Promise<Row> {
  const what = `durable PUTs/s of 50 kB, ${CLIENTS} clients, a primary alone ÷ nginx's WebDAV`
  const nginx = await startNginx(context.rig)
  if (!nginx) return { what, skipped: 'nginx is not installed' }
  const shape = { clients: CLIENTS, maxSeconds: secondsOf(context), count: FILES, fileBytes: FILE_BYTES }
  const send: Send = ({ path, ...to }, round) => load('put', { ...shape, ...to, folder: `${path}/bench/${round}/` })
  const measured = await compare(context, send, repositoryOf(cairn, 'generic-local'), { url: nginx.url, path: '/dav' })
  return { what, must: { be: 'at least', value: 0.6 }, ...measured }
}

/** The first round is not counted, because Node.js compiles the code meanwhile. */
async function processorTime({ quick }: Context, cairn: Cairn): Promise<Row> {
  const send = packages({ count: quick ? TIMED_PACKAGES / 2 : TIMED_PACKAGES })
  const raw: Record<string, number[]> = {}
  const totals: number[] = []
  for (let round = 0; round <= (quick ? 1 : 2); round++) {
    const before = await secondsByRole(cairn)
    const { count } = await send(repositoryOf(cairn, 'npm-local'), round)
    const acknowledged = await secondsByRole(cairn)
    await untilPrimaryIdle(cairn)
    const idle = await secondsByRole(cairn)
    if (round === 0) continue
    const msEach = (seconds: number, role: string) => ((seconds - (before.get(role) ?? 0)) * 1000) / count
    const note = (name: string, ms: number) => {
      raw[name] = [...(raw[name] ?? []), ms]
    }
    for (const [role, seconds] of idle) note(`ms of ${role}`, msEach(seconds, role))
    for (const [role, seconds] of acknowledged) note(`ms of ${role} until the last reply`, msEach(seconds, role))
    totals.push([...idle].reduce((sum, [role, seconds]) => sum + msEach(seconds, role), 0))
  }
  return {
    what: 'processor time of all processes and Postgres for a publish of 20 kB',
    value: median(totals),
    unit: 'ms',
    raw: { ms: totals, ...raw },
    notes: ['It includes all later work: the followers of the log, the catalogue, and the search inside each package.'],
  }
}

function packages(amount: { count: number; maxSeconds?: number }): Send {
  const shape = { clients: CLIENTS, tarballBytes: TARBALL_BYTES, versionsPerPackage: VERSIONS_PER_PACKAGE, ...amount }
  return ({ path, ...to }, round) => load('publish', { ...shape, ...to, registry: path, prefix: `bench-${round}` })
}

function repositoryOf({ primary, rest }: Cairn, key: string): Destination {
  return { url: primary, path: `/repository/${key}`, authorization: rest.authorization }
}

function secondsOf({ quick }: Context): number {
  return quick ? 2 : 5
}

async function compare(
  { quick }: Context,
  send: Send,
  ours: Destination,
  theirs: Destination,
): Promise<Omit<Measured, 'what'>> {
  const latencies: number[] = []
  let round = 0
  const rateAt = (to: Destination) => async () => {
    const { count, seconds, ms } = await send(to, round++)
    if (to === ours) latencies.push(percentile(ms, 0.99))
    return count / seconds
  }
  const measured = await pairs(quick ? 2 : 5, rateAt(ours), rateAt(theirs))
  return {
    value: median(measured.ratios),
    unit: 'x',
    raw: {
      'Cairn requests/s': measured.ours,
      'rival requests/s': measured.theirs,
      ratio: measured.ratios,
      'Cairn p99 ms': latencies,
    },
    notes: ['The rival checks no credentials and does not sync. Cairn does both.'],
  }
}
