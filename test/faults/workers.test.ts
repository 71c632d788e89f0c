/** Workers that die, hang, run out of memory or are superseded, and primaries that die beside them. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { built } from '../../deploy/root.js'
import { programVersion } from '../../deploy/version.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { TASK_STEPS } from '../../protocol/runtime/failpoint.js'
import { downloadNpm, publishNpm } from '../advisories/osv.js'
import { primaryAt, until, untilDespiteErrors } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { Part, type ProcessFleet, processFleet } from '../support/processes.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { tar } from '../support/tar-writer.js'
import {
  assertRetained,
  endClaims,
  hasBackend,
  isGone,
  jobWhen,
  startRetention,
  whileRetentionWaits,
  withOldVersions,
  workerOf,
} from '../support/workers.js'

async function metric(url: string, name: string): Promise<number> {
  return Number(new RegExp(`^${name}\\S* (\\S+)$`, 'm').exec(await (await fetch(`${url}/metrics`)).text())?.[1])
}

async function putArchive({ primary, admin }: ProcessFleet, path: string, name: string): Promise<void> {
  const body = tar([{ name: 'package.json', content: JSON.stringify({ name, version: '1.0.0' }) }])
  const reply = await fetch(`${primary.url}/repository/${path}`, {
    method: 'PUT',
    headers: { authorization: admin },
    body,
  })
  assert.equal(reply.status, 201, await reply.text())
}

describe('the primary and its own worker', () => {
  let database: TestDatabase
  let fleet: ProcessFleet

  before(async () => {
    database = await testDatabase()
    fleet = await processFleet({ primary: { databaseUrl: database.url } })
  })
  after(async () => {
    await fleet?.close()
    await database?.close()
  })

  async function restart(
    changed: Partial<PrimarySettings> & { workerMemory?: number | undefined } = {},
  ): Promise<void> {
    await fleet.primary.kill('SIGTERM')
    Object.assign(
      fleet.primary.settings,
      { workerMemory: undefined, workerPatienceSeconds: 60, readImages: false },
      changed,
    )
    await fleet.primary.start()
  }

  async function assertServes(key: string): Promise<void> {
    await publishNpm({ primaryUrl: fleet.primary.url, admin: fleet.admin }, key, 'meanwhile', '1.0.0')
    assert.equal(await downloadNpm(fleet.primary.url, key, 'meanwhile', '1.0.0'), '200')
  }

  /** A request whose reply was lost may or may not have made its job. */
  async function findOrStartRetention(key: string): Promise<string> {
    const made = `select id from job where kind = 'retention' and input::json ->> 'repository' = $1`
    const { rows } = await database.pool.query<{ id: string }>(made, [key])
    return rows[0]?.id ?? (await startRetention(fleet, key))
  }

  for (const [killed, steps] of Object.entries(TASK_STEPS))
    for (const step of steps)
      it(`retention ends with each version removed once if the ${killed} is killed at ${step}`, async () => {
        const { primary } = fleet
        await withOldVersions(fleet, step)
        await primary.kill('SIGTERM')
        await primary.start(step)
        // The primary can reach the step before it has answered.
        const answered = await startRetention(fleet, step).catch((error: unknown) => {
          if (killed !== 'primary' || !(error instanceof TypeError)) throw error
        })
        if (killed === 'primary') {
          await primary.ended()
          assert.equal(primary.exit, 'SIGKILL')
          await endClaims(database.pool)
          await primary.start()
        } else await until(async () => (await metric(primary.url, 'cairn_workers_lost_total')) === 1)
        await assertRetained(fleet, database.pool, step, answered ?? (await findOrStartRetention(step)))
      })

  it('a write that a killed worker had sent never arrives, and the job is repeated', async () => {
    await restart()
    await withOldVersions(fleet, 'killed')
    const id = await whileRetentionWaits(fleet, database.pool, 'killed', async ({ backend }) => {
      process.kill((await workerOf(fleet.primary.pid)) ?? assert.fail('There is no worker'), 'SIGKILL')
      await assertServes('killed')
      await until(async () => !(await hasBackend(database.pool, backend)))
    })
    await assertRetained(fleet, database.pool, 'killed', id)
  })

  it('a worker that hangs holds up no request, and is replaced', async () => {
    await restart({ workerPatienceSeconds: 15 })
    await withOldVersions(fleet, 'hung')
    const id = await whileRetentionWaits(fleet, database.pool, 'hung', async ({ id, backend }) => {
      const worker = (await workerOf(fleet.primary.pid)) ?? assert.fail('There is no worker')
      process.kill(worker, 'SIGSTOP')
      await assertServes('hung')
      assert.ok(!(await isGone(worker)), 'the requests did not wait for the worker to be replaced')
      const { error } = await jobWhen(fleet, id, (job) => job.error !== null)
      assert.equal(error, 'The worker of the primary has not answered for 15 seconds')
      assert.deepEqual([await isGone(worker), await hasBackend(database.pool, backend)], [true, false])
    })
    await assertRetained(fleet, database.pool, 'hung', id)
  })

  it('a worker ends with its primary, and the next primary ends what it had sent', async () => {
    await restart()
    await withOldVersions(fleet, 'orphan')
    const id = await whileRetentionWaits(fleet, database.pool, 'orphan', async ({ backend }) => {
      const worker = (await workerOf(fleet.primary.pid)) ?? assert.fail('There is no worker')
      await fleet.primary.kill()
      await until(() => isGone(worker))
      await endClaims(database.pool)
      await fleet.primary.start()
      assert.equal(await hasBackend(database.pool, backend), false)
    })
    await assertRetained(fleet, database.pool, 'orphan', id)
  })

  it('a worker without enough memory costs no request, and the job and the doctor name the setting', async () => {
    await restart({ workerMemory: 16 * 1024 ** 2 })
    await withOldVersions(fleet, 'memory')
    const id = await startRetention(fleet, 'memory')
    const sentence = /needed more than the 16 MiB that CAIRN_WORKER_MEMORY allows/
    assert.match(String((await jobWhen(fleet, id, (job) => job.error !== null)).error), sentence)
    await assertServes('memory')
    assert.match(JSON.stringify(await fleet.api('POST', '/api/v1/doctor', {})), sentence)
    await fleet.api('POST', `/api/v1/jobs/${id}/cancel`, {})
    await jobWhen(fleet, id, ({ state }) => state === 'cancelled')
    await restart()
    await fleet.api('POST', `/api/v1/jobs/${id}/retry`, {})
    await assertRetained(fleet, database.pool, 'memory', id)
  })

  it('a version whose reading keeps ending workers is a gap, and the next one is read', async () => {
    const { pool } = database
    await restart({ readImages: true })
    await fleet.api('POST', '/api/v1/repositories', { key: 'archives', format: 'generic' })
    await putArchive(fleet, 'archives/first.tar', 'first')
    await until(async () => (await pool.query(`select from ingredient where key = 'npm first'`)).rowCount === 1)
    await until(async () => (await pool.query('select from unread_image where problem is null')).rowCount === 0)
    const holder = await pool.connect()
    try {
      await holder.query('begin; lock table layer_contents in exclusive mode')
      await putArchive(fleet, 'archives/poison.tar', 'poison')
      const waiting = `select pid from pg_stat_activity where wait_event_type = 'Lock' and datname = current_database() and pid <> all($1)`
      const seen: number[] = []
      await until(async () => {
        const [{ pid } = { pid: undefined }] = (await pool.query(waiting, [seen])).rows
        if (pid !== undefined) {
          seen.push(pid)
          process.kill((await workerOf(fleet.primary.pid)) ?? assert.fail('There is no worker'), 'SIGKILL')
        }
        return (await pool.query(`select from unread_image where gaps like '%Workers ended%'`)).rowCount === 1
      })
      assert.equal(seen.length, 3, 'it was read once among the small packages, and twice by itself')
    } finally {
      holder.release(true)
    }
    await putArchive(fleet, 'archives/next.tar', 'next')
    await until(async () => (await pool.query(`select from ingredient where key = 'npm next'`)).rowCount === 1)
  })

  it('a further worker refuses a registry that keeps its files on a disk', async () => {
    const worker = startFurther(join(fleet.dir, 'refused'), database.url)
    const [code] = await once(worker.process, 'close')
    assert.notEqual(code, 0)
    assert.match(worker.output, /Further workers need the files in a bucket/)
  })
})

