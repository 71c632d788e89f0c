/** A full backup and a restore of a gibibyte of files, and an incremental backup after 1,000 publishes in a registry of 100,000 versions. */

import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, PROGRAM, startCairn } from '../rig/cairn.js'
import { canDumpAndCopy, DUMP_MISSING, dumpAndCopy, restoreDump } from '../rig/dump-and-copy.js'
import { memory } from '../rig/proc.js'
import { get } from '../rig/rest.js'
import { workerMemory } from '../rig/worker.js'
import { median, type Pairs, pairs } from '../statistics.js'

export const backups: Bench = {
  name: 'backup',
  title: 'full backup and restore of 1 GiB of files; incremental backup after 1,000 publishes in 100,000 versions',
  run,
}

const VERSIONS = 100_000
const FILE_BYTES = 16 * 1024 * 1024
const FILES = 64
const CHANGES = 1000
const CHANGE_BYTES = 1000
const AT_ONCE = 32
const PAIRS = 5

interface Job {
  id: string
  state: string
  started_at: string
  ended_at: string
  error: string | null
  result: { isFull: boolean; added: number; addedBytes: number }
}

async function run({ rig, quick, say }: Context): Promise<Row[]> {
  const share = quick ? 10 : 1
  const place = join(await rig.directory(), 'place')
  const cairn = await startCairn(rig, { nodes: 0, env: { CAIRN_BACKUP: place } })
  const key = join(await rig.directory(), 'recovery.key')
  await program(['recovery', 'create', '--out', key], {
    CAIRN_URL: cairn.primary,
    CAIRN_TOKEN: cairn.rest.authorization.slice('Bearer '.length),
  })
  await schedule(cairn)
  for (let n = 0; n < FILES / share; n++)
    await cairn.rest.put(`/repository/generic-local/f${n}`, randomBytes(FILE_BYTES))

  const idle = await residentBytes(cairn)
  const first = await backup(cairn, true)
  const compared = (await canDumpAndCopy())
    ? await compare({ cairn, place, key, scratch: await rig.directory(), count: quick ? 1 : PAIRS, say })
    : [{ what: 'full backup and restore ÷ pg_dump and rclone', skipped: DUMP_MISSING }]

  say(`${VERSIONS / share} versions`)
  await publish(cairn, 'earlier', VERSIONS / share)
  const whole = await backup(cairn, true)
  say(`${CHANGES} publishes`)
  const before = await sizeOf(place)
  await publish(cairn, 'changed', CHANGES)
  const incremental = await backup(cairn, false)
  const grown = (await sizeOf(place)) - before
  const most = Math.max(first.most, whole.most, incremental.most)
  return [
    ...compared,
    {
      what: `incremental backup after ${CHANGES} publishes of ${CHANGE_BYTES} bytes`,
      value: incremental.seconds,
      unit: 's',
      raw: { 's full': [whole.seconds] },
      notes: [],
    },
    {
      what: 'bytes that it adds',
      value: grown / 1024 ** 2,
      unit: 'MiB',
      raw: { 'MiB full': [before / 1024 ** 2] },
      notes: [],
    },
    {
      what: 'memory of the primary above idle',
      value: Math.max(0, most - idle) / 1024 ** 2,
      unit: 'MiB',
      must: { be: 'at most', value: 300 },
      raw: { 'MiB idle, most': [idle / 1024 ** 2, most / 1024 ** 2] },
      notes: [],
    },
  ]
}

/** Each file has bytes of its own. */
async function publish({ rest }: Cairn, folder: string, count: number): Promise<void> {
  let next = 0
  const publisher = async () => {
    while (next < count) await rest.put(`/repository/generic-local/${folder}/${next++}`, randomBytes(CHANGE_BYTES))
  }
  await Promise.all(Array.from({ length: AT_ONCE }, publisher))
}

/** Keeps the nightly backup from beginning during the bench. */
async function schedule({ primary, rest }: Cairn): Promise<void> {
  await rest.send('PATCH', '/api/v1/job-schedules/backup', Buffer.from('{"is_paused":true}'), 'application/json')
  await get(`${primary}/ready`, {})
}

