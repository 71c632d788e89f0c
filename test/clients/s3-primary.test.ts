/**
 * A primary whose files are in a bucket of a real S3 service: killed at the steps of a publish, and while the files move there and back.
 * Only a primary that is to be killed runs in a process of its own.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import { cairn } from '../deploy/scripted.js'
import { BOOK_REPOSITORIES, Book, sha256 } from '../support/book.js'
import { primaryAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { Part } from '../support/processes.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { loseBlob } from '../support/stored-blobs.js'

const STEPS: Failpoint[] = ['blob-renamed', 'names-synced', 'committed']
/** Uploaded in parts. */
const LARGE = 9 * 1024 * 1024

interface Job {
  id: string
  state: string
  error: string | null
}

describe('a primary with its files in a bucket', { ...s3Missing }, () => {
  let service: S3Service
  let dir: string
  let settings: PrimarySettings
  let fleet: TestFleet
  /** The same primary as that of the fleet, while that one is stopped. */
  let spawned: Part
  let book: Book
  let round = 0

  before(async () => {
    service = await S3Service.start()
    const storage = { place: service.url('first'), allow: ['127.0.0.1'], cacheBytes: 1024 ** 3, redirects: false }
    dir = await mkdtemp(join(tmpdir(), 'cairn-in-bucket-'))
    settings = await primaryAt(dir, { storage })
    spawned = new Part('primary', settings)
    fleet = await testFleet({ nodes: 1, primary: settings })
    book = await Book.open(fleet.api, fleet.admin)
  })
  after(async () => {
    await spawned.kill()
    await fleet.close()
    await service.close()
    await rm(dir, { recursive: true, force: true })
  })

  const load = async (): Promise<void> => {
    const url = fleet.primaryUrl
    const name = `round-${++round}`
    await Promise.all([
      book.publish(url, 'grown', `1.${round}.0`),
      book.publish(url, name, '1.0.0', 300_000),
      book.put(url, `small-${name}`, randomBytes(1000)),
      book.put(url, `large-${name}`, randomBytes(LARGE)),
    ])
  }
  /** Afterwards, every byte has to come from the bucket. */
  const restart = async (changed: Partial<PrimarySettings['storage']> = {}): Promise<void> => {
    await fleet.stopPrimary()
    await rm(join(settings.data, 'cache'), { recursive: true, force: true })
    await fleet.startPrimary({ storage: { ...settings.storage, ...changed } })
  }
  const move = async (to: string): Promise<string> =>
    ((await fleet.api('POST', '/api/v1/jobs', { kind: 'storage-move', input: { to } })) as Job).id
  const job = async (id: string): Promise<Job> => (await fleet.api('GET', `/api/v1/jobs/${id}`)) as Job
  const done = async (id: string): Promise<Job> => {
    await until(async () => !['waiting', 'running'].includes((await job(id)).state))
    const ended = await job(id)
    assert.equal(ended.error, null)
    return ended
  }

  it('loses no publish that it has acknowledged just before it is killed', async () => {
    await fleet.stopPrimary()
    await spawned.start()
    await load()
    await spawned.kill()
    assert.deepEqual(book.acknowledged(), book.attempts)
    await restart()
    await book.check(fleet.primaryUrl)
  })

  for (const step of STEPS)
    it(`loses no acknowledged publish when it is killed at the step "${step}"`, async () => {
      await fleet.stopPrimary()
      await spawned.start(step)
      await load()
      await spawned.ended()
      assert.equal(spawned.exit, 'SIGKILL')
      await restart()
      await book.check(fleet.primaryUrl)
    })

  it('serves through a node what was published', async () => {
    await load()
    await fleet.settled()
    await book.check(fleet.nodeUrls[0] ?? '')
  })

  it('starts without the bucket, serves what it has read recently, and accepts nothing', async () => {
    const bytes = randomBytes(1000)
    await book.put(fleet.primaryUrl, 'recent', bytes)
    await fleet.stopPrimary()
    service.fault = () => 'slow-down'
    await fleet.startPrimary()
    const reply = await fetch(`${fleet.primaryUrl}/repository/${BOOK_REPOSITORIES.generic}/recent`)
    assert.equal(sha256(new Uint8Array(await reply.arrayBuffer())), sha256(bytes))
    assert.equal((await book.put(fleet.primaryUrl, 'refused', randomBytes(1000))).outcome, 503)
    const ready = await fetch(`${fleet.primaryUrl}/ready`)
    assert.equal(ready.status, 200)
    assert.match(await ready.text(), /bucket .*Publishing fails/)
    service.fault = () => undefined
    assert.equal((await book.put(fleet.primaryUrl, 'accepted', randomBytes(1000))).outcome, 'acknowledged')
  })

  it('keeps no files on its disk but the cache', async () => {
    const stored = await readdir(join(settings.data, 'store'), { recursive: true, withFileTypes: true })
    assert.deepEqual(
      stored.filter((entry) => entry.isFile() && !entry.parentPath.endsWith('/lock')),
      [],
    )
  })

  it('sends clients to the bucket for large files that are not cached, if that is allowed', async () => {
    await restart({ redirects: true })
    const large = book.acknowledged().find(({ name }) => name.startsWith('large-'))
    assert.ok(large)
    const url = `${fleet.primaryUrl}/repository/${BOOK_REPOSITORIES.generic}/${large.name}`
    const sent = await fetch(url, { redirect: 'manual' })
    assert.equal(sent.status, 307)
    const got = await fetch(sent.headers.get('location') ?? '')
    assert.equal(sha256(new Uint8Array(await got.arrayBuffer())), large.digest)
    const asked = await fetch(url, { headers: { 'if-none-match': `"${large.digest}"` } })
    assert.equal(asked.status, 304)
    const forwarded = await fetch(url, { redirect: 'manual', headers: { 'x-cairn-node': 'any' } })
    assert.equal(sha256(new Uint8Array(await forwarded.arrayBuffer())), large.digest)
    for (const name of ['content-type', 'content-disposition', 'cache-control'])
      assert.equal(got.headers.get(name), (await fetch(url, { method: 'HEAD' })).headers.get(name))
    await book.check(fleet.primaryUrl)
    await restart()
  })

  it('a move to a bucket that does not exist fails at once, and says why', async () => {
    const id = await move(service.url('x').replace('//cairn/', '//another/'))
    await until(async () => (await job(id)).error !== null)
    const { state, error } = await job(id)
    assert.equal(state, 'failed')
    assert.match(error ?? '', /NoSuchBucket/)
  })

  it('moves its files to the disk while it is used, and then needs no bucket', async () => {
    const id = await move('disk')
    await load()
    await done(id)
    service.fault = () => 'slow-down'
    await load()
    // The setting that allowed the address of the bucket is not needed either.
    await restart({ allow: [] })
    await book.check(fleet.primaryUrl)
    await restart()
    service.fault = () => undefined
  })

  it('does not switch to a bucket that would lack a published file, and names the file', async () => {
    const bytes = randomBytes(1000)
    const { digest } = await book.put(fleet.primaryUrl, 'mislaid', bytes)
    await loseBlob(join(settings.data, 'store'), digest)
    const id = await move(service.url('incomplete'))
    await until(async () => !['waiting', 'running'].includes((await job(id)).state))
    assert.match((await job(id)).error ?? '', /^The files stay at disk, .*: \S+\/mislaid\. /)
    await book.put(fleet.primaryUrl, 'mislaid', bytes)
  })

  it('moves its files to another bucket while it is used', async () => {
    const to = service.url('second')
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    const moving = cairn(['storage', 'move', '--to', to], { folder: fleet.dir, environment })
    await load()
    const { code, out, err } = await moving
    assert.equal(code, 0, err)
    assert.match(out, /^The files are at s3:\/\/cairn\/second.* \([1-9]\d* copied, [\d.]+ MiB\)$/m)
    await load()
    for (const folder of ['blobs', 'packs']) await rm(join(settings.data, 'store', folder), { recursive: true })
    await restart()
    await book.check(fleet.primaryUrl)
  })
})
