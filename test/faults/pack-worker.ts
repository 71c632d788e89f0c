/**
 * Run by packs.test.ts as `pack-worker <folder>`, with a failpoint. It writes, renews and deletes small blobs, compacts the packs and
 * unpacks them, and prints `kept N` for each acknowledged blob that it will never delete. Blob N has the bytes of `numberedBlob`.
 */
import { writeSync } from 'node:fs'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { numberedBlob } from '../support/stored-blobs.js'

const COUNT = 300

const blobs = new DiskBlobs(process.argv[2] ?? '')
const write = (number: number) => blobs.write(singleChunk(numberedBlob(number)), { limit: 1e6 })
await blobs.start()
const written = await Promise.all(Array.from({ length: COUNT }, (_, number) => write(number)))
for (let number = 0; number < COUNT; number += 2) writeSync(1, `kept ${number}\n`)
await Promise.all([0, 2, 4].map(write))
await Promise.all(written.filter((_, number) => number % 2 === 1).map(({ digest }) => blobs.delete(digest)))
await blobs.compact()
await blobs.unpack()
await blobs.close()
