/** Care for the space of a registry, as administrators use it: jobs, retention and usage from the command line. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { cairn } from './deploy/scripted.js'
import { type TestFleet, testFleet, until } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'

describe('the space of a registry', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
  })
  after(() => fleet.close())

  const attempt = (...args: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    return cairn(args, { folder: fleet.dir, environment })
  }
  const run = async (...args: string[]) => {
    const { code, out, err } = await attempt(...args)
    assert.equal(code, 0, err)
    return out
  }
  const json = async (...args: string[]) => JSON.parse(await run(...args, '--json'))

  it('cairn job starts, shows and plans jobs, and a restart changes nothing about them', async () => {
    const { id } = await json('job', 'run', 'garbage')
    await until(async () => (await json('job', 'show', id)).state === 'done')
    const { result } = await json('job', 'show', id)
    assert.deepEqual([result.deleted, result.freedBytes], [0, 0])
    assert.match(await run('job', 'show', id), /^freed +0 B$/m)
    assert.match(await run('job', 'schedule', 'garbage', '--every', '6h', '--at', '02:30'), /^garbage +6h +02:30 /m)
    const planned = await json('job', 'schedule')
    await fleet.stopPrimary()
    await fleet.startPrimary()
    const restarted = await json('job', 'schedule')
    // A job whose time of day has come meanwhile is planned anew.
    for (const [i, { next_at }] of planned.entries())
      if (Date.parse(next_at) <= Date.now()) planned[i].next_at = restarted[i].next_at
    assert.deepEqual(restarted, planned)
    assert.match(await run('job', 'list', '--kind', 'garbage'), new RegExp(`^${id} +garbage +done .* deleted 0,`, 'm'))
    const later = await fleet.api('POST', '/api/v1/jobs', { kind: 'garbage', due_at: '2999-01-01T00:00:00Z' })
    assert.match(await run('job', 'cancel', (later as { id: string }).id), /is cancelled/)
  })

  it('cairn retention previews what its rules remove, removes it, and restores it', async () => {
    await run('repo', 'create', 'charts', '--format', 'npm')
    for (const version of ['1.0.0', '1.1.0', '2.0.0']) await publish('left', version)
    assert.match(await run('retention', 'add', 'charts', 'old', '--newest', '1'), /^old +everything +1 +- +-$/m)
    assert.match(await run('retention', 'keep', 'charts', '--package', 'left@1.1.*'), /^Always stays: left@1\.1\.\*$/m)
    const preview = await run('retention', 'preview', 'charts')
    assert.match(preview, /^left +1\.0\.0 +\S* +\S+ +old +\d+\.?\d* \w+$/m)
    assert.match(preview, /^1 version, /m)
    const { id } = await json('job', 'run', 'retention')
    await until(async () => (await json('job', 'show', id)).state === 'done')
    assert.equal(await status('left', '1.0.0'), 404)
    assert.equal(await status('left', '1.1.0'), 200)
    assert.match(await run('retention', 'removed', 'charts'), new RegExp(`left +1\\.0\\.0 +old +${id}$`, 'm'))
    const { job } = await json('retention', 'restore', 'charts', '--job', id)
    await until(async () => (await json('job', 'show', job)).state === 'done')
    assert.equal(await status('left', '1.0.0'), 200)
    assert.match(await run('retention', 'preview', 'charts'), /^0 versions, /m)
    assert.doesNotMatch(await run('retention', 'drop', 'charts', 'old'), /old/)
  })

  it('cairn retention asks what a new rule removes, and says what it would remove now', async () => {
    await run('project', 'create', 'team')
    await run('repo', 'create', 'team-charts', '--format', 'npm', '--project', 'team')
    for (const version of ['1.0.0', '1.1.0', '2.0.0']) await publish('right', version, 'team-charts')
    for (const more of [[], ['--packages', 'right']]) {
      const { code, err } = await attempt('retention', 'add', 'team-charts', 'cleanup', ...more)
      assert.deepEqual([code, /--newest, --days or --downloaded/.test(err)], [2, true], err)
    }
    assert.deepEqual((await json('retention', 'show', 'team-charts')).rules, [])
    const added = await run('retention', 'add', 'team-charts', 'cleanup', '--newest', '2')
    assert.match(added, /^Versions that would go from team-charts now: 1, 1 by cleanup; \d+ B$/m)
    const both = await run('retention', 'add', 'team', 'all', '--newest', '1', '--project')
    assert.match(both, /^Versions that would go from team-charts now: 2, 1 by cleanup, 1 by all; /m)
  })

  it('cairn retention restore says when rules have removed nothing that it could bring back', async () => {
    for (const [asked, told] of [
      [[], /Rules have removed nothing from team-charts/],
      [['--job', '99'], /job 99/],
      [['--package', 'other'], /other/],
    ] as const) {
      const { code, err } = await attempt('retention', 'restore', 'team-charts', ...asked)
      assert.deepEqual([code, told.test(err)], [3, true], err)
    }
    await assert.rejects(fleet.api('POST', '/api/v1/repositories/charts/retention/restore', { job: '99' }), /job 99/)
  })

  it('cairn usage shows sizes, and a full repository refuses files in words and stores nothing', async () => {
    await run('repo', 'create', 'small', '--format', 'generic', '--quota', '1KiB')
    const put = async (path: string, body: Buffer) => {
      const url = `${fleet.primaryUrl}/repository/small/${path}`
      const reply = await fetch(url, { method: 'PUT', body, headers: { authorization: fleet.admin } })
      return { status: reply.status, text: await reply.text() }
    }
    const [zeros, ones] = [Buffer.alloc(500), Buffer.alloc(500, 1)]
    assert.equal((await put('a/zeros', zeros)).status, 201)
    assert.equal((await put('b/zeros', zeros)).status, 201)
    assert.equal((await put('b/ones', ones)).status, 201)
    const refused = await put('b/more', Buffer.alloc(500, 2))
    assert.equal(refused.status, 507)
    assert.match(refused.text, /The repository would grow to 1500 bytes, which exceeds its quota of 1024 bytes/)
    assert.match(await run('usage'), /^small +1000 B +1000 B +1000 B +1\.0 KiB +-$/m)
    assert.match(await run('usage', 'small'), /^b\/ones +500 B +500 B +1 +-$/m)
    assert.match(await run('usage', 'small', '--least-used'), /^a\/zeros +500 B +0 B +1 +-$/m)
    const { id } = await json('job', 'run', 'garbage')
    await until(async () => (await json('job', 'show', id)).state === 'done')
    const files = (await json('job', 'show', id)).result
    const { store } = await json('usage')
    assert.equal(store.bytes, files.storedBytes)
  })

  it('an image that a client at a node finds unchanged counts as used, and not as downloaded', async () => {
    await run('repo', 'create', 'images', '--format', 'oci')
    const url = (host: string | undefined, path: string) => `${host}/v2/images/app/${path}`
    const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`
    const headers = { authorization: fleet.admin, 'content-type': 'application/vnd.oci.image.manifest.v1+json' }
    const config = { mediaType: 'application/vnd.oci.image.config.v1+json', digest: digestOf('{}'), size: 2 }
    const manifest = JSON.stringify({ schemaVersion: 2, mediaType: headers['content-type'], config, layers: [] })
    const upload = url(fleet.primaryUrl, `blobs/uploads/?digest=${config.digest}`)
    assert.equal((await fetch(upload, { method: 'POST', headers, body: '{}' })).status, 201)
    const pushed = await fetch(url(fleet.primaryUrl, 'manifests/1'), { method: 'PUT', headers, body: manifest })
    assert.equal(pushed.status, 201)
    const head = async () => (await fetch(url(fleet.nodeUrls[0], 'manifests/1'), { method: 'HEAD', headers })).status
    await until(async () => (await head()) === 200)
    await until(async () => (await json('usage', 'images'))[0].last_download_at !== null)
    const { total } = (await fleet.api('GET', '/api/v1/repositories/images/statistics')) as { total: number }
    assert.equal(total, 0)
    assert.match(await run('usage', 'images', 'app'), /^sha256:\w+ +1 +\d+ B +\d+ B /m)
  })

  const address = (name: string, repository = 'charts') => `${fleet.primaryUrl}/repository/${repository}/${name}`
  const status = async (name: string, version: string) =>
    (await fetch(`${address(name)}/-/${name}-${version}.tgz`, { headers: { authorization: fleet.admin } })).status
  const publish = async (name: string, version: string, repository?: string) => {
    const body = JSON.stringify(publishDocument({ name, version }))
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    assert.equal((await fetch(address(name, repository), { method: 'PUT', headers, body })).status, 201)
  }
})
