/** What protects users and data goes on working after garbage collection, a restore and a rescue, or says that it cannot. */

import assert from 'node:assert/strict'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { packageRoot } from '../../deploy/root.js'
import type { RescueReport } from '../../primary/backups/rescue/report.js'
import { DECLARED } from '../../primary/features.js'
import { startPrimary } from '../../primary/main.js'
import { runRescue } from '../../primary/rescue.js'
import { openStorage } from '../../primary/storage/open.js'
import { parseRecoveryKey } from '../../protocol/contract/recovery/key.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { Lifetime } from '../../protocol/runtime/lifetime.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { affected, downloadNpm, imported, osv, publishNpm } from '../advisories/osv.js'
import { cairn } from '../deploy/scripted.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { primaryAt, type TestFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { collectGarbage } from '../support/garbage.js'
import { freePort } from '../support/ports.js'
import { newDatabase } from '../support/shared-postgres.js'
import { isStored, loseBlob } from '../support/stored-blobs.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

const DAY_MS = 86_400_000
const malware = (name: string) => osv(`MAL-0000-${name}`, affected('npm', name, '', { versions: ['1.0.0'] }))

describe('a registry with advisories, held versions, snapshots and retention rules', () => {
  let staged: StagedFleet
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let settings: PrimarySettings
  let database: pg.Pool
  let report: RescueReport

  // biome-ignore lint/suspicious/noExplicitAny: the assertions check the replies
  const api = (method: string, path: string, body?: object): Promise<any> => fleet.api(method, `/api/v1/${path}`, body)
  const run = (line: string) => staged.admin.run(line)
  const text = async (path: string, url?: string) => {
    const reply = await staged.get(path, url)
    return `${reply.status} ${reply.text}`
  }
  const isBlocked = async (name: string, url = fleet.primaryUrl) =>
    (await downloadNpm(url, 'own', name, '1.0.0')).startsWith('403')
  const ended = async ({ id }: { id: string }) =>
    until(async () => !['waiting', 'running'].includes((await api('GET', `jobs/${id}`)).state))
  const store = () => join(fleet.dir, 'primary', 'store')
  const digestsOf = async (condition: string) => {
    const sql = `select coalesce(digest, listing_digest) as digest from record where until is null and ${condition}`
    return (await database.query<{ digest: string }>(sql)).rows.map(({ digest }) => digest)
  }
  const loseList = async (source: string) => {
    const [digest = ''] = await digestsOf(`name = 'advisories/${source}'`)
    await loseBlob(store(), digest)
  }
  const replaceWhileHeld = async (key: string) => {
    await api('POST', 'repositories', { key, format: 'generic', is_public: true, allow_redeploy: true })
    await staged.send('PUT', `${key}/f`, `released in ${key}`)
    await until(async () => (await staged.get(`${key}/f`, fleet.nodeUrls[0])).status === 200)
    await run(`repo update ${key} --hold`)
    await staged.send('PUT', `${key}/f`, `unreviewed in ${key}`)
  }
  const offer = (key: string, name: string) => {
    const dist = { tarball: `${upstream.url}${key}/${name}/-/${name}-1.0.0.tgz` }
    const document = { name, 'dist-tags': { latest: '1.0.0' }, versions: { '1.0.0': { name, version: '1.0.0', dist } } }
    upstream.answer(`/${key}/${name}`, bytes(Buffer.from(JSON.stringify(document))))
    upstream.answer(`/${key}/${name}/-/${name}-1.0.0.tgz`, bytes(Buffer.from(`bytes of ${name}`)))
  }
  const remote = (key: string) =>
    api('POST', 'repositories', {
      key,
      format: 'npm',
      is_public: true,
      repo_type: 'remote',
      upstream_url: `${upstream.url}${key}/`,
    })

  before(async () => {
    upstream = await scriptedUpstream()
    const databaseUrl = (await newDatabase()) ?? assert.fail('the run has no shared database server')
    const primary = { databaseUrl, port: await freePort(), fleetPort: await freePort(), upstreamAllow: ['127.0.0.1'] }
    staged = await StagedFleet.open({ nodes: 1, primary })
    fleet = staged.fleet
    settings = await primaryAt(fleet.dir, primary)
    database = new pg.Pool({ connectionString: databaseUrl, max: 1, idleTimeoutMillis: 1 })
    await run('recovery create --out key')
    await run('repo create own --format npm --public')
    for (const name of ['evil', 'wicked']) await publishNpm(fleet, 'own', name, '1.0.0')
    await imported(fleet, 'files', malware('evil'))
    upstream.answer('/osv.json', bytes(Buffer.from(JSON.stringify(malware('wicked')))))
    await api('PUT', 'advisory-sources/feed', { url: `${upstream.url}osv.json` })
    for (const name of ['evil', 'wicked']) await untilDespiteErrors(() => isBlocked(name, fleet.nodeUrls[0]))
  })
  after(() => Promise.allSettled([database?.end(), fleet?.close(), upstream?.close()]))

  it('retention keeps the last version that can be installed beside a newer one that is malware', async () => {
    await run('repo create hijacked --format npm --public')
    await publishNpm(fleet, 'hijacked', 'evil', '0.8.0', '0.9.0', '1.0.0')
    await run('retention add hijacked old --newest 1')
    const { items } = await api('POST', 'repositories/hijacked/retention/preview', {})
    assert.deepEqual(
      items.map(({ version }: { version: string }) => version),
      ['0.8.0'],
    )
  })

  it('the files that held versions need stay through garbage collection, a backup and a restore', async () => {
    await replaceWhileHeld('first')
    await remote('waiting')
    await run('repo update waiting --hold')
    offer('waiting', 'reed')
    assert.match(await text('waiting/reed/-/reed-1.0.0.tgz'), /^403 /)
    await fleet.stopPrimary()
    const life = new Lifetime(() => undefined)
    const parts = {
      declared: DECLARED,
      log: logger('primary', 'silent'),
      life,
      now: () => new Date().toISOString(),
      role: undefined,
    }
    const { pool, blobs, state } = await life.begin(() => openStorage(settings, packageRoot(), parts))
    const times = { graceMs: DAY_MS, restoreMs: DAY_MS, nowMs: () => Date.now() + 40 * DAY_MS }
    await collectGarbage({
      declared: DECLARED,
      pool,
      blobs,
      metadata: state,
      keeps: () => false,
      perSecond: 1e6,
      ...times,
    }).finally(() => life.close())
    await writeFile(join(settings.data, 'version'), 'cairn primary 1\n')
    const environment = {
      CAIRN_DATA: settings.data,
      CAIRN_DATABASE_URL: settings.databaseUrl ?? '',
      CAIRN_BACKUP: 'backups',
    }
    const backup = await cairn(['backup', 'create'], { folder: fleet.dir, environment })
    assert.equal(backup.code, 0, backup.err)
    await rm(join(settings.data, 'store'), { recursive: true })
    const words = ['backup', 'restore', '--recovery-key-file', 'key', '--in-place', '--discard']
    const restore = await cairn(words, { folder: fleet.dir, environment })
    assert.equal(restore.code, 0, restore.err)
    assert.ok(await isStored(store(), sha256('bytes of reed')))
    await fleet.startPrimary()
    await run('held reject first f')
    assert.equal(await text('first/f'), '200 released in first')
  })

  it('a rejection is refused with the reason if the file that it would bring back is lost', async () => {
    await replaceWhileHeld('second')
    await loseBlob(store(), sha256('released in second'))
    assert.match(await staged.admin.refused('held reject second f'), /cannot return .* the bytes of f are lost/)
    await run('held release second f')
  })

  it('a primary that has lost a list of advisories raises alarms until it has fetched it from a node', async () => {
    await fleet.stopNode(0)
    await fleet.stopPrimary()
    await loseList('files')
    await rm(join(fleet.dir, 'node-1/cache'), { recursive: true })
    await fleet.startPrimary()
    const ready = async () => (await fetch(`${fleet.primaryUrl}/ready`)).text()
    assert.match(await ready(), /advisories of files cannot be read/)
    assert.match(JSON.stringify(await api('GET', 'doctor')), /"state":"failure","text":"The advisories of files/)
    assert.match(await run('advisory sources'), /^files .*cannot read the list/m)
    await assert.rejects(
      fleet.api('POST', '/repository/own/-/npm/v1/security/advisories/bulk', { evil: ['1.0.0'] }),
      / 503 .*A list of advisories about npm packages cannot be read/,
    )
    assert.match(await staged.admin.refused('who-uses MAL-2026-9999'), /A list of advisories cannot be read/)
    await fleet.startNode(0)
    await untilDespiteErrors(() => isBlocked('evil'))
    assert.doesNotMatch(await ready(), /advisories/)
  })

  it('a source with a URL gets its lost list and its lost schedule back at the start', async () => {
    await fleet.stopNode(0)
    await fleet.stopPrimary()
    await loseList('feed')
    await database.query(`delete from job_schedule where kind = 'advisories'`)
    await fleet.startPrimary()
    await untilDespiteErrors(() => isBlocked('wicked'))
    assert.match(await run('job schedule'), /^advisories /m)
    await fleet.startNode(0)
  })

  describe('after a rescue from one eager node', () => {
    let stopRescued: () => Promise<void>
    let packages: string
    let environment: Record<string, string>

    before(async () => {
      await run('cache create builds')
      await run('cache purge builds --account stolen')
      await replaceWhileHeld('third')
      await run('repo create aging --format npm --public')
      await publishNpm(fleet, 'aging', 'left', '1.0.0', '2.0.0')
      await run('retention add aging old --newest 1')
      await ended(await api('POST', 'jobs', { kind: 'retention' }))
      await run('retention restore aging --package left')
      await run('job schedule retention --pause')

      for (const key of ['far', 'unsynced']) {
        await remote(key)
        offer(key, key)
        await text(`${key}/${key}`)
        await run(`repo snapshot ${key} ${key}-then`)
      }
      await run('repo create debs --format debian --public')
      await staged.deb('debs', 'leaf', '1.0')
      await run('repo snapshot debs debs-then')
      packages = await staged.debianList('debs-then')
      const indexes = await digestsOf(`kind = 'file' and name like 'dists/%'`)
      await staged.deb('debs', 'leaf', '2.0')
      await untilDespiteErrors(async () => (await staged.debianList('debs')).includes('2.0'))

      const [{ id }] = (await api('GET', 'edge-nodes')).items
      const policies = ['own', 'aging', 'first', 'second', 'far-then', 'debs*'].map((repository) => ({
        repository,
        mode: 'eager',
      }))
      await api('PATCH', `edge-nodes/${id}`, { sync_policies: policies })
      const wanted = [...indexes, ...(await digestsOf(`kind = 'listing' and name = 'far'`))]
      for (const digest of wanted) await untilDespiteErrors(() => isStored(join(fleet.dir, 'node-1', 'cache'), digest))
      // Parcels are sealed every few seconds. When this new one is, the earlier changes are, too.
      await api('PATCH', 'job-schedules/storage-move', { is_paused: true, input: { to: 'disk' } })
      await until(
        async () => (await database.query(`select from escrow where id = 'schedule/storage-move'`)).rowCount === 1,
      )
      await staged.fleet.settled()
      await fleet.stopPrimary()

      const rescued = { ...settings, data: join(fleet.dir, 'rescued'), databaseUrl: await newDatabase() }
      environment = { CAIRN_DATA: rescued.data, CAIRN_DATABASE_URL: rescued.databaseUrl ?? '', CAIRN_BACKUP: 'backups' }
      const program = { root: packageRoot(), version: '0.0.0-test' }
      const recovery = parseRecoveryKey(await readFile(join(fleet.dir, 'key'), 'utf8'))
      const asked = { recovery, nodes: fleet.nodeUrls, restored: false, waitMs: 120_000, onProgress: () => undefined }
      report = await runRescue(rescued, program, asked)
      await fleet.stopNode(0)
      const primary = await startPrimary(rescued, program)
      stopRescued = () => primary.close()
    })
    after(() => stopRescued?.())

    const lost = () =>
      report.blobs.missing.flatMap(({ upstream: canReturn, at }) =>
        canReturn ? [] : at.map(({ repository, path }) => `${repository}/${path}`),
      )

    it('the primary blocks malware from its first request on', async () => {
      assert.ok(await isBlocked('evil'))
    })

    it('a build cache keeps its purges', async () => {
      assert.match(await run('cache show builds'), /^account +stolen /m)
    })

    it('the next backup is a full one, because the audit trail has begun again', async () => {
      await writeFile(join(fleet.dir, 'rescued/version'), 'cairn primary 1\n')
      const { out, err } = await cairn(['backup', 'create'], { folder: fleet.dir, environment })
      assert.match(out, /^Full backup/, err)
    })

    it('paused jobs stay paused, and no schedule is overdue', async () => {
      const { items } = (await api('GET', 'job-schedules')) as { items: Record<string, unknown>[] }
      const retention = items.find(({ kind }) => kind === 'retention')
      assert.equal(retention?.is_paused, true)
      assert.ok(Date.parse(String(retention?.next_at)) > Date.now() - DAY_MS)
      assert.ok(items.some(({ kind }) => kind === 'advisories'))
    })

    it('retention leaves a version alone that somebody had restored', async () => {
      assert.deepEqual((await api('POST', 'repositories/aging/retention/preview', {})).items, [])
    })

    it('snapshots of remote and Debian repositories serve their listings and indexes', async () => {
      assert.match(await text('far-then/far'), /^200 /)
      assert.equal(await staged.debianList('debs-then'), packages)
    })

    it('the report names lost listings of snapshots, lost files of held versions, and the tables that no node keeps', () => {
      for (const place of ['unsynced-then/unsynced', 'third/f']) assert.ok(lost().includes(place), lost().join())
      assert.ok(report.notRescued.includes('build records'))
    })

    it('a held version without its bytes cannot be released, and its rejection brings the earlier file back', async () => {
      assert.match(await staged.admin.refused('held release third f'), /the bytes of f are lost/)
      await run('held reject third f')
      assert.equal(await text('third/f'), '200 released in third')
    })
  })
})
