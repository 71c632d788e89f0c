/**
 * The peak memory of the primary and of the node after a restart, under a working day in fast motion: thousands of users read packages with
 * a long tail, browse and search at both machines, some publish, and the primary runs its regular jobs meanwhile, a full backup among them.
 * The peaks are read when those jobs have ended. Postgres is not counted.
 *
 * At a million versions, all three figures miss their limits. results.txt says what they consist of, by heap snapshots and by samples of
 * /proc and /metrics. They vary: three runs gave the node 554, 619 and 634 MiB.
 */

import { join } from 'node:path'
import type { Row } from '../bench.js'
import { PackageMaker } from '../load/npm-package.js'
import { memory } from '../rig/proc.js'
import { pause } from '../rig/until.js'
import { workerMemory } from '../rig/worker.js'
import { type Random, seeded } from '../simulation/random.js'
import type { CompanyPart } from './company.js'
import { documentPathOf, filePathOf } from './formats/makers.js'
import { IMAGE_MANIFEST } from './formats/oci.js'
import { tokenText } from './people.js'
import { type CompanyPlan, EVERYBODY, type PlannedPackage } from './plan.js'
import { cancelJob, ended, ensureRecoveryKey, startJob } from './primary-jobs.js'

const MOST_MIB = { primary: 512, withWorker: 900, node: 384 }
const CLIENTS_OF_EACH = 16
const JOBS = ['garbage', 'retention', 'upkeep']
const DEADLINE_MS = 120_000
const UNAVAILABLE = 503
/** The load ends if more requests than this are unavailable, besides one in a hundred. */
const MOST_UNAVAILABLE = 100

export interface MixedLoadCounts {
  requests: number
  /** The requests that were answered with the status 503, or not at all. */
  unavailable: number
}

export const peakMemory: CompanyPart = {
  name: 'memory',
  async run(company, { rig, quick, full }) {
    const scratch = await rig.directory()
    await company.restart({ CAIRN_BACKUP: join(scratch, 'backups') })
    const { cairn, plan } = company
    await ensureRecoveryKey(cairn, scratch)
    const jobs = [await startJob(cairn, 'backup', { full: true })]
    for (const kind of JOBS) jobs.push(await startJob(cairn, kind))
    const scrub = await startJob(cairn, 'scrub')
    const machines = [
      { name: 'primary', url: cairn.primary, pid: await cairn.primaryPid() },
      { name: 'node', url: cairn.edges[0] ?? '', pid: await cairn.nodePid(0) },
    ] as const
    const endMs = performance.now() + (quick ? 10_000 : full ? 300_000 : 90_000)
    const measure = async ({ name, url, pid }: (typeof machines)[number]): Promise<Row> => {
      const before = await memory(pid)
      const { requests, unavailable } = await mixedLoad(url, plan, endMs)
      for (const id of jobs) await ended(cairn, id)
      const { peak, own } = await memory(pid)
      return {
        what: `peak memory of the ${name}, under mixed load and with jobs`,
        value: peak / 2 ** 20,
        unit: 'MiB',
        must: { be: 'at most', value: MOST_MIB[name] },
        raw: {
          'MiB before the load': [before.rss / 2 ** 20],
          'MiB at the end, without mapped files': [own / 2 ** 20],
          'requests, of which were unavailable': [requests, unavailable],
        },
        notes: ['The peak includes the files that LevelDB has mapped, which the system can take back at any time.'],
      }
    }
    const rows = await Promise.all(machines.map(measure))
    const [serving, worker] = [
      (await memory(machines[0].pid)).peak / 2 ** 20,
      (await workerMemory(machines[0].pid)).peak / 2 ** 20,
    ]
    rows.splice(1, 0, {
      what: 'peak memory of the primary and of its worker, added up',
      value: serving + worker,
      unit: 'MiB',
      must: { be: 'at most', value: MOST_MIB.withWorker },
      raw: { 'MiB of the primary, of its worker': [serving, worker] },
      notes: [],
    })
    // The scrub has a rate, and would go on beside the next part.
    await cancelJob(cairn, scrub)
    await company.restart()
    return rows
  },
}

/**
 * Sends requests until `endMs`, as `performance.now` counts. A machine that stalls can make a few of them unavailable, which are counted
 * instead of ending hours of measurement. Any other failure is thrown. Without `perSecond`, clients send as fast as they are answered.
 */
export async function mixedLoad(
  url: string,
  plan: CompanyPlan,
  endMs: number,
  perSecond = Number.POSITIVE_INFINITY,
): Promise<MixedLoadCounts> {
  const maker = new PackageMaker(1000)
  const counts = { requests: 0, unavailable: 0 }
  let dueMs = performance.now()
  const client = async (_: unknown, seed: number) => {
    for (const random = seeded(seed); performance.now() < endMs; counts.requests++) {
      dueMs += 1000 / perSecond
      if (dueMs > performance.now()) await pause(dueMs - performance.now())
      const { status, sentence } = await act(url, plan, random, maker)
      if (status < 300) continue
      if (status !== UNAVAILABLE || ++counts.unavailable > MOST_UNAVAILABLE + counts.requests / 100)
        throw new Error(sentence)
    }
  }
  await Promise.all(Array.from({ length: CLIENTS_OF_EACH }, client))
  return counts
}

/** Sends one request for a package, as one of the users who may read it. A connection that breaks counts as unavailable. */
async function act(
  url: string,
  plan: CompanyPlan,
  random: Random,
  maker: PackageMaker,
): Promise<{ status: number; sentence: string }> {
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
  try {
    const reply = await fetch(url + path, { headers, ...writing, signal: AbortSignal.timeout(DEADLINE_MS) })
    const { status } = reply
    const text = Buffer.from(await reply.arrayBuffer()).toString('utf8', 0, 300)
    return { status, sentence: `${url}${path} answered ${status}: ${text}` }
  } catch (error) {
    return { status: UNAVAILABLE, sentence: `${url}${path} was not answered: ${String(error)}` }
  }
}

export function readPath({ virtual }: CompanyPlan, one: PlannedPackage, random: Random): string {
  const { repository } = one
  const isMember = repository.group === EVERYBODY
  const asked = isMember ? { ...one, repository: { ...repository, key: virtual.key } } : one
  const draw = random()
  if (draw < 0.002) return `/api/v1/search/packages?${new URLSearchParams({ q: one.name })}`
  if (draw < 0.01) return '/api/v1/repositories'
  if (draw < 0.03) return `/api/v1/repositories/${repository.key}/version?${new URLSearchParams({ package: one.name })}`
  return draw < 0.5 ? documentPathOf(asked) : filePathOf(asked, Math.floor(random() * one.versions))
}
