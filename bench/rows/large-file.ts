/**
 * The speed at which a node sends a large file from its cache, compared with nginx. nginx has the kernel send the file (sendfile), whereas a
 * node reads it into memory and writes it again, since neither of its HTTP engines offers that call.
 */
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Bench, Context, Row } from '../bench.js'
import { NGINX_MISSING, pairCount } from '../rate.js'
import { startCairn } from '../rig/cairn.js'
import { load } from '../rig/load.js'
import { startNginx } from '../rig/nginx.js'
import { get } from '../rig/rest.js'
import { median, pairs } from '../statistics.js'

export const largeFile: Bench = {
  name: 'large-file',
  title: 'MB/s of a file of 100 MiB from the cache of a node, beside nginx with sendfile',
  run,
}

const WHAT = 'cached file of 100 MiB at a node ÷ nginx with sendfile'
const PATH = '/repository/generic-local/large.bin'

async function run(context: Context): Promise<Row[]> {
  const nginx = await startNginx(context.rig)
  if (!nginx) return [{ what: WHAT, skipped: NGINX_MISSING }]
  const cairn = await startCairn(context.rig, { nodes: 1 })
  const node = cairn.edges[0] ?? ''
  const bytes = randomBytes(100 * 1024 * 1024)
  await cairn.rest.put(PATH, bytes)
  await writeFile(join(nginx.root, 'large.bin'), bytes)
  await cairn.settled()
  await get(node + PATH)
  const rows: Row[] = []
  for (const clients of [1, 4]) {
    const speed = (url: string, path: string) => () => megabytesPerSecond({ url, path }, clients, context)
    const measured = await pairs(pairCount(context), speed(node, PATH), speed(nginx.url, '/large.bin'))
    rows.push({
      what: `${WHAT}, ${clients === 1 ? '1 client' : `${clients} clients`}`,
      value: median(measured.ratios),
      unit: 'x',
      must: { be: 'at least', value: 0.9 },
      raw: { 'node MB/s': measured.ours, 'nginx MB/s': measured.theirs, ratio: measured.ratios },
      notes: ['The clients throw the bytes away, and share the cores with the server.'],
    })
  }
  return rows
}

async function megabytesPerSecond(
  target: { url: string; path: string },
  clients: number,
  { quick }: Context,
): Promise<number> {
  const requests = quick ? 8 : 24
  const each = { clients: [{ count: clients }], requestsEach: requests / clients }
  const report = await load('drain', { targets: [target], ...each, maxMs: 60_000 })
  if (report.requests !== requests) throw new Error(`${target.url}: only ${report.requests} replies were complete`)
  return report.bytes / 1e6 / report.seconds
}
