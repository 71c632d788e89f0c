/**
 * How fast each of the primary's jobs is with the company's small files, by itself and with its throttle off. The time of a backup includes
 * the tables, which are larger than the company's files, above all after the part `reads` has added its long tail.
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { Row } from '../bench.js'
import type { Cairn } from '../rig/cairn.js'
import { cpuSecondsWithWorker } from '../rig/worker.js'
import { type CompanyPart, untilQuiet } from './company.js'
import { addGarbage } from './garbage.js'
import { ended, ensureRecoveryKey, pauseSchedules, secondsOf, startJob } from './primary-jobs.js'

const LEAST_FILES_PER_SECOND = 5000
const UNTHROTTLED = { CAIRN_SCRUB_RATE: '1000GB', CAIRN_GARBAGE_RATE: '100000000' }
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
    const rows: Row[] = []
    await pauseSchedules(company.cairn)
    await addGarbage(company, async (blobs, folder) => void rows.push(await diskRow(blobs, folder)))
    await company.restart({ CAIRN_BACKUP: join(scratch, 'backups'), ...UNTHROTTLED })
    await pauseSchedules(company.cairn, ['backup'])
    await ensureRecoveryKey(company.cairn, scratch)
    await untilQuiet(company)
    for (const job of MEASURED) {
      context.say(job.what)
      rows.push(await rate(company.cairn, job))
    }
    await company.restart()
    return rows
  },
}

async function diskRow(blobs: DiskBlobs, folder: string): Promise<Row> {
  const [bytes, taken] = [await blobs.used(), Number.parseInt((await run('du', ['-sk', folder])).stdout, 10) * 1024]
  return {
    what: 'disk ÷ bytes for small files',
    value: taken / bytes,
    unit: 'x',
    must: { be: 'at most', value: 1.5 },
    raw: { 'MiB of files, of disk': [bytes / 1024 ** 2, taken / 1024 ** 2] },
    notes: [],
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
