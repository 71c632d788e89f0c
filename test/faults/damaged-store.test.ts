/** A primary whose packs are cut or gone says so, repairs them from nodes and backups, and calls no backup whole that lacks their files. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { cp, readdir, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { PACKED_BYTES } from '../../protocol/stores/blobs/layout.js'
import { isPackName } from '../../protocol/stores/packs/pack.js'
import { cairn } from '../deploy/scripted.js'
import { sha256 } from '../support/book.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { damageBlob, isStored, loseBlob } from '../support/stored-blobs.js'

interface EndedJob {
  state: string
  error: string | null
  result: { added: number; absent: number } | null
}

const KEY = ['--recovery-key-file', 'recovery.key']

describe('a primary with a damaged store', () => {
  let fleet: TestFleet
  let store: string
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    store = join(fleet.dir, 'primary', 'store')
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic' })
    assert.equal((await run('recovery', 'create', '--out', 'recovery.key')).code, 0)
    await fleet.api('PUT', '/api/v1/backup-settings', { place: join(fleet.dir, 'backups') })
    await fleet.api('PATCH', '/api/v1/job-schedules/backup', { is_paused: true })
  })
  after(() => fleet.close())

  const run = (...words: string[]) =>
    cairn(words, {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const bodyOf = (path: string): Buffer => Buffer.alloc(5000, `${path};`)
  const send = (method: string, path: string, url = fleet.primaryUrl) =>
    fetch(`${url}/repository/files/${path}`, {
      method,
      headers: { authorization: fleet.admin },
      ...(method === 'PUT' && { body: bodyOf(path) }),
    })
  const isServed = async (path: string, url?: string): Promise<boolean> =>
    bodyOf(path).equals(Buffer.from(await (await send('GET', path, url)).arrayBuffer()))
  const isAlarmed = async (): Promise<unknown> =>
    ((await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { store_damaged: unknown }).store_damaged
  const restart = async (meanwhile?: () => Promise<void>): Promise<void> => {
    await fleet.stopPrimary()
    await meanwhile?.()
    await fleet.startPrimary()
  }
  const newestPack = async (): Promise<string> =>
    (await readdir(join(store, 'packs'))).filter(isPackName).sort().at(-1) ?? assert.fail()
  const runJob = async (kind: string, input: object = {}): Promise<EndedJob> => {
    const { id } = (await fleet.api('POST', '/api/v1/jobs', { kind, input })) as { id: string }
    const job = async () => (await fleet.api('GET', `/api/v1/jobs/${id}`)) as EndedJob
    await until(async () => ['done', 'failed'].includes((await job()).state))
    return job()
  }

  it('reports a cut pack, and repairs its files from a node for readers and for the check', async () => {
    const paths = ['a', 'b', 'c', 'd']
    for (const path of paths) assert.equal((await send('PUT', path)).status, 201)
    await fleet.settled()
    for (const path of paths) {
      assert.ok(await isServed(path, fleet.nodeUrls[0]))
      await until(() => isStored(join(fleet.dir, 'node-1', 'cache'), sha256(bodyOf(path))))
    }
    const pack = await newestPack()
    await restart(async () => truncate(join(store, 'packs', pack), (await stat(join(store, 'packs', pack))).size >> 1))
    assert.equal(await isAlarmed(), true)
    assert.match((await run('doctor', '--url', fleet.primaryUrl)).out, new RegExp(`The pack ${pack} is shorter`))
    await until(() => isServed('c'))

    const { code, out, err } = await run('storage', 'check')
    assert.equal(code, 0, out + err)
    assert.match(out, new RegExp(`^files: d .* was missing, and was repaired from a node \\(pack ${pack}\\)$`, 'm'))
    assert.match(out, new RegExp(`^The pack ${pack} is shorter than it was.*lost: 0$`, 'm'))
    assert.equal(await isAlarmed(), false)
  })

  it('names the files of a missing pack that nobody was asked for, and repairs them from the backups', async () => {
    await fleet.stopNode(0)
    await send('PUT', 'saved')
    assert.equal((await runJob('backup')).error, null)
    const pack = await newestPack()
    await restart(() => rm(join(store, 'packs', pack)))
    const failed = await run('storage', 'check')
    assert.equal(failed.code, 7, failed.err)
    assert.match(failed.out, new RegExp(`^files: saved .* is missing; no node is connected \\(pack ${pack}\\)$`, 'm'))
    assert.equal(await isAlarmed(), true)

    const repaired = await run('storage', 'check', ...KEY)
    assert.match(repaired.out, /^files: saved .* was repaired from the backups/m, repaired.err)
    assert.deepEqual([repaired.code, await isServed('saved'), await isAlarmed()], [0, true, false])
  })

  it('fails a backup that lacks a file which only a snapshot still offers, until the file is back', async () => {
    await send('PUT', 'frozen')
    assert.equal((await run('repo', 'snapshot', 'files', 'march')).code, 0)
    await send('DELETE', 'frozen')
    await loseBlob(store, sha256(bodyOf('frozen')))
    assert.match(
      String((await runJob('backup')).error),
      /lacks published files that the primary had lost: march\/frozen\./,
    )
    assert.match(String((await runJob('backup-verify')).error), /lacks published files/)
    assert.match((await run('doctor', '--url', fleet.primaryUrl)).out, /old, and lacks published files: 1/)
    await send('PUT', 'frozen')
    assert.deepEqual([(await runJob('backup')).error, (await runJob('backup-verify')).error], [null, null])
  })

  it('misses the files that a snapshot keeps of a deleted repository, and none of its other files', async () => {
    // Blobs of this size are files of their own, so they can be lost without the rows of the snapshot.
    const large = (path: string): Buffer => Buffer.alloc(PACKED_BYTES + 1, `${path};`)
    const put = async (key: string, path: string): Promise<void> => {
      const request = { method: 'PUT', headers: { authorization: fleet.admin }, body: large(path) }
      assert.equal((await fetch(`${fleet.primaryUrl}/repository/${key}/${path}`, request)).status, 201)
    }
    await fleet.api('POST', '/api/v1/repositories', { key: 'old', format: 'generic' })
    await put('old', 'kept')
    assert.equal((await run('repo', 'snapshot', 'old', 'april')).code, 0)
    await put('old', 'freed')
    await fleet.api('DELETE', '/api/v1/repositories/old')
    await restart(async () => {
      for (const path of ['kept', 'freed']) await loseBlob(store, sha256(large(path)))
    })
    assert.match(String((await runJob('backup')).error), /had lost: april\/kept\./)
    const { code, out, err } = await run('storage', 'check')
    assert.equal(code, 7, out + err)
    assert.match(out, /^april: kept .* is missing; no node is connected$/m)
    assert.doesNotMatch(out, /freed|not published here/)
    for (const path of ['kept', 'freed']) await put('files', path)
    assert.deepEqual([(await runJob('storage-check')).error, (await runJob('backup')).error], [null, null])
  })

  it('raises no alarm at the start for a check that failed before it read a file', async () => {
    assert.match(String((await runJob('storage-check', { opener: randomUUID() })).error), /recovery key is not kept/)
    await restart()
    assert.equal(await isAlarmed(), false)
  })

  it('fails a backup that lacks an index of a snapshot, which only its source can build again', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'rpms', format: 'rpm' })
    assert.equal((await run('repo', 'snapshot', 'rpms', 'may')).code, 0)
    const index = await fetch(`${fleet.primaryUrl}/repository/may/repodata/repomd.xml`, {
      headers: { authorization: fleet.admin },
    })
    const body = Buffer.from(await index.arrayBuffer())
    await loseBlob(store, sha256(body))
    assert.match(String((await runJob('backup')).error), /had lost: may\/repodata\/repomd\.xml\./)
    const request = { method: 'PUT', headers: { authorization: fleet.admin }, body }
    assert.equal((await fetch(`${fleet.primaryUrl}/repository/files/index`, request)).status, 201)
    assert.equal((await runJob('backup')).error, null)
    await fleet.api('DELETE', '/api/v1/repositories/may')
  })

  /** Backup and check must both name a file whose bytes are lost, and pass again when these are back. */
  const assertMissed = async (body: Buffer, repository: string, path: string): Promise<void> => {
    await loseBlob(store, sha256(body))
    assert.ok(String((await runJob('backup')).error).includes(`had lost: ${repository}/${path}.`))
    const { code, out } = await run('storage', 'check')
    assert.deepEqual([code, out.includes(`${repository}: ${path} with`)], [7, true], out)
    const request = { method: 'PUT', headers: { authorization: fleet.admin }, body }
    assert.equal((await fetch(`${fleet.primaryUrl}/repository/files/${randomUUID()}`, request)).status, 201)
    assert.deepEqual([(await runJob('storage-check')).error, (await runJob('backup')).error], [null, null])
  }

  it('fails a backup and a check that lack an index of the snapshot of a virtual repository', async () => {
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'all',
      format: 'rpm',
      repo_type: 'virtual',
      members: ['rpms'],
    })
    assert.equal((await run('repo', 'snapshot', 'all', 'june')).code, 0)
    const index = await fetch(`${fleet.primaryUrl}/repository/june/repodata/repomd.xml.asc`, {
      headers: { authorization: fleet.admin },
    })
    await assertMissed(Buffer.from(await index.arrayBuffer()), 'june', 'repodata/repomd.xml.asc')
  })

  it('fails a backup and a check that lack a file which the rejection of its replacement would bring back', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'held', format: 'generic', allow_redeploy: true })
    const put = async (body: Buffer): Promise<void> => {
      const request = { method: 'PUT', headers: { authorization: fleet.admin }, body }
      assert.ok((await fetch(`${fleet.primaryUrl}/repository/held/tool`, request)).ok)
    }
    await put(bodyOf('approved'))
    assert.equal((await run('repo', 'update', 'held', '--quarantine')).code, 0)
    await put(bodyOf('waiting'))
    await assertMissed(bodyOf('approved'), 'held', 'tool')
  })

  it('fails a backup and a check that lack an uploaded list of advisories', async () => {
    const affected = [{ package: { ecosystem: 'npm', name: 'evil' }, versions: ['1.0.0'] }]
    const advisory = { id: 'MAL-2026-1', modified: '2026-01-01T00:00:00Z', affected }
    await writeFile(join(fleet.dir, 'malware.json'), JSON.stringify(advisory))
    // The list is alone in a new pack.
    await restart()
    assert.equal((await run('advisory', 'import', 'malware.json')).code, 0)
    const pack = join(store, 'packs', await newestPack())
    await restart(() => rename(pack, `${store}.pack`))
    assert.match(String((await runJob('backup')).error), /had lost: \(advisories\)\/files\./)
    const { code, out } = await run('storage', 'check')
    assert.match(out, /the advisories of the source files .* is missing; no node/)
    assert.equal(code, 7)
    await restart(() => rename(`${store}.pack`, pack))
    assert.deepEqual([(await runJob('storage-check')).error, (await runJob('backup')).error], [null, null])
  })

  it('keeps the alarm that a reader has raised over a restart, until the file is whole again', async () => {
    await send('PUT', 'flipped')
    const flipBack = await damageBlob(store, sha256(bodyOf('flipped')))
    await restart()
    assert.deepEqual([await isAlarmed(), await isServed('flipped'), await isAlarmed()], [false, false, true])
    await restart()
    assert.equal(await isAlarmed(), true)
    await restart(flipBack)
    assert.deepEqual([await isAlarmed(), (await runJob('backup')).error], [false, null])
  })

  it('notices a store that is gone as a whole, and backs up every file that it had to leave out', async () => {
    const paths = Array.from({ length: 1010 }, (_, number) => `many/${number}`)
    for (let at = 0; at < paths.length; at += 50)
      await Promise.all(paths.slice(at, at + 50).map((path) => send('PUT', path)))
    await restart(() => rename(store, `${store}.aside`))
    assert.equal(await isAlarmed(), true)
    assert.match(String((await runJob('backup')).error), /and 1007 more/)
    await restart(() => rm(store, { recursive: true }).then(() => rename(`${store}.aside`, store)))
    const { error, result } = await runJob('backup')
    assert.deepEqual([error, result?.absent], [null, 0])
    assert.ok((result?.added ?? 0) >= paths.length)
  })

  it('notices at the start that its store is an old copy, which lacks only the newest of many files', async () => {
    // This digest comes after those of the sample.
    const path = Array.from({ length: 100 }, (_, number) => `new-${number}`).find((one) => sha256(bodyOf(one)) > 'e')
    await restart(() => cp(store, `${store}.old`, { recursive: true }))
    assert.equal(await isAlarmed(), false)
    await send('PUT', path ?? assert.fail())
    await restart(() => rm(store, { recursive: true }).then(() => rename(`${store}.old`, store)))
    assert.equal(await isAlarmed(), true)
  })
})
