/** A primary with real worker processes, and a retention job that a test can hold in the middle. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import type pg from 'pg'
import { publishNpm } from '../advisories/osv.js'
import { until } from './fleet.js'
import type { ProcessFleet } from './processes.js'

export type WorkingFleet = Pick<ProcessFleet, 'primary' | 'admin' | 'api'>

export interface ShownJob {
  id: string
  state: string
  error: string | null
  result: Record<string, number> | null
}

/** The id of the worker among the children of a process. undefined: it has none now. */
export async function workerOf(pid: number): Promise<number | undefined> {
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')
  for (const child of children.split(' ').filter(Boolean))
    if ((await readFile(`/proc/${child}/cmdline`, 'utf8').catch(() => '')).includes('worker-process'))
      return Number(child)
  return undefined
}

/** A process that nobody has collected yet counts as gone. */
export async function isGone(pid: number): Promise<boolean> {
  return !/\) [^Z]/.test(await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => ''))
}

/** Creates a repository with two packages of three versions, of which a rule keeps one each. */
export async function withOldVersions({ primary, admin, api }: WorkingFleet, key: string): Promise<void> {
  await api('POST', '/api/v1/repositories', { key, format: 'npm', is_public: true })
  for (const name of ['left', 'right'])
    await publishNpm({ primaryUrl: primary.url, admin }, key, name, '1.0.0', '1.0.1', '1.0.2')
  await api('PUT', `/api/v1/repositories/${key}/retention`, { rules: [{ name: 'old', keep_newest: 1 }] })
}

export async function startRetention({ api }: WorkingFleet, repository: string): Promise<string> {
  return ((await api('POST', '/api/v1/jobs', { kind: 'retention', input: { repository } })) as ShownJob).id
}

export async function jobWhen(
  { api }: WorkingFleet,
  id: string,
  isReached: (job: ShownJob) => boolean,
): Promise<ShownJob> {
  const read = async () => (await api('GET', `/api/v1/jobs/${id}`)) as ShownJob
  let job = await read()
  await until(async () => {
    job = await read()
    assert.notEqual(job.state, 'failed', String(job.error))
    return isReached(job)
  })
  return job
}

/** Waits for the job, and checks that each old version was removed, and noted exactly once. */
export async function assertRetained(fleet: WorkingFleet, pool: pg.Pool, key: string, id: string): Promise<void> {
  const { result } = await jobWhen(fleet, id, ({ state }) => state === 'done')
  assert.equal(result?.removed, 4)
  for (const name of ['left', 'right']) {
    const { versions } = (await (await fetch(`${fleet.primary.url}/repository/${key}/${name}`)).json()) as {
      versions: object
    }
    assert.deepEqual(Object.keys(versions), ['1.0.2'])
  }
  const { rows } = await pool.query('select package, version from retention_removal where job = $1 order by 1, 2', [id])
  assert.deepEqual(
    rows.map((row) => `${row.package} ${row.version}`),
    ['left 1.0.0', 'left 1.0.1', 'right 1.0.0', 'right 1.0.1'],
  )
}

/** Starts retention, and runs `meanwhile` while the worker's first write waits for a lock. `backend`: the process of Postgres that waits. */
export async function whileRetentionWaits(
  fleet: WorkingFleet,
  pool: pg.Pool,
  key: string,
  meanwhile: (held: { id: string; backend: number }) => Promise<void>,
): Promise<string> {
  const holder = await pool.connect()
  try {
    await holder.query('begin; lock table retention_removal in exclusive mode')
    const id = await startRetention(fleet, key)
    const waiting = `select pid from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'
      and starts_with(application_name, 'cairn worker ') and query like 'insert into retention_removal%'`
    let backend: number | undefined
    await until(async () => {
      backend = (await pool.query(waiting)).rows[0]?.pid
      return backend !== undefined
    })
    await meanwhile({ id, backend: backend ?? 0 })
    return id
  } finally {
    holder.release(true)
  }
}

export async function hasBackend(pool: pg.Pool, pid: number): Promise<boolean> {
  return (await pool.query('select from pg_stat_activity where pid = $1', [pid])).rowCount === 1
}

/** The claim of a primary that was killed would keep its job for a minute. */
export async function endClaims(pool: pg.Pool): Promise<void> {
  await pool.query(`update job set alive_until = now() - interval '1 second' where state = 'running'`)
}
