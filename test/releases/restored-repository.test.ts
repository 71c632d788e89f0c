/** Whatever named a repository follows it through its removal and its restore, and never goes to a new repository with the same key. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { affected, downloadNpm, imported, osv, rated } from '../advisories/osv.js'
import { until } from '../support/fleet.js'
import { StagedFleet } from './staged-fleet.js'

describe('repositories that were deleted and restored', () => {
  let staged: StagedFleet
  let place: string
  let signingKey: string
  const images: string[] = []

  // biome-ignore lint/suspicious/noExplicitAny: the assertions check the replies
  const api = (method: string, path: string, body?: object): Promise<any> =>
    staged.fleet.api(method, `/api/v1/${path}`, body)
  const run = (line: string) => staged.admin.run(line)
  const finished = async ({ id }: { id: string }) => {
    await until(async () => !['waiting', 'running'].includes((await api('GET', `jobs/${id}`)).state))
    assert.equal((await api('GET', `jobs/${id}`)).error, null)
  }
  const restore = async (repository: string, as?: string) => {
    const key = await readFile(join(staged.fleet.dir, 'key'), 'utf8')
    await finished(await api('POST', 'backups/restore-repository', { repository, as, recovery_key: key.trim() }))
  }
  const download = async (key: string, version: string) =>
    (await downloadNpm(staged.fleet.primaryUrl, key, 'web', version)).slice(0, 3)
  const except = (advisory: string, repository: string) =>
    api('POST', 'advisory-exceptions', {
      advisory,
      repository,
      reason: 'not reachable',
      until: new Date(Date.now() + 86_400_000),
    })

  before(async () => {
    place = await mkdtemp(join(tmpdir(), 'cairn-backups-'))
    const backups = { place, keep: { days: 7, weeks: 0, months: 0 }, alarmHours: 48 }
    staged = await StagedFleet.open({ nodes: 1, primary: { backups } })
    // The schedule would make a newer backup after a minute, which may lack a deleted repository.
    await api('PATCH', 'job-schedules/backup', { is_paused: true })
    await run('recovery create --out key')
    await staged.stages('s', ['npm', 'oci'])
    for (const n of [1, 2, 3, 4]) {
      await staged.npm('npm-s1', 'web', `${n}.0.0`)
      images[n] = await staged.image('oci-s1', 'shop', ['live'], [`layer ${n}`])
      await run(`release create r${n} npm-s1/web@${n}.0.0 oci-s1/shop:live`)
      if (n < 4) await run(`release promote r${n}`)
    }
    await run('build record --name nightly --output npm-s1/web@2.0.0')
    const packages = { 'node_modules/web': { version: '1.0.0' } }
    await api('POST', 'repositories/npm-s1/lock-files?name=shop', { lockfileVersion: 3, packages })
    await run('repo snapshot npm-s1 npm-then')
    await run('repo create debs --format debian --public')
    await staged.deb('debs', 'leaf', '1.0')
    await run('repo snapshot debs debs-then')
    signingKey = (await staged.get('debs/key.asc')).text
    await writeFile(join(staged.fleet.dir, 'primary', 'version'), 'cairn primary 1\n')
    await finished(await api('POST', 'jobs', { kind: 'backup' }))
    // The second round shows that references also follow a repository that was restored before.
    for (const key of ['npm-s1', 'npm-s2', 'debs', 'npm-s1', 'npm-s2']) {
      await api('DELETE', `repositories/${key}`)
      await restore(key)
    }
  })
  after(async () => {
    await staged?.fleet.close()
    await rm(place, { recursive: true, force: true })
  })

  it('retention keeps the versions that a rollback needs in a restored repository', async () => {
    await run('retention add npm-s2 old --newest 1')
    const { items } = await api('POST', 'repositories/npm-s2/retention/preview', {})
    assert.deepEqual(
      items.map(({ version }: { version: string }) => version),
      ['1.0.0'],
    )
  })

  it('a rollback takes a release out of a restored repository, too', async () => {
    await run('release rollback s2')
    assert.equal(await staged.npmState('npm-s2', 'web'), '1.0.0 2.0.0 latest=2.0.0')
    assert.equal(await staged.imageState('oci-s2', 'shop', 'live'), images[2])
  })

  it('a release is promoted from a restored repository', async () => {
    await run('release promote r4')
    assert.equal(await staged.npmState('npm-s2', 'web'), '1.0.0 2.0.0 4.0.0 latest=4.0.0')
  })

  it('a restored repository has its build records, lock files and signing key', async () => {
    assert.match(await run('who-uses web@1.0.0'), /shop/)
    assert.match(JSON.stringify(await api('GET', 'lock-files')), /npm-s1/)
    const [{ id }] = (await api('GET', 'builds')).items
    assert.match(JSON.stringify(await api('GET', `builds/${id}/outputs`)), /"repository":"npm-s1"/)
    assert.equal((await api('GET', 'repositories/npm-s2/version/builds?package=web&version=2.0.0')).built_by.length, 1)
    await until(async () => (await staged.get('debs/key.asc')).status === 200)
    assert.equal((await staged.get('debs/key.asc')).text, signingKey)
  })

  it('a restored source lists its snapshots, and later blocks in it apply to them', async () => {
    assert.equal((await api('GET', 'repositories/npm-s1/snapshots')).items.length, 1)
    await api('PATCH', 'repositories/npm-s1', { blocked: [{ name: 'web', versions: '3.0.0', reason: 'bad' }] })
    assert.deepEqual([await download('npm-then', '3.0.0'), await download('npm-then', '2.0.0')], ['403', '200'])
  })

  it('the advisory settings and exceptions of a source hold in its snapshots, at the primary and at a node', async () => {
    const statuses = async () => {
      await staged.fleet.settled()
      const path = /^Filename: (.*)$/m.exec(list)?.[1]
      const urls = [staged.fleet.primaryUrl, ...staged.fleet.nodeUrls]
      return (await Promise.all(urls.map(async (url) => (await staged.get(`debs-then/${path}`, url)).status))).join()
    }
    const list = await staged.debianList('debs-then')
    const entries = [
      affected('Debian:12', 'leaf', 'introduced:0 fixed:2.0'),
      affected('Debian:11', 'leaf', 'introduced:0 fixed:0.5'),
    ]
    await imported(staged.fleet, 'files', osv('TEST-leaf', entries, rated('CRITICAL')))
    await run('advisory policy --block-from high')
    assert.equal(await statuses(), '200,200')
    await run('advisory policy --release debs=Debian:12')
    await until(async () => (await statuses()) === '403,403')
    await except('TEST-leaf', 'debs')
    assert.equal(await statuses(), '200,200')
  })

  it('a rollback is refused while a repository of the stage is deleted, and a copy or a namesake does not stand in for it', async () => {
    await imported(staged.fleet, 'files', osv('TEST-web', affected('npm', 'web', 'introduced:4.0.0'), rated('HIGH')))
    await except('TEST-web', 'npm-s2')
    assert.equal(await download('npm-s2', '4.0.0'), '200')
    await api('DELETE', 'repositories/npm-s2')
    await restore('npm-s2', 'npm-copy')
    await run('repo create npm-s2 --format npm --public')
    await staged.npm('npm-s2', 'web', '4.0.0')
    assert.equal(await download('npm-s2', '4.0.0'), '403')
    assert.match(
      await staged.admin.refused('release rollback s2'),
      /Only a part of r4 .* npm repository of s2 was removed/,
    )
    assert.match(await staged.admin.refused('release promote r3'), /The stage s2 has no npm repository/)
    await api('PATCH', 'stages/s2', { repositories: ['npm-s2', 'oci-s2'] })
    assert.match(await run('release rollback s2'), /Nothing is taken back in the npm repository/)
  })
})
