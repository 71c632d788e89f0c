/** Sizes, downloads and forecasts of a real primary, as REST, the command, the metrics and the console tell them. */
import assert from 'node:assert/strict'
import { mkdir, statfs, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { dayAt } from '../../../primary/storage/usage/days.js'
import { diskForecast } from '../../../primary/storage/usage/disk-forecast.js'
import { pruneDownloads } from '../../../primary/storage/usage/download-history.js'
import { measureContent, pruneSizes, sizesOfContent } from '../../../primary/storage/usage/size-history.js'
import { diskShape } from '../../../protocol/rest/shapes/disk.js'
import { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import {
  quotaForecastList,
  registryHistoryShape,
  repositoryHistoryShape,
} from '../../../protocol/rest/shapes/usage-history.js'
import { cairn } from '../../deploy/scripted.js'
import { consoleSession } from '../../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../../support/fleet.js'
import { newDatabase } from '../../support/shared-postgres.js'
import { generateUsageHistory } from '../../support/usage-history.js'

const DAY_MS = 86_400_000
const inWords = (time: string | null | undefined) =>
  new Date(time ?? '').toLocaleDateString('en-GB', { dateStyle: 'long', timeZone: 'UTC' })

describe('the history of storage and downloads', () => {
  let fleet: TestFleet
  let databaseUrl: string
  let pool: pg.Pool
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, more: object = {}) => api('POST', 'repositories', { key, format: 'generic', ...more })
  const send = (path: string, init: RequestInit = {}, authorization = fleet.admin) =>
    fetch(fleet.primaryUrl + path, { ...init, headers: { authorization } })
  const put = (path: string, body: string) => send(`/repository/${path}`, { method: 'PUT', body })
  const history = async (key: string, days = 30) =>
    repositoryHistoryShape.parse(await api('GET', `repositories/${key}/usage/history?days=${days}`))

  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail()
    fleet = await testFleet({ primary: { databaseUrl } })
    pool = new pg.Pool({ connectionString: databaseUrl })
    await api('POST', 'projects', { key: 'team', name: 'Team', quota_bytes: 2 ** 52 })
    for (const key of ['apps', 'tools']) await create(key, { project: 'team' })
    await create('all', { repo_type: 'virtual', members: ['apps', 'tools'] })
    await put('apps/shared', '12345')
    await put('tools/shared', '12345')
    await put('tools/own', '123')
  })
  after(async () => {
    await pool.end()
    await fleet.close()
  })

  it('a new registry says that it cannot tell when the disk will be full', async () => {
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await admin.get('/admin/usage')).text, /When is the disk full\?.*Too early to tell/)
    assert.doesNotMatch(await (await send('/metrics')).text(), /^cairn_disk_full_timestamp_seconds/m)
  })

  it('a file that two repositories have counts once towards the disk', async () => {
    const { days } = registryHistoryShape.parse(await api('GET', 'usage/history?days=1'))
    assert.equal(days[0]?.stored_bytes, 13)
    await measureContent(pool, Date.now())
    assert.deepEqual(await sizesOfContent(pool, 1, Date.now()), [8])
  })

  it('a download through a virtual repository counts for the member that has the file', async () => {
    for (const path of ['all/shared', 'all/own', 'all/own', 'tools/own'])
      await (await send(`/repository/${path}`)).text()
    const sums = async (key: string) => {
      const { days } = await history(key)
      const sum = (name: 'downloads' | 'downloads_through_virtual') => days.reduce((all, day) => all + day[name], 0)
      return [sum('downloads'), sum('downloads_through_virtual')]
    }
    assert.deepEqual(
      [await sums('apps'), await sums('tools')],
      [
        [0, 1],
        [1, 2],
      ],
    )
    assert.equal(statisticsShape.parse(await api('GET', 'repositories/tools/statistics')).total, 1)
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await admin.get('/browse/all/space')).text, /3 downloads in 30 days/)
    assert.match((await admin.get('/admin/usage?period=7')).text, /4 downloads in 7 days/)
  })

  it('REST, the command, the metrics and the console name the same dates, in spite of an import', async () => {
    const growth = await generateUsageHistory(fleet, databaseUrl, { days: 30, importDaysAgo: 5 })
    const own = await history('tools')
    const size = own.days.at(-1)?.stored_bytes ?? 0
    await api('PATCH', 'repositories/tools', { quota_bytes: size + 20 * (own.growth_bytes_per_day ?? 0) })
    const disk = diskShape.parse(await api('GET', 'disk'))
    assert.ok(Math.abs((disk.growth_bytes_per_day ?? 0) / growth - 1) < 0.05)
    assert.deepEqual([disk.basis_days, disk.left_out?.map(({ day }) => day)], [27, [dayAt(Date.now(), 5)]])
    const { items: quotas } = quotaForecastList.parse(await api('GET', 'usage/quotas'))
    assert.deepEqual(
      quotas.map(({ key, full_at }) => [key, full_at && Math.round((Date.parse(full_at) - Date.now()) / DAY_MS)]),
      [
        ['tools', 20],
        ['team', null],
      ],
    )

    // Other programs use the same disk, so its date may move a little between two requests.
    const assertNear = (ms: number, time: string | null | undefined) =>
      assert.ok(Math.abs(ms - Date.parse(time ?? '')) < 3 * DAY_MS)
    const metrics = await (await send('/metrics')).text()
    const metric = (name: string) => Number(new RegExp(`^cairn_${name}\\S* (.+)$`, 'm').exec(metrics)?.[1])
    const { days } = registryHistoryShape.parse(await api('GET', 'usage/history'))
    assert.equal(metric('stored_bytes'), days.at(-1)?.stored_bytes)
    assert.equal(metric('daily_growth_bytes'), disk.growth_bytes_per_day)
    assertNear(1000 * metric('disk_full_timestamp_seconds'), disk.full_at)
    assert.equal(
      inWords(new Date(1000 * metric('quota_full_timestamp_seconds')).toISOString()),
      inWords(quotas[0]?.full_at),
    )

    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    const run = async (...args: string[]) => (await cairn(['usage', ...args], { folder: fleet.dir, environment })).out
    const printed = await run()
    assertNear(Date.parse(/The disk will be full on ([^,]+),/.exec(printed)?.[1] ?? ''), disk.full_at)
    assert.match(printed, new RegExp(`^repository tools .* ${inWords(quotas[0]?.full_at)}$`, 'm'))
    assert.deepEqual(JSON.parse(await run('--history', '--json')).days, days)
    assert.deepEqual(JSON.parse(await run('tools', '--history', '--json')).days, own.days)

    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const page = async (path: string) => (await admin.get(path)).text.replaceAll('\u00a0', ' ')
    const storage = await page('/admin/usage')
    assertNear(
      Date.parse(/When is the disk full\?<\/h2><p class="value">([^<]+)/.exec(storage)?.[1] ?? ''),
      disk.full_at,
    )
    assert.match(storage, /Left out as exceptional: a rise of/)
    for (const text of [storage, await page('/browse/tools/space')])
      assert.ok(text.includes(inWords(quotas[0]?.full_at)))
  })

  it('after an upgrade, the forecast of the disk rests on the earlier sizes of the repositories', async () => {
    const growth = async () => {
      const { growth_bytes_per_day, basis_days } = diskShape.parse(await api('GET', 'disk'))
      return [growth_bytes_per_day, basis_days]
    }
    const known = await growth()
    // The upgrade was two days ago, and half of the bytes of that day were copies.
    await pool.query('delete from content_day where day < $1', [dayAt(Date.now(), 2)])
    await pool.query(
      'update content_day set stored_bytes = stored_bytes - (select min(stored_bytes) / 2 from content_day)',
    )
    assert.deepEqual(await growth(), known)
    await pool.query('delete from content_day')
    assert.deepEqual(await growth(), known)
    await measureContent(pool, Date.now())
  })

  it('the forecast is for the disk that has the files, if that is not the disk of the data folder', async (test) => {
    const data = join(fleet.dir, 'two-disks')
    await mkdir(data)
    await symlink('/dev/shm', join(data, 'store'))
    const [own, other] = await Promise.all([statfs(data), statfs('/dev/shm')])
    if (own.blocks === other.blocks) return test.skip('this machine has no second file system')
    assert.equal((await diskForecast(pool, data, Date.now())).total_bytes, other.blocks * other.bsize)
  })

  it("the forecast of a project is hidden from a member who may not see all of the project's repositories", async () => {
    const login = { username: 'ida', password: `${ADMIN_PASSWORD}?` }
    await api('POST', 'users', login)
    await api('PUT', 'projects/team/users/ida', { role: 'admin' })
    const { access_token } = (await api('POST', 'auth/login', login)) as { access_token: string }
    const quotas = async () => {
      const reply = await send('/api/v1/repositories/tools/usage/history', {}, `Bearer ${access_token}`)
      return repositoryHistoryShape.parse(await reply.json()).quotas.map(({ key }) => key)
    }
    assert.deepEqual(await quotas(), ['tools', 'team'])
    await api('POST', 'grants', { user: 'ida', repository: 'apps', actions: ['read', 'audit'], effect: 'deny' })
    assert.deepEqual(await quotas(), ['tools'])
  })

  it('old days are thinned out, and a repository that has not changed since keeps its size', async () => {
    const size = (await history('apps')).days.at(-1)?.stored_bytes
    const laterMs = Date.now() + 500 * DAY_MS
    await pruneSizes(pool, laterMs)
    await pruneDownloads(pool, laterMs)
    const rowsOf = async (table: string) => (await pool.query(`select from ${table}`)).rowCount ?? 0
    assert.ok((await rowsOf('repository_use_day')) <= 6)
    assert.deepEqual([await rowsOf('content_day'), await rowsOf('download_day')], [1, 0])
    assert.equal((await history('apps')).days.at(-1)?.stored_bytes, size)
  })

  it('a repository that is deleted and created again starts without a history', async () => {
    await create('again')
    await generateUsageHistory(fleet, databaseUrl, { days: 7 })
    assert.notEqual((await history('again')).growth_bytes_per_day, null)
    await api('DELETE', 'repositories/again')
    await create('again')
    const { days, growth_bytes_per_day } = await history('again')
    assert.equal(growth_bytes_per_day, null)
    assert.ok(days.every(({ stored_bytes, downloads }) => stored_bytes === null && downloads === 0))
  })
})
