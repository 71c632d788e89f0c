/**
 * The primary's jobs with the company's small files: how fast each is by itself with its throttle off, and how much reads notice of them
 * with the default throttles. Retention removes versions, so this part must come after those that need the company as it was planned.
 *
 * The time of a backup includes the tables, which are larger than the company's files, above all after the part `reads` has added its long
 * tail.
 *
 * The p99 misses its limit. A profile of the primary on a 2 GHz Xeon shows almost none of the jobs' work on the thread that serves. Its long
 * stretches are ordinary replies, mostly within calls to the system, so the thread probably waits for a core: Postgres works for the jobs
 * at the usual priority, and the node and the clients share the two cores as well. The new retention rule is also a change of the
 * configuration, after which no reply is repeated until it was made again. The publishes alone take the p99 to about 10 ms.
 *
 * The ratio says little while the reads "without" are disturbed, too. They begin right after a warm-up, and the profile shows a long
 * garbage collection and the writing of download counts in their first seconds. The raw figures show whether that happened.
 */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { Context, Row } from '../bench.js'
import type { Cairn } from '../rig/cairn.js'
import { load } from '../rig/load.js'
import { cpuSecondsWithWorker } from '../rig/worker.js'
import { seeded } from '../simulation/random.js'
import { percentile } from '../statistics.js'
import { type Company, type CompanyPart, untilQuiet } from './company.js'
import { MAKERS } from './formats/makers.js'
import { type CompanyPlan, FOUNDED_AT, versionName } from './plan.js'
import {
  cancelJob,
  command,
  ended,
  ensureRecoveryKey,
  hasEnded,
  type JobReport,
  startJob,
  untilJob,
} from './primary-jobs.js'

const LEAST_FILES_PER_SECOND = 5000
const GARBAGE_BYTES = 1000
const GARBAGE_SHARE = 0.2
const READS_PER_SECOND = 500
const PUBLISHES_PER_SECOND = 20
const PATHS = 2000
const UNTHROTTLED = { CAIRN_SCRUB_RATE: '1000GB', CAIRN_GARBAGE_RATE: '100000000' }
const JSON_TYPE = 'application/json'
/** `counted`: the field of the job's result that has its number of files. */
const MEASURED = [
  { what: 'garbage collection', kind: 'garbage', input: {}, counted: 'examined' },
  { what: 'scrub', kind: 'scrub', input: {}, counted: 'blobs' },
  { what: 'full backup', kind: 'backup', input: { full: true }, counted: 'added' },
]
const run = promisify(execFile)

export const jobs: CompanyPart = {
  name: 'jobs',
  async run(company, context) {
    const scratch = await context.rig.directory()
    const env = { CAIRN_BACKUP: join(scratch, 'backups') }
    const disk = await addGarbage(company)
    await company.restart({ ...env, ...UNTHROTTLED })
    for (const kind of ['backup', 'scrub', 'garbage', 'retention'])
      await company.cairn.rest.send('PATCH', `/api/v1/job-schedules/${kind}`, json({ is_paused: true }), JSON_TYPE)
    await ensureRecoveryKey(company.cairn, scratch)
    await untilQuiet(company)
    const rates: Row[] = []
    for (const job of MEASURED) {
      context.say(job.what)
      rates.push(await rate(company.cairn, job))
    }
    context.say('reads beside jobs')
    await addGarbage(company)
    await rm(env.CAIRN_BACKUP, { recursive: true })
    await company.restart(env)
    await untilQuiet(company)
    const beside = await readsBesideJobs(company, context)
    await company.restart()
    return [disk, ...rates, ...beside]
  },
}

/** Stops the company, and adds old blobs that no record names. Returns what the store took before that. */
async function addGarbage({ cairn, plan }: Company): Promise<Row> {
  await cairn.process.stop()
  const folder = join(cairn.dir, 'primary', 'store')
  const blobs = new DiskBlobs(folder, { now: () => Date.parse(FOUNDED_AT) })
  await blobs.start()
  try {
    const [bytes, taken] = [await blobs.used(), Number.parseInt((await run('du', ['-sk', folder])).stdout, 10) * 1024]
    const write = () => blobs.write(singleChunk(randomBytes(GARBAGE_BYTES)), { limit: GARBAGE_BYTES })
    for (let left = plan.sizes.versions * GARBAGE_SHARE; left > 0; left -= 1000)
      await Promise.all(Array.from({ length: Math.min(1000, left) }, write))
    return {
      what: 'disk ÷ bytes for small files',
      value: taken / bytes,
      unit: 'x',
      must: { be: 'at most', value: 1.5 },
      raw: { 'MiB of files, of disk': [bytes / 1024 ** 2, taken / 1024 ** 2] },
      notes: [],
    }
  } finally {
    await blobs.close()
  }
}

async function rate(cairn: Cairn, { what, kind, input, counted }: (typeof MEASURED)[number]): Promise<Row> {
  const pid = await cairn.primaryPid()
  const before = await cpuSecondsWithWorker(pid)
  const job = await ended(cairn, await startJob(cairn, kind, input))
  const { result } = job
  const seconds = secondsOf(job)
  const files = result[counted] ?? 0
  const microseconds = (((await cpuSecondsWithWorker(pid)) - before) * 1e6) / files
  return {
    what: `${what}, small files`,
    value: files / seconds,
    unit: '/s',
    must: { be: 'at least', value: LEAST_FILES_PER_SECOND },
    raw: {
      files: [files],
      s: [seconds],
      'µs of the primary and its worker for each': [microseconds],
      ...(result.deleted !== undefined && { deleted: [result.deleted] }),
    },
    notes: kind === 'backup' ? ['The time includes the tables of the database.'] : [],
  }
}

/** Jobs give way, so a backup is still at its tables when the first window ends. The second one begins when it has reached the files. */
async function readsBesideJobs({ cairn, plan }: Company, { quick }: Context): Promise<Row[]> {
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

function secondsOf({ started_at, ended_at }: JobReport): number {
  return (Date.parse(ended_at) - Date.parse(started_at)) / 1000
}

function json(value: object): Buffer {
  return Buffer.from(JSON.stringify(value))
}
