/**
 * Reads over a long tail: npm's requests, evenly over thousands of packages, beside nginx with the same bytes as files. Every address is
 * read before the clock starts, so the node has fetched each file and rendered each document.
 *
 * The rows at the primary and behind a proxy use the Node engine, and all others uWebSockets.js. Over 4,000 packages, documents without gzip
 * miss their aim. They take about 75 MB, which is more than the memory for indexes, so many come from the file behind it, at nearly twice
 * the processor time. With memory for all of them, a node takes more than the 384 MiB that it should. Documents through the virtual
 * repository share that memory with the direct ones.
 *
 * To the node this load looks like builds, so it looks ahead although it has every file. Over 50,000 packages that costs about a third of
 * its rate, as a run with CAIRN_LOOK_AHEAD=no shows. The bench keeps the default, since users do.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Context, Row } from '../bench.js'
import { LoadConnection } from '../load/connection.js'
import { NPM_HEADERS } from '../load/npm-headers.js'
import { CpuCost, NGINX_MISSING, pairCount, SHARING } from '../rate.js'
import { type Nginx, startNginx } from '../rig/nginx.js'
import { get } from '../rig/rest.js'
import { type WrkRequest, wrkMissing, wrkOver } from '../rig/wrk.js'
import { median, pairs } from '../statistics.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'
import { longTail, type TailPackage, type TailPaths } from './long-tail.js'
import { tokenText } from './people.js'

/** Requests that a server answers. */
interface ReadLoad {
  url: string
  requests: readonly WrkRequest[]
  headers: Record<string, string>
}

interface ReadKind {
  what: string
  of: keyof TailPaths
  headers: Record<string, string>
}

const GZIP: ReadKind = { what: 'documents of 18 kB with gzip', of: 'document', headers: NPM_HEADERS }
const PLAIN: ReadKind = {
  what: 'documents of 18 kB without gzip',
  of: 'document',
  headers: { ...NPM_HEADERS, 'accept-encoding': 'identity' },
}
const FILES: ReadKind = { what: 'small cached files', of: 'file', headers: NPM_HEADERS }
const PROXY_HEADERS = {
  'x-forwarded-for': '192.0.2.7',
  'x-forwarded-proto': 'https',
  'x-forwarded-host': 'registry.example.com',
}
/** The daily scrub would run beside the measurements. jobs.ts measures that. */
const QUIET = { CAIRN_SCRUB_RATE: '0' }
const CONNECTIONS = 32

export const reads: CompanyPart = {
  name: 'reads',
  async run(company, context) {
    const missing = await wrkMissing()
    const nginx = missing === undefined ? await startNginx(context.rig) : undefined
    if (!nginx) return [{ what: 'reads over a long tail', skipped: missing ?? NGINX_MISSING }]
    const all = await longTail(company, context.quick ? 8000 : 50_000)
    await company.restart(QUIET)
    await untilQuiet(company)
    const office = all.slice(0, 4000)
    const bench = new ReadBench(company, context, nginx)
    const rows: Row[] = []
    for (const packages of [office, all]) {
      const atLeast = packages === office ? 0.6 : 0.25
      for (const kind of [GZIP, PLAIN]) rows.push(await bench.besideNginx('at a node', kind, packages, atLeast))
      rows.push(await bench.besideNginx('at a node', FILES, packages, 0.25))
      for (const kind of [GZIP, FILES]) rows.push(await bench.throughVirtual(kind, packages))
    }
    await company.restart({ ...QUIET, CAIRN_TRUSTED_PROXIES: '127.0.0.1' })
    await untilQuiet(company)
    for (const kind of [GZIP, FILES]) {
      const proxied = { ...kind, headers: { ...kind.headers, ...PROXY_HEADERS } }
      rows.push(await bench.besideNginx('at a node behind a trusted proxy', proxied, office, 0.4))
      rows.push(await bench.besideNginx('at the primary', kind, office, 0.4))
    }
    await company.restart()
    return rows
  },
}

class ReadBench {
  readonly #company: Company
  readonly #context: Context
  readonly #nginx: Nginx
  #rows = 0

  constructor(company: Company, context: Context, nginx: Nginx) {
    this.#company = company
    this.#context = context
    this.#nginx = nginx
  }

