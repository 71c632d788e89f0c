/**
 * Durable publishes per second at the primary, compared with Verdaccio and with nginx's WebDAV, neither of which syncs.
 *
 * The aims are missed for lack of processor time, since everything shares the cores with the clients. The primary's main thread takes a little
 * less than half of what a publish costs. Postgres, the node and the primary's other threads take about equal parts of the rest. No single
 * step stands out:
 *
 * - Each batch needs a query for the existing rows, a sync of the pack, and a commit. Eight clients fill a batch with about four publishes,
 *   so 64 clients do better.
 * - Cairn unpacks, checks and hashes each tarball. Followers then record it for the audit trail, usage, who-uses and searches, and the node
 *   verifies, stores and catalogues it. nginx only writes a file.
 * - Node.js compiles this long path during the first few thousand publishes, so `--quick` gives lower ratios than a full run.
 *
 * Followers keep up, but gather changes for up to ten seconds, so a part of their work falls into the rival's turn. The search for packages
 * inside packages does not keep up with such a burst, and goes on after it.
 */
import type { Bench, Context, Row } from '../bench.js'
import type { SendReport } from '../load/put.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { load } from '../rig/load.js'
import { startNginx } from '../rig/nginx.js'
import { threadSeconds } from '../rig/proc.js'
import { startVerdaccio } from '../rig/verdaccio.js'
import { median, pairs, percentile } from '../statistics.js'

export const publishes: Bench = {
  name: 'publish',
  title: "durable publishes/s, beside Verdaccio and nginx's WebDAV",
  run,
}

const FEW = 8
const MANY = 64
const TARBALL_BYTES = 20_000
const FILE_BYTES = 50_000
/** Numbers of bodies created in advance; a run that uses them up ends early. */
const PACKAGES = 4000
const FILES = 20_000
const VERSIONS_PER_PACKAGE = 4

/** Sends requests to one registry, and returns what was acknowledged. */
type Send = (round: number) => Promise<SendReport>

async function run(context: Context): Promise<Row[]> {
  const cairn = await startCairn(context.rig, { nodes: 1 })
  const { authorization } = cairn.rest
  const maxSeconds = context.quick ? 2 : 5
  const rows: Row[] = []

  const verdaccio = await startVerdaccio(context.rig, context.say)
  for (const clients of [FEW, MANY]) {
    const what = `durable publishes/s, ${clients} clients, 20 kB packages ÷ Verdaccio`
    const shape = {
      clients,
      maxSeconds,
      count: PACKAGES,
      tarballBytes: TARBALL_BYTES,
      versionsPerPackage: VERSIONS_PER_PACKAGE,
    }
    const publish = (url: string, registry: string, more: { authorization?: string }): Send => {
      return (round) => load('publish', { ...shape, ...more, url, registry, prefix: `bench-${clients}-${round}` })
    }
    if ('missing' in verdaccio) rows.push({ what, skipped: verdaccio.missing })
    else {
      const ours = publish(cairn.primary, '/repository/npm-local', { authorization })
      const theirs = publish(verdaccio.url, '', {})
      const { row, mainThreadMs } = await compare(context, cairn, { what, must: 3, ours, theirs })
      rows.push(row, mainThreadRow(clients, mainThreadMs))
    }
  }

  const nginx = await startNginx(context.rig)
  const what = "durable PUTs/s of 50 kB, 8 clients ÷ nginx's WebDAV"
  const put = (url: string, folder: string, more: { authorization?: string }): Send => {
    return (round) =>
      load('put', {
        ...more,
        clients: FEW,
        maxSeconds,
        count: FILES,
        fileBytes: FILE_BYTES,
        url,
        folder: `${folder}/${round}/`,
      })
  }
  if (!nginx) rows.push({ what, skipped: 'nginx is not installed' })
  else {
    const ours = put(cairn.primary, '/repository/generic-local/bench', { authorization })
    const { row } = await compare(context, cairn, { what, must: 0.4, ours, theirs: put(nginx.url, '/dav', {}) })
    rows.push(row)
  }
  return rows
}

function mainThreadRow(clients: number, ms: number[]): Row {
  return {
    what: `processor time of the primary's main thread per publish, ${clients} clients`,
    value: median(ms),
    unit: 'ms',
    must: { be: 'at most', value: 1 },
    raw: { ms },
    notes: ['It includes signing the log, the audit trail and the catalogue, as far as they run during the publishes.'],
  }
}

async function compare(
  { quick }: Context,
  cairn: Cairn,
  { what, must, ours, theirs }: { what: string; must: number; ours: Send; theirs: Send },
): Promise<{ row: Row; mainThreadMs: number[] }> {
  const pid = await cairn.primaryPid()
  const latencies: number[] = []
  const mainThreadMs: number[] = []
  let round = 0
  const measured = await pairs(
    quick ? 2 : 5,
    async () => {
      const before = await threadSeconds(pid)
      const { count, seconds, ms } = await ours(round++)
      mainThreadMs.push((((await threadSeconds(pid)) - before) * 1000) / count)
      latencies.push(percentile(ms, 0.99))
      return count / seconds
    },
    async () => {
      const { count, seconds } = await theirs(round++)
      return count / seconds
    },
  )
  const row: Row = {
    what,
    value: median(measured.ratios),
    unit: 'x',
    must: { be: 'at least', value: must },
    raw: {
      'Cairn requests/s': measured.ours,
      'rival requests/s': measured.theirs,
      ratio: measured.ratios,
      'Cairn p99 ms': latencies,
      "processor ms of the primary's main thread for each": mainThreadMs,
    },
    notes: ['The rivals check no credentials and do not sync. Cairn does both, and replicates to one node meanwhile.'],
  }
  return { row, mainThreadMs }
}