async function backup(cairn: Cairn, isFull: boolean): Promise<{ seconds: number; most: number }> {
  const headers = { authorization: cairn.rest.authorization, 'content-type': 'application/json' }
  const body = JSON.stringify({ kind: 'backup', input: { full: isFull } })
  const reply = await fetch(`${cairn.primary}/api/v1/jobs`, { method: 'POST', headers, body })
  let job = (await reply.json()) as Job
  let most = 0
  while ((job.state === 'running' || job.state === 'waiting') && job.error === null) {
    most = Math.max(most, await residentBytes(cairn))
    job = JSON.parse((await get(`${cairn.primary}/api/v1/jobs/${job.id}`, headers)).body.toString()) as Job
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  if (job.state !== 'done' || job.result.isFull !== isFull)
    throw new Error(`the backup went wrong: ${job.error ?? JSON.stringify(job.result)}`)
  return { seconds: (Date.parse(job.ended_at) - Date.parse(job.started_at)) / 1000, most }
}

interface Comparison {
  cairn: Cairn
  /** Folder of the backups. */
  place: string
  /** File with the recovery key. */
  key: string
  scratch: string
  count: number
  say: (sentence: string) => void
}

/** Each side writes into an empty folder. */
async function compare({ cairn, place, key, scratch, count, say }: Comparison): Promise<Row[]> {
  const data = join(cairn.dir, 'primary')
  const files = join(data, 'store', 'blobs')
  const { url } = await openEmbedded(join(data, 'postgres'))
  const dumped = join(scratch, 'dumped')
  const [restored, brought] = [join(scratch, 'restored'), join(scratch, 'brought')]
  const full = async () => {
    await rm(place, { recursive: true, force: true })
    return (await backup(cairn, true)).seconds
  }
  const dump = async (password?: string) => {
    await rm(dumped, { recursive: true, force: true })
    return await timed(() => dumpAndCopy(url, files, dumped, password))
  }
  const restore = async () => {
    await rm(restored, { recursive: true, force: true })
    return await timed(() =>
      program(['backup', 'restore', '--data', restored, '--recovery-key-file', key], { CAIRN_BACKUP: place }),
    )
  }
  const bring = async () => {
    await rm(brought, { recursive: true, force: true })
    return await timed(async () => {
      const server = await openEmbedded(join(brought, 'postgres'))
      await restoreDump(dumped, server.url, join(brought, 'files'))
      await server.stop()
    })
  }
  say('full backup, and pg_dump with rclone crypt')
  const encrypted = await pairs(count, full, () => dump('a password'))
  say('full backup, and pg_dump with rclone')
  const plain = await pairs(count, full, () => dump())
  say('restore')
  const back = await pairs(count, restore, bring)
  const row = (what: string, { ours, theirs, ratios }: Pairs): Row => ({
    what,
    value: median(ratios.map((ratio) => 1 / ratio)),
    unit: 'x',
    must: { be: 'at least', value: 1 },
    raw: { 's Cairn': ours, 's the others': theirs },
    notes: [],
  })
  return [
    row('full backup ÷ pg_dump and rclone copy, bytes/s', plain),
    row('full backup ÷ pg_dump and rclone crypt, bytes/s', encrypted),
    row('restore into an empty folder ÷ pg_restore and rclone copy into a new Postgres and folder, bytes/s', back),
  ]
}

async function program(args: readonly string[], env: Record<string, string>): Promise<void> {
  await promisify(execFile)(process.execPath, [PROGRAM, ...args], { env: { ...process.env, ...env } })
}

async function timed(work: () => Promise<void>): Promise<number> {
  const start = performance.now()
  await work()
  return (performance.now() - start) / 1000
}

async function sizeOf(folder: string): Promise<number> {
  let bytes = 0
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) bytes += (await stat(join(entry.parentPath, entry.name))).size
  return bytes
}

/** The primary and its worker together. */
async function residentBytes(cairn: Cairn): Promise<number> {
  const pid = await cairn.primaryPid()
  return (await memory(pid)).rss + (await workerMemory(pid)).rss
}
