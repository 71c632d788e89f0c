/**
 * The peak memory of the primary and of the node after a restart, under a working day in fast motion: thousands of users read packages with
 * a long tail, browse and search at both machines, some publish, and the primary runs its regular jobs meanwhile. Postgres is not counted.
 */
import type { Row } from '../bench.js'
import { PackageMaker } from '../load/npm-package.js'
import { memory } from '../rig/proc.js'
import { type Random, seeded } from '../simulation/random.js'
import type { CompanyPart } from './company.js'
import { documentPathOf, filePathOf } from './formats/makers.js'
import { IMAGE_MANIFEST } from './formats/oci.js'
import { tokenText } from './people.js'
import { type CompanyPlan, EVERYBODY, type PlannedPackage } from './plan.js'

const MOST_MIB = { primary: 768, node: 384 }
const CLIENTS_OF_EACH = 16
const JOBS = ['garbage', 'retention', 'scrub', 'upkeep']
const DEADLINE_MS = 120_000

export const peakMemory: CompanyPart = {
  name: 'memory',
  async run(company, { quick, full }) {
    await company.restart()
    const { cairn, plan } = company
    for (const kind of JOBS)
      await cairn.rest.send('POST', '/api/v1/jobs', Buffer.from(JSON.stringify({ kind })), 'application/json')
    const machines = [
      { name: 'primary', url: cairn.primary, pid: await cairn.primaryPid() },
      { name: 'node', url: cairn.edges[0] ?? '', pid: await cairn.nodePid(0) },
    ] as const
    const endMs = performance.now() + (quick ? 10_000 : full ? 300_000 : 90_000)
    const measure = async ({ name, url, pid }: (typeof machines)[number]): Promise<Row> => {
      const before = await memory(pid)
      const requests = await mixedLoad(url, plan, endMs)
      const { peak, own } = await memory(pid)
      return {
        what: `peak memory of the ${name}, under mixed load and with jobs`,
        value: peak / 2 ** 20,
        unit: 'MiB',
        must: { be: 'at most', value: MOST_MIB[name] },
        raw: {
          'MiB before the load': [before.rss / 2 ** 20],
          'MiB at the end, without mapped files': [own / 2 ** 20],
          requests: [requests],
        },
        notes: ['The peak includes the files that LevelDB has mapped, which the system can take back at any time.'],
      }
    }
    return Promise.all(machines.map(measure))
  },
}

/** Sends requests until `endMs`, as `performance.now` counts, and returns their number. */
export async function mixedLoad(url: string, plan: CompanyPlan, endMs: number): Promise<number> {
  const maker = new PackageMaker(1000)
  let requests = 0
  const client = async (_: unknown, seed: number) => {
    for (const random = seeded(seed); performance.now() < endMs; requests++) await act(url, plan, random, maker)
  }
  await Promise.all(Array.from({ length: CLIENTS_OF_EACH }, client))
  return requests
}

/** Sends one request for a package, as one of the users who may read it. */
async function act(url: string, plan: CompanyPlan, random: Random, maker: PackageMaker): Promise<void> {
  const { packages, sizes } = plan
  // A step that is prime spreads the popular packages over all formats.
  const one = packages[(Math.floor(packages.length * random() ** 2) * 7919) % packages.length] ?? plan.largestPackage
  const { key, format, group, isPublic, publisher } = one.repository
  const own = Number(publisher.replace('user-', ''))
  const isWriting = format === 'npm' && random() < 0.02
  const token = (isPublic || group === EVERYBODY) && !isWriting ? Math.floor(random() * sizes.tokens) : own
  const headers = {
    authorization: `Bearer ${tokenText(token)}`,
    accept: format === 'oci' ? IMAGE_MANIFEST : '*/*',
    ...(isWriting && { 'content-type': 'application/json' }),
  }
  const name = `new-${own}`
  const path = isWriting ? `/repository/${key}/${name}` : readPath(plan, one, random)
  const writing = isWriting && {
    method: 'PUT',
    body: maker.publish(name, `${Date.now()}.${Math.floor(random() * 1e9)}.0`),
  }
  const reply = await fetch(url + path, { headers, ...writing, signal: AbortSignal.timeout(DEADLINE_MS) })
  const body = Buffer.from(await reply.arrayBuffer())
  if (!reply.ok) throw new Error(`${url}${path} answered ${reply.status}: ${body.toString('utf8', 0, 300)}`)
}

function readPath({ virtual }: CompanyPlan, one: PlannedPackage, random: Random): string {
  const { repository } = one
  const isMember = repository.group === EVERYBODY
  const asked = isMember ? { ...one, repository: { ...repository, key: virtual.key } } : one
  const draw = random()
  if (draw < 0.002) return `/api/v1/search/packages?${new URLSearchParams({ q: one.name })}`
  if (draw < 0.01) return '/api/v1/repositories'
  if (draw < 0.03) return `/api/v1/repositories/${repository.key}/version?${new URLSearchParams({ package: one.name })}`
  return draw < 0.5 ? documentPathOf(asked) : filePathOf(asked, Math.floor(random() * one.versions))
}
