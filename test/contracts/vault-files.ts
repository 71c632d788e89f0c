/** What every place for backups does. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { after, before, it } from 'node:test'
import type { VaultFiles } from '../../primary/backups/place/files.js'
import { withVaultLock } from '../../primary/backups/place/lock.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const LARGE = 9_000_000

function read(files: VaultFiles, path: string): Promise<Buffer> {
  return collect(files.read(path))
}

export function vaultFilesContract(open: () => Promise<VaultFiles>): void {
  let files: VaultFiles
  before(async () => {
    files = await open()
  })
  after(() => files.close())

  it('gives back small, large and empty files, and lists them in order', async () => {
    const written = new Map([0, 1, LARGE].map((size) => [`a/${size}`, randomBytes(size)]))
    for (const [path, bytes] of written) await files.write(path, singleChunk(bytes))
    await files.write('b/other', singleChunk(randomBytes(3)))
    await files.settle()
    for (const [path, bytes] of written) assert.ok((await read(files, path)).equals(bytes), path)
    const listed: string[] = []
    for await (const { path } of files.list('a')) listed.push(path)
    assert.deepEqual(listed, ['a/0', 'a/1', `a/${LARGE}`])
  })

  it('gives back a part of a file, and lists its size', async () => {
    const bytes = randomBytes(1000)
    await files.write('e/part', singleChunk(bytes))
    await files.settle()
    assert.deepEqual(await collect(files.read('e/part', { start: 10, end: 900 })), bytes.subarray(10, 900))
    const sizes: number[] = []
    for await (const { size } of files.list('e')) sizes.push(size)
    assert.deepEqual(sizes, [1000])
  })

  it('leaves no file when the source of its bytes fails', async () => {
    const broken = async function* () {
      yield randomBytes(LARGE)
      throw new Error('the source failed')
    }
    await assert.rejects(files.write('c/broken', broken()), /the source failed/)
    assert.equal(await files.has('c/broken'), false)
    await assert.rejects(read(files, 'c/broken'), { kind: 'missing' })
  })

  it('removes files, also twice', async () => {
    await files.write('d/gone', singleChunk(randomBytes(3)))
    for (const _ of [1, 2]) await files.delete('d/gone')
    assert.equal(await files.has('d/gone'), false)
  })

  it('lets backups be made side by side, but not while others are removed', async () => {
    await withVaultLock(files, 'write', async () => {
      await withVaultLock(files, 'read', async () => undefined)
      await assert.rejects(
        withVaultLock(files, 'prune', async () => undefined),
        { kind: 'unavailable', code: 'backups_in_use' },
      )
    })
    await withVaultLock(files, 'prune', async () => {
      await assert.rejects(
        withVaultLock(files, 'write', async () => undefined),
        { code: 'backups_in_use' },
      )
    })
  })

  it('keeps the lock of a process that cannot be seen from here, although its container has the same host name', async () => {
    const lock = `locks/write-0123456789ab-2147483646-${hostname().replace(/[^\w.]/g, '_')}`
    await files.write(lock, singleChunk(new Uint8Array(0)))
    await files.settle()
    await assert.rejects(
      withVaultLock(files, 'prune', async () => undefined),
      { code: 'backups_in_use' },
    )
    await files.delete(lock)
  })

  it('can be read where nothing can be written', async () => {
    const readOnly = Object.assign(Object.create(files) as VaultFiles, {
      write: () => Promise.reject(new RegistryError('unavailable', 'The disk that holds the backups is read-only')),
    })
    assert.equal(await withVaultLock(readOnly, 'read', async () => 'read'), 'read')
    await assert.rejects(
      withVaultLock(readOnly, 'write', async () => undefined),
      /read-only/,
    )
  })
}
