/** Backups that an administrator sets up while the primary runs. */
import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { backupSettingsResource } from '../../protocol/rest/resources/backup-settings.js'
import { jobList, jobShape } from '../../protocol/rest/shapes/jobs.js'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { newDatabase } from '../support/shared-postgres.js'

const API = '/api/v1/backup-settings'
const SCHEDULE = '/api/v1/job-schedules/backup'
const PAGE = '/admin/backups'
const STORAGE = { place: undefined, allow: ['127.0.0.1'], cacheBytes: 1024 ** 3, redirects: false }

describe('backups that are set up while the primary runs', () => {
  let fleet: TestFleet
  let databaseUrl: string
  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail('npm test provides the database server')
    fleet = await testFleet({ primary: { databaseUrl, storage: STORAGE } })
    await writeFile(at('primary/version'), 'cairn primary 1\n')
  })
  after(() => fleet.close())

  const at = (path: string) => join(fleet.dir, path)
  const shown = async () => backupSettingsResource.shape.parse(await fleet.api('GET', API))
  const metrics = async () => (await fetch(`${fleet.primaryUrl}/metrics`)).text()
  const logIn = () => consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)

  async function backUp(): Promise<void> {
    const { id } = jobShape.parse(await fleet.api('POST', '/api/v1/jobs', { kind: 'backup' }))
    const job = async () => jobShape.parse(await fleet.api('GET', `/api/v1/jobs/${id}`))
    await until(async () => ['done', 'failed'].includes((await job()).state))
    assert.equal((await job()).error, null)
  }

  /** The primary makes a backup by itself a minute after it has got a place, which would be in the middle of a later test. */
  async function pauseSchedule(): Promise<void> {
    await fleet.api('PATCH', SCHEDULE, { is_paused: true })
    const { items } = jobList.parse(await fleet.api('GET', '/api/v1/jobs?kind=backup&state=waiting'))
    for (const { id } of items) await fleet.api('POST', `/api/v1/jobs/${id}/cancel`)
  }

  async function command(line: string, variables = {}): Promise<string> {
    const own = { CAIRN_DATA: 'primary', CAIRN_DATABASE_URL: databaseUrl, CAIRN_STORAGE_ALLOW: '127.0.0.1' }
    const { code, out, err } = await cairn(line.split(' '), {
      folder: fleet.dir,
      environment: { ...own, ...variables },
    })
    assert.equal(code, 0, err)
    return out
  }

  it('refuses folders with other files, and the data of the primary', async () => {
    await mkdir(at('used/store'), { recursive: true })
    await mkdir(at('linked'))
    await symlink(at('used'), at('linked/locks'))
    await symlink(at('primary'), at('alias'))
    for (const [place, reason] of [
      ['relative', /begins with \//],
      [at('used'), /holds other files/],
      [at('linked'), /holds other files/],
      [fleet.dir, /holds other files/],
      [at('alias/new'), /in the primary’s data/],
      [at('not/mounted'), /finds no folder/],
    ] as const)
      await assert.rejects(fleet.api('PUT', API, { place }), reason)
    assert.deepEqual([(await shown()).place, await readdir(at('used'))], [null, ['store']])
  })

  it('takes a recovery key and a folder in the console, and reports an age only for a backup that exists', async () => {
    const session = await logIn()
    const [key = ''] = /cairn_recovery_[\w-]+/.exec((await session.post(PAGE, { do: 'new-key' })).text) ?? []
    await assert.rejects(fleet.api('GET', '/api/v1/recovery-key'), /404/)
    assert.match(
      (await session.post(PAGE, { do: 'use-key', recovery_key: key.slice(0, -3) })).text,
      /no recovery key: take/,
    )
    assert.equal((await session.post(PAGE, { do: 'use-key', recovery_key: key })).status, 303)
    await writeFile(at('recovery.key'), key)
    assert.equal((await session.post(PAGE, { do: 'save', place: at('place') })).status, 303)
    await until(async () => /Schedule: .*01:30/.test((await session.get(PAGE)).text))
    await pauseSchedule()
    assert.match(await metrics(), /^cairn_backup_missing\S* 1$/m)
    assert.doesNotMatch(await metrics(), /^cairn_backup_age_seconds/m)
    await backUp()
    assert.match(await metrics(), /^cairn_backup_missing\S* 0$[\s\S]*^cairn_backup_age_seconds/m)
    assert.match(await command('backup verify --recovery-key-file recovery.key'), /is whole/)
  })

  it('cairn job list says in words whether a backup was full', async () => {
    // A backup is named by its second and its position in the log, so the next one needs a change.
    await fleet.api('POST', '/api/v1/repositories', { key: 'changed', format: 'generic' })
    await backUp()
    const client = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    assert.match(await command('job list --kind backup --state done', client), /, not full, .*\n.*, full, /)
  })

  /** Damages the manifest of a backup until the test ends, and returns its path in the place. 0 is the oldest, and -1 the newest. */
  async function damageManifest(t: TestContext, index: number): Promise<string> {
    const path = `backups/${(await readdir(at('place/backups'))).sort().at(index)}`
    const whole = await readFile(at(`place/${path}`))
    t.after(() => writeFile(at(`place/${path}`), whole))
    await writeFile(at(`place/${path}`), '{')
    return path
  }

  it('the console, the doctor and the metrics report it when the newest manifest is damaged', async (t) => {
    const path = await damageManifest(t, -1)
    const { text } = await (await logIn()).get(PAGE)
    assert.ok(text.includes(`<code>${path}</code> is damaged`))
    assert.doesNotMatch(text, /Any moment/)
    const doctor = JSON.stringify(await fleet.api('GET', '/api/v1/doctor'))
    assert.ok(doctor.includes(`The manifest ${path} is damaged`) && doctor.includes('Move that file out of'), doctor)
    assert.match(await metrics(), /^cairn_backup_missing\S* 1$/m)
  })

  it('does not prune a recent backup whose manifest is damaged, and says that the new backup was made', async (t) => {
    const path = await damageManifest(t, 0)
    await assert.rejects(backUp(), new RegExp(`was made, but pruning has stopped: ${path} in the backup is damaged`))
    assert.equal(await readFile(at(`place/${path}`), 'utf8'), '{')
  })

  it('shows the form for another place when the backups cannot be read', async () => {
    await rename(at('place'), at('away'))
    await writeFile(at('place'), '')
    const { text } = await (await logIn()).get(PAGE)
    await rm(at('place'))
    await rename(at('away'), at('place'))
    assert.match(text, /cannot be read[\s\S]*Try and save/)
  })

  it('reports a folder whose disk is not mounted, and does not create it again', async () => {
    const diagnosis = async () => JSON.stringify(await fleet.api('GET', '/api/v1/doctor'))
    await rename(at('place'), at('away'))
    await assert.rejects(fleet.api('GET', '/api/v1/backups'), /is gone or was emptied/)
    await mkdir(at('place'))
    await assert.rejects(command('backup create'), /is gone or was emptied/)
    await assert.rejects(fleet.api('GET', '/api/v1/backups'), /is gone or was emptied/)
    assert.match(await metrics(), /^cairn_backup_missing\S* 1$/m)
    assert.match(await diagnosis(), /The backups cannot be read/)
    assert.deepEqual(await readdir(at('place')), [])
    await rename(at('away'), at('place'))
    await fleet.api('GET', '/api/v1/backups')
    assert.match(await metrics(), /^cairn_backup_missing\S* 0$/m)
  })

  it('keeps the present settings during a restore in place', async () => {
    await fleet.api('PUT', API, { place: at('place'), keep: '30d,4w,12m' })
    await fleet.stopPrimary()
    await command('backup restore --in-place --recovery-key-file recovery.key')
    await fleet.startPrimary()
    const { keep, is_suspended } = await shown()
    assert.deepEqual([keep, is_suspended], ['30d,4w,12m', false])
  })

  it('keeps a restored copy away from the backups until its settings are saved again', async () => {
    const copy = { CAIRN_DATA: at('copy'), CAIRN_DATABASE_URL: await newDatabase() }
    await command('backup restore --backup place --recovery-key-file recovery.key', copy)
    await fleet.stopPrimary()
    await fleet.startPrimary({ data: copy.CAIRN_DATA, databaseUrl: copy.CAIRN_DATABASE_URL })
    assert.match((await (await logIn()).get(PAGE)).text, /Backups are suspended/)
    await assert.rejects(backUp(), /no place for backups/)
    await assert.rejects(fleet.api('POST', '/api/v1/backups/prune'), /no place for backups/)
    await assert.rejects(command('backup prune', copy), /Name a folder/)
    await fleet.api('PUT', API, { place: at('place') })
    assert.equal((await shown()).is_suspended, false)
    await pauseSchedule()
  })

  it('refuses the backups of another registry', async () => {
    const other = await testFleet()
    await assert.rejects(other.api('PUT', API, { place: at('place') }).finally(other.close), /another registry/)
  })

  it('gives precedence to the settings of the process, and says so', async () => {
    await fleet.stopPrimary()
    await fleet.startPrimary({ backups: { place: at('given'), keep: { days: 1, weeks: 0, months: 0 }, alarmHours: 5 } })
    assert.equal((await shown()).place, at('given'))
    await assert.rejects(fleet.api('PUT', API, { place: at('place') }), /409.*CAIRN_BACKUP/)
    assert.match((await (await logIn()).get(PAGE)).text, /was started with CAIRN_BACKUP/)
    await fleet.stopPrimary()
    await fleet.startPrimary({ backupOverrides: { alarmHours: 5 } })
    const { place, alarm_hours, from_process } = await shown()
    assert.deepEqual([place, alarm_hours, from_process], [at('place'), 5, ['CAIRN_BACKUP_ALARM_HOURS']])
  })

  it('uses a bucket with its own access key, which goes to no other service', s3Missing, async () => {
    const s3 = await S3Service.start()
    const { AWS_ACCESS_KEY_ID: access_key_id, AWS_SECRET_ACCESS_KEY: secret = '' } = process.env
    process.env.AWS_SECRET_ACCESS_KEY = 'not the one'
    const save = (place: string, secret_access_key?: string) =>
      fleet.api('PUT', API, { place, access_key_id, secret_access_key })
    try {
      await assert.rejects(save(s3.url('a/b'), 'a wrong secret'), /SignatureDoesNotMatch/)
      await save(s3.url('a/b'), secret)
      await save(s3.url('a/b'))
      await assert.rejects(save(s3.url('a/b', true)), /Enter the secret/)
      await assert.rejects(
        fleet.api('PUT', API, { place: s3.url('c').replace('127.0.0.1', 'localhost') }),
        /needs an access key/,
      )
      await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic' })
      await cairn(['put', 'recovery.key', 'files/a'], {
        folder: fleet.dir,
        environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice(7) },
      })
      await backUp()
      assert.match(await command('backup verify'), /is whole.* 1 blobs/)
      await assert.rejects(save(s3.url('a')), /holds other files/)
      const visible = [
        await shown(),
        await fleet.api('GET', '/api/v1/admin/audit'),
        await readFile(at('primary/backup-settings.json'), 'utf8'),
      ]
      assert.ok(!JSON.stringify(visible).includes(secret))
      await fleet.stopPrimary()
      await fleet.startPrimary({ storage: { ...STORAGE, allow: [] } })
      await assert.rejects(save(s3.url('c')), /CAIRN_STORAGE_ALLOW can allow it/)
    } finally {
      process.env.AWS_SECRET_ACCESS_KEY = secret
      await s3.close()
    }
  })

  it('stops backups without removing any, and resumes their schedule with the next place', async () => {
    const kept = await readdir(at('place/backups'))
    await fleet.api('PATCH', SCHEDULE, { is_paused: false })
    await fleet.api('DELETE', API)
    await assert.rejects(backUp(), /no place for backups/)
    assert.doesNotMatch(await metrics(), /^cairn_backup_late/m)
    assert.deepEqual(await readdir(at('place/backups')), kept)
    await fleet.api('PUT', API, { place: at('place') })
    assert.match((await (await logIn()).get(PAGE)).text, /Schedule: .*01:30/)
  })
})