  async besideNginx(where: string, kind: ReadKind, packages: readonly TailPackage[], atLeast: number): Promise<Row> {
    const { primary } = this.#company.cairn
    const ours = this.#direct(where === 'at the primary' ? primary : this.#node, kind, packages)
    // Each row has its own folder, since nginx remembers the sizes of files. A document must not have the name of its package's folder.
    const folder = `/${++this.#rows}`
    const staticPath = (path: string) => folder + (kind.of === 'document' ? `${path}.json` : path)
    await readAll(ours, async (path, body, isGzip) => {
      const file = join(this.#nginx.root, staticPath(path) + (isGzip ? '.gz' : ''))
      await mkdir(dirname(file), { recursive: true })
      await writeFile(file, body)
    })
    const requests = ours.requests.map(({ path }) => ({ path: staticPath(path) }))
    const theirs = { ...ours, url: this.#nginx.url, requests }
    return this.#compare(`${kind.what} ${where}, ${over(packages)} ÷ nginx`, ours, theirs, atLeast)
  }

  /** Each address is asked with the token of another user, as far as the company has tokens. */
  async throughVirtual(kind: ReadKind, packages: readonly TailPackage[]): Promise<Row> {
    const { sizes, virtual } = this.#company.plan
    const requests = packages.map((one, number) => ({
      path: one.virtual[kind.of],
      authorization: `Bearer ${tokenText(number % sizes.tokens)}`,
    }))
    const direct = this.#direct(this.#node, kind, packages)
    const ours = { ...direct, requests }
    await readAll(ours)
    const through = `through a virtual repository of ${virtual.members.length}, with tokens`
    return this.#compare(`${kind.what} ${through}, ${over(packages)} ÷ direct and public`, ours, direct, 0.8)
  }

  get #node(): string {
    return this.#company.cairn.edges[0] ?? ''
  }

  #direct(url: string, { of, headers }: ReadKind, packages: readonly TailPackage[]): ReadLoad {
    return { url, headers, requests: packages.map(({ direct }) => ({ path: direct[of] })) }
  }

  async #compare(what: string, ours: ReadLoad, theirs: ReadLoad, atLeast: number): Promise<Row> {
    const { rig, quick, say } = this.#context
    const { cairn } = this.#company
    const measurer = async ({ url, requests, headers }: ReadLoad) =>
      wrkOver(url, requests, await rig.directory(), { seconds: quick ? 1 : 2, connections: CONNECTIONS, headers })
    const [ourRate, theirRate] = [await measurer(ours), await measurer(theirs)]
    for (const warmUp of [ourRate, theirRate, ourRate]) await warmUp()
    const cost = new CpuCost(await (ours.url === cairn.primary ? cairn.primaryPid() : cairn.nodePid(0)))
    const measured = await pairs(pairCount(this.#context), () => cost.of(ourRate), theirRate)
    say(`${what}: ${median(measured.ratios).toFixed(2)}`)
    return {
      what,
      value: median(measured.ratios),
      unit: 'x',
      must: { be: 'at least', value: atLeast },
      raw: {
        'requests/s': measured.ours,
        'compared requests/s': measured.theirs,
        ratio: measured.ratios,
        'CPU µs/request': cost.microseconds,
      },
      notes: [SHARING, `The HTTP engine is ${await engineOf(ours.url)}.`],
    }
  }
}

function over({ length }: readonly unknown[]): string {
  return `evenly over ${length.toLocaleString('en-US')} packages`
}

async function engineOf(url: string): Promise<string> {
  return (await get(`${url}/health`)).headers.has('uwebsockets') ? 'uWebSockets.js' : "Node's own"
}

/** Reads every address once. `keep` gets the bodies as they were sent. */
async function readAll(
  { url, requests, headers }: ReadLoad,
  keep?: (path: string, body: Buffer, isGzip: boolean) => Promise<void>,
): Promise<void> {
  const remaining = requests.values()
  const client = async () => {
    const connection = new LoadConnection(url)
    try {
      for (const { path, authorization } of remaining) {
        const own = { ...headers, ...(authorization && { authorization }) }
        const reply = await connection.request({ path, headers: own, keep: true })
        if (reply.status !== 200) throw new Error(`${path} answered ${reply.status}`)
        await keep?.(path, reply.body, reply.headers.get('content-encoding') === 'gzip')
      }
    } finally {
      connection.close()
    }
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, client))
}
