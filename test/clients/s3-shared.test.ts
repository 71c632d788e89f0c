/** A primary that was restored beside its original, with the same settings, must not take the original's newer files for garbage. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { DECLARED } from '../../primary/features.js'
import { guard } from '../../primary/network/guard.js'
import { openStorage, type PrimaryStorage } from '../../primary/storage/open.js'
import { S3Bucket } from '../../primary/storage/s3/bucket.js'
import { bucketLocation } from '../../primary/storage/s3/location.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { Lifetime } from '../../protocol/runtime/lifetime.js'
import { cairn } from '../deploy/scripted.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { S3Service, s3Missing } from '../support/s3-service.js'

type PrimaryName = 'original' | 'copy' | 'trial'

const ALLOW = ['127.0.0.1']

describe('a bucket that a restored primary shares with its original', { ...s3Missing }, () => {
  let service: S3Service
  let dir: string
  let databases: Record<PrimaryName, TestDatabase>
  /** A blob that the original has stored after the backup. */
  let later: Digest

  const withStorage = async <T>(name: PrimaryName, use: (storage: PrimaryStorage) => Promise<T>): Promise<T> => {
    const storage = { place: service.url('files'), allow: ALLOW, cacheBytes: 1e9, redirects: false }
    const settings = { data: join(dir, name), databaseUrl: databases[name].url, storage, reverifySeconds: 3600 }
    const [log, now] = [logger('primary', 'silent'), () => new Date().toISOString()]
    const life = new Lifetime(() => undefined)
    const parts = { declared: DECLARED, log, life, now, role: undefined }
    return await life
      .begin(async () => use(await openStorage(settings as unknown as PrimarySettings, packageRoot(), parts)))
      .finally(() => life.close())
  }
  const run = (name: PrimaryName, words: string[], prefix = 'files') =>
    cairn([...words, '--data', name], {
      folder: dir,
      environment: {
        CAIRN_DATABASE_URL: databases[name].url,
        CAIRN_STORAGE: service.url(prefix),
        CAIRN_STORAGE_ALLOW: '127.0.0.1',
      },
    })

  before(async () => {
    service = await S3Service.start()
    dir = await mkdtemp(join(tmpdir(), 'cairn-shared-'))
    databases = { original: await testDatabase(), copy: await testDatabase(), trial: await testDatabase() }
    await mkdir(join(dir, 'original'))
    await writeFile(join(dir, 'original', 'version'), 'cairn primary 1\n')
    await withStorage('original', async () => undefined)
    const made = await run('original', ['backup', 'create', 'backups'])
    assert.equal(made.code, 0, made.err)
    const write = ({ blobs }: PrimaryStorage) => blobs.write(singleChunk(randomBytes(100)), { limit: 100 })
    later = (await withStorage('original', write)).digest
  })
  after(async () => {
    for (const database of Object.values(databases)) await database.close()
    await service.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('a trial copy is refused unless its prefix is empty', async () => {
    const refused = await run('trial', ['backup', 'restore', 'backups', '--trial'])
    assert.match(refused.err, /A trial copy cannot share/)
    assert.equal(refused.code, 5)
    const accepted = await run('trial', ['backup', 'restore', 'backups', '--trial'], 'trial')
    assert.equal(accepted.code, 0, accepted.err)
  })

  it('loses nothing to the copy until the original has been silent for a day', async () => {
    const restored = await run('copy', ['backup', 'restore', 'backups'])
    assert.equal(restored.code, 0, restored.err)
    await withStorage('copy', async ({ blobs }) => {
      await assert.rejects(blobs.expireUploads(Number.MAX_SAFE_INTEGER), /another database/)
      assert.ok(await blobs.has(later))
      await assert.rejects(blobs.delete(later), /another database/)
    })
    await withStorage('original', ({ blobs }) => blobs.expireUploads(0))

    const bucket = await S3Bucket.open({ location: bucketLocation(service.url('files')), guard: guard(ALLOW) })
    const note = JSON.parse((await bucket.text('user')) ?? '')
    const at = new Date(Date.parse(note.at) - 25 * 3_600_000).toISOString()
    await bucket.put('user', Buffer.from(JSON.stringify({ ...note, at })))
    bucket.close()
    assert.equal(await withStorage('copy', ({ blobs }) => blobs.delete(later)), true)
    await withStorage('original', ({ blobs }) => assert.rejects(blobs.expireUploads(0), /another database/))
  })
})
