/** Backups in a bucket of a real S3 service that fails at times, and restores from it: into a Postgres of one's own, and of a primary whose files are in a bucket. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { BucketFiles } from '../../primary/backups/place/bucket.js'
import { guard } from '../../primary/network/guard.js'
import { S3Bucket } from '../../primary/storage/s3/bucket.js'
import { bucketLocation } from '../../primary/storage/s3/location.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { chunked } from '../contracts/blobs.js'
import { vaultFilesContract } from '../contracts/vault-files.js'
import { cairn } from '../deploy/scripted.js'
import { Book } from '../support/book.js'
import { testDatabase } from '../support/postgres.js'
import { processFleet } from '../support/processes.js'
import { type S3Fault, S3Service, s3Missing } from '../support/s3-service.js'

const MIB = 1024 * 1024
const FAULTS: (S3Fault | undefined)[] = ['slow-down', 'reset-request', 'unanswered', 'reset-answer']

describe('backups in a bucket whose service fails at times', { ...s3Missing }, () => {
  let service: S3Service
  before(async () => {
    service = await S3Service.start()
    let asked = 0
    service.fault = () => (++asked % 7 === 0 ? FAULTS[(asked / 7) % FAULTS.length] : undefined)
  })
  after(() => service.close())
  vaultFilesContract(() => BucketFiles.open(service.url('files'), ['127.0.0.1']))

  it('backups have files that need more parts than an object may have', async () => {
    const files = await BucketFiles.open(service.url('long'), ['127.0.0.1'], { mostParts: 3 })
    const bytes = randomBytes(30 * MIB)
    await files.write('a/long', chunked(bytes, MIB))
    await files.write('a/next', chunked(randomBytes(10), MIB))
    assert.ok((await collect(files.read('a/long'))).equals(bytes))
    const listed = async () => {
      const paths: string[] = []
      for await (const { path } of files.list('a')) paths.push(path)
      return paths
    }
    assert.deepEqual(await listed(), ['a/long', 'a/next'])
    await files.delete('a/long')
    assert.deepEqual(await listed(), ['a/next'])
    const left = await S3Bucket.open({ location: bucketLocation(service.url('long')), guard: guard(['127.0.0.1']) })
    const keys: string[] = []
    for await (const { key } of left.list('')) keys.push(key)
    assert.deepEqual(keys, ['a/next'])
    left.close()
    await files.close()
  })

  it('restore a primary whose files are in a bucket, into a Postgres of one’s own and in place', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'cairn-place-'))
    const database = await testDatabase()
    const storage = { place: service.url('store'), allow: ['127.0.0.1'], cacheBytes: 1e9, redirects: false }
    const fleet = await processFleet({ primary: { storage } })
    try {
      const { data } = fleet.primary.settings
      await writeFile(join(data, 'version'), 'cairn primary 1\n')
      const environment = { CAIRN_BACKUP: service.url('backups'), CAIRN_STORAGE_ALLOW: '127.0.0.1' }
      const connected = { CAIRN_URL: fleet.primary.url, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
      const run = async (args: string[], more: Record<string, string> = {}) => {
        const ran = await cairn(args, { folder: dir, environment: { ...environment, ...more } })
        assert.equal(ran.code, 0, ran.err)
        return ran.out
      }
      await run(['recovery', 'create', '--out', 'recovery.key'], connected)
      const book = await Book.open(fleet.api, fleet.admin)
      for (const size of [10, 20_000_000]) await book.put(fleet.primary.url, `file-${size}`, randomBytes(size))
      await run(['backup', 'create', '--data', data])
      await run(['backup', 'verify'])
      const restore = ['backup', 'restore', '--data', 'copy', '--recovery-key-file', 'recovery.key', '--json']
      const restored = JSON.parse(await run(restore, { CAIRN_DATABASE_URL: database.url })) as Record<string, unknown>
      assert.deepEqual([restored.copied, restored.blobs], [2, { blobs: 0, fetched: 0, missing: [] }])
      const client = new pg.Client({ connectionString: database.url })
      await client.connect()
      const { rows } = await client.query("select name from record where kind = 'file' and until is null order by 1")
      await client.end()

      // A backup without files leaves them in their bucket.
      await run(['backup', 'create', 'small', '--no-blobs', '--data', data])
      const small = await run(['backup', 'restore', 'small', '--data', 'elsewhere', '--json'])
      const { copied, blobs } = JSON.parse(small) as Record<string, unknown>
      assert.deepEqual([copied, blobs], [0, { blobs: 0, fetched: 0, missing: [] }])

      // The primary's own files stay in their bucket when it goes back.
      const later = await book.put(fleet.primary.url, 'later', randomBytes(1000))
      await fleet.primary.kill('SIGTERM')
      await run(['backup', 'restore', '--data', data, '--recovery-key-file', 'recovery.key', '--in-place'])
      await rm(join(data, 'cache'), { recursive: true, force: true })
      await fleet.primary.start()
      book.attempts.splice(book.attempts.indexOf(later), 1)
      await book.check(fleet.primary.url)
      for (const folder of ['blobs', 'packs'])
        assert.deepEqual(await readdir(join(data, 'store', folder)).catch(() => []), [])
      assert.deepEqual(rows, [{ name: 'file-10' }, { name: 'file-20000000' }])
    } finally {
      await fleet.close()
      await database.close()
      await rm(dir, { recursive: true, force: true })
    }
  })
})
