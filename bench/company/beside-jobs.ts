/**
 * How much reads at the primary notice of its jobs, which have their default throttles. Retention removes versions, so this part must come
 * after those that need the company as it was planned.
 */
import { join } from 'node:path'
import type { Context, Row } from '../bench.js'
import { load } from '../rig/load.js'
import { seeded } from '../simulation/random.js'
import { percentile } from '../statistics.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'
import { MAKERS } from './formats/makers.js'
import { addGarbage } from './garbage.js'
import { type CompanyPlan, versionName } from './plan.js'
import {
  cancelJob,
  command,
  ended,
  ensureRecoveryKey,
  hasEnded,
  pauseSchedules,
  secondsOf,
  startJob,
  untilJob,
} from './primary-jobs.js'

const READS_PER_SECOND = 500
const PUBLISHES_PER_SECOND = 20
const PATHS = 2000

export const besideJobs: CompanyPart = {
  name: 'beside-jobs',
  async run(company, context) {
    const scratch = await context.rig.directory()
    await pauseSchedules(company.cairn)
    await addGarbage(company)
    await company.restart({ CAIRN_BACKUP: join(scratch, 'backups') })
    await pauseSchedules(company.cairn, ['backup'])
    await ensureRecoveryKey(company.cairn, scratch)
    await untilQuiet(company)
    const rows = await measure(company, context)
    await company.restart()
    return rows
  },
}

/** Jobs give way, so a backup is still at its tables when the first window ends. The second one begins when it has reached the files. */
async function measure(company: Company, { quick }: Context): Promise<Row[]> {
  const { cairn, plan } = company
  const headers = { authorization: cairn.rest.authorization }
  const paced = { url: cairn.primary, headers, seconds: quick ? 3 : 8 }
  const reads = { ...paced, perSecond: READS_PER_SECOND, paths: pathsToRead(plan) }
  const registry = `/repository/${plan.largestPackage.repository.key}`
  const besidePublishes = async () => {
    const publishes = { ...paced, perSecond: PUBLISHES_PER_SECOND, registry, prefix: `beside-${Date.now()}` }
    const [{ ms }] = await Promise.all([load('pacedReads', reads), load('pacedPublishes', publishes)])
    return ms
  }
  await load('download', { ...reads, clients: 8 })
  // The warm-up leaves garbage on the heap, and thousands of download counts to be written.
  await load('pacedReads', reads)
  await besidePublishes()
  await untilQuiet(company)
  const { ms: alone } = await load('pacedReads', { ...reads, seconds: 2 * paced.seconds })
  const withoutJobs = await besidePublishes()

  await command(cairn, ['retention', 'add', plan.largestImage.repository.key, 'bench', '--newest', '50'])
  const backup = await startJob(cairn, 'backup', { full: true })
  const others = [await startJob(cairn, 'retention'), await startJob(cairn, 'garbage')]
  const first = await besidePublishes()
  await untilJob(cairn, backup, (job) => job.progress?.unit === 'files' || hasEnded(job))
  const second = await besidePublishes()
  // The rest of the backup would add nothing but time.
  await cancelJob(cairn, backup)
  const { state, error } = await untilJob(cairn, backup, hasEnded)
  if (state !== 'cancelled' && state !== 'done') throw new Error(`the backup went wrong: ${error}`)
  const reports = await Promise.all(others.map((id) => ended(cairn, id)))
  await command(cairn, ['retention', 'drop', plan.largestImage.repository.key, 'bench'])

  const p99 = (ms: readonly number[]) => percentile(ms, 0.99)
  const beside = [...first, ...second]
  const what = 'p99 of reads beside backup, retention, garbage collection and 20 publishes a second'
  const absolute: Row = {
    what,
    value: p99(beside),
    unit: 'ms',
    must: { be: 'at most', value: 10 },
    raw: {
      'p99 ms without, beside': [p99(alone), p99(beside)],
      'p99 ms beside the publishes alone, in the first window, in the second': [withoutJobs, first, second].map(p99),
      'p50 ms without, beside': [percentile(alone, 0.5), percentile(beside, 0.5)],
      's of retention, garbage': reports.map(secondsOf),
    },
    notes: [
      `The primary itself answers ${READS_PER_SECOND} reads a second over ${PATHS} addresses: for ${paced.seconds} s from the start of the jobs, and again while the backup copies files.`,
    ],
  }
  return [
    absolute,
    { what: `${what} ÷ without, aim 3`, value: p99(beside) / p99(alone), unit: 'x', raw: {}, notes: [] },
  ]
}

/** Documents and files of packages that neither retention nor the publishes change. */
function pathsToRead({ packages, largestImage, largestPackage }: CompanyPlan): string[] {
  const random = seeded(1)
  const changing = [largestImage.repository, largestPackage.repository]
  const still = packages.filter(({ repository }) => !changing.includes(repository))
  return Array.from({ length: PATHS }, (_, number) => {
    const one = still[Math.floor(random() * still.length)] ?? largestPackage
    const maker = MAKERS[one.repository.format]
    return number % 2 === 0
      ? maker.documentPath(one)
      : maker.filePath(one, versionName(Math.floor(random() * one.versions)))
  })
}