interface FurtherWorker {
  process: ChildProcess
  output: string
}

function startFurther(data: string, databaseUrl: string): FurtherWorker {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith('CAIRN_'))
  const env = { ...Object.fromEntries(own), CAIRN_DATABASE_URL: databaseUrl, AWS_EC2_METADATA_DISABLED: 'true' }
  const args = [built('deploy/cairn.js'), 'worker', '--data', data, '--storage-allow', '127.0.0.1']
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'pipe'] })
  const worker = { process: child, output: '' }
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text: Buffer) => {
      worker.output += text
    })
  return worker
}

describe('a further worker', s3Missing, () => {
  let database: TestDatabase
  let bucket: S3Service
  let fleet: ProcessFleet
  let standby: Part
  let further: FurtherWorker

  before(async () => {
    database = await testDatabase()
    bucket = await S3Service.start()
    const shared = {
      databaseUrl: database.url,
      version: programVersion(),
      readImages: true,
      several: { secret: 'the secret that all primaries of the tests are given', address: undefined },
      storage: { place: bucket.url('workers'), allow: ['127.0.0.1'], cacheBytes: 1024 ** 3, redirects: false },
    }
    fleet = await processFleet({ primary: shared })
    standby = new Part('primary', {
      ...(await primaryAt(join(fleet.dir, 'standby'), shared)),
      databaseUrl: database.url,
    })
    await mkdir(standby.settings.data, { recursive: true })
    await standby.start()
    further = startFurther(join(fleet.dir, 'further'), database.url)
    await untilFurtherWorks(fleet.primary.url)
  })
  after(async () => {
    const ended = further && once(further.process, 'close')
    further?.process.kill('SIGCONT')
    further?.process.kill('SIGTERM')
    await ended
    if (fleet && fleet.primary.exit === undefined) process.kill(fleet.primary.pid, 'SIGCONT')
    await standby?.kill('SIGTERM')
    await fleet?.close()
    await bucket?.close()
    await database?.close()
  })

  function untilFurtherWorks(url: string): Promise<void> {
    return untilDespiteErrors(async () => (await metric(url, 'cairn_further_workers')) === 1)
  }

  async function assertIsFurther(backend: number): Promise<void> {
    const { rowCount } = await database.pool.query(
      `select from pg_stat_activity join worker on application_name = 'cairn worker ' || id where pid = $1 and edition is not null`,
      [backend],
    )
    assert.equal(rowCount, 1, 'the further worker has the task')
  }

  it('reads what is inside a file straight from the bucket', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'archives', format: 'generic' })
    const reads = () =>
      bucket.requests.filter(({ method, path }) => method === 'GET' && /[\da-f]{60}/.test(path)).length
    const readsBefore = reads()
    await putArchive(fleet, 'archives/far.tar', 'far')
    await until(async () => (await database.pool.query(`select from ingredient where key = 'npm far'`)).rowCount === 1)
    assert.ok(reads() > readsBefore)
  })

  it('a further worker is replaced when its process dies, and the job is repeated', async () => {
    await withOldVersions(fleet, 'died')
    const id = await whileRetentionWaits(fleet, database.pool, 'died', async ({ backend }) => {
      await assertIsFurther(backend)
      process.kill((await workerOf(further.process.pid ?? 0)) ?? assert.fail('There is no worker'), 'SIGKILL')
      await until(async () => !(await hasBackend(database.pool, backend)))
    })
    await assertRetained(fleet, database.pool, 'died', id)
    await untilFurtherWorks(fleet.primary.url)
  })

  it('a further worker starts again on its data, and gets no work under another database user', async () => {
    const stop = async () => {
      const ended = once(further.process, 'close')
      further.process.kill('SIGTERM')
      await ended
    }
    const user = `other_${process.pid}`
    const { rows } = await database.pool.query<{ own: string }>('select session_user as own')
    await database.pool.query(`create role ${user} login password 'of the tests' in role "${rows[0]?.own}"`)
    await stop()
    const data = join(fleet.dir, 'further')
    further = startFurther(data, database.url.replace(/\/\/[^@/]*@/, `//${user}:of%20the%20tests@`))
    const refusal = new RegExp(`gets no work, because it is .* database user ${user}`)
    await until(async () => refusal.test(JSON.stringify(await fleet.api('POST', '/api/v1/doctor', {}))))
    assert.equal(await metric(fleet.primary.url, 'cairn_further_workers'), 0)
    await stop()
    await database.pool.query(`drop role ${user}`)
    further = startFurther(data, database.url)
    await untilFurtherWorks(fleet.primary.url)
  })

  it('can write nothing for a primary that was replaced, and then works for the new one', async () => {
    await withOldVersions(fleet, 'failover')
    const next = { ...fleet, primary: standby, api: apiAt(standby.url, fleet.admin) }
    const id = await whileRetentionWaits(fleet, database.pool, 'failover', async ({ backend }) => {
      await assertIsFurther(backend)
      // The process of the worker goes on running, and nobody tells it anything.
      process.kill(fleet.primary.pid, 'SIGSTOP')
      further.process.kill('SIGSTOP')
      await untilDespiteErrors(
        async () => ((await (await fetch(`${standby.url}/health`)).json()) as { role: string }).role === 'active',
      )
      assert.equal(await hasBackend(database.pool, backend), false)
    })
    further.process.kill('SIGCONT')
    process.kill(fleet.primary.pid, 'SIGCONT')
    await endClaims(database.pool)
    await startRetention(next, 'died')
    await assertRetained(next, database.pool, 'failover', id)
    await untilFurtherWorks(standby.url)
  })
})

function apiAt(url: string, authorization: string): ProcessFleet['api'] {
  return async (method, path, body) => {
    const headers = { authorization, 'content-type': 'application/json' }
    const reply = await fetch(url + path, { method, headers, body: body === undefined ? null : JSON.stringify(body) })
    assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
    return reply.json()
  }
}
