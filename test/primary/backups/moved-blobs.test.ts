import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Sealing } from '../../../primary/backups/sealing.js'
import { DISK } from '../../../primary/storage/content/place.js'
import { rawOf } from '../../../protocol/contract/recovery/sealed.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { damageBlob, numberedBlob } from '../../support/stored-blobs.js'

test('a backup follows small blobs that the primary moves meanwhile, and tells deleted ones from damaged ones', async (t) => {
  const data = await mkdtemp(join(tmpdir(), 'cairn-moved-'))
  const blobs = new DiskBlobs(join(data, 'store'))
  await blobs.start()
  const threads = new Sealing({
    place: join(data, 'backups'),
    allow: [],
    content: { place: DISK, data, allow: [], database: '' },
    key: 'key',
    usesPacks: true,
    sealing: rawOf(generateKeyPairSync('x25519').publicKey).toString('base64url'),
  })
  t.after(async () => {
    await threads.end()
    await blobs.close()
    await rm(data, { recursive: true, force: true })
  })
  const write = (number: number) => blobs.write(singleChunk(numberedBlob(number)), { limit: 1e6 })
  const stored = await Promise.all(Array.from({ length: 100 }, (_, number) => write(number)))
  assert.deepEqual(await threads.add(stored.slice(0, 1)), ['added'])

  await Promise.all(stored.slice(4).map(({ digest }) => blobs.delete(digest)))
  await blobs.compact()
  await write(2)
  await damageBlob(join(data, 'store'), stored[3]?.digest ?? assert.fail())
  assert.deepEqual(await threads.add(stored.slice(1, 5)), ['added', 'added', 'damaged', 'absent'])
})
