/**
 * Run by killed.test.ts: `killed-node <folder> <log> <least>` continues applying a log and filling a cache where it was killed, and prints
 * its position. `least` is the position that it printed last time.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Replica } from '../../node/replica/replica.js'
import type { LogItem } from '../../protocol/contract/log/entry.js'
import { decodeFrames } from '../../protocol/contract/wire/feed.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { hashBody } from '../../protocol/stores/blobs/hashing.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { blobOf } from './blob-of.js'

const [folder = '', log = '', least = '0'] = process.argv.slice(2)
const { fleet, publicKey } = JSON.parse(await readFile(`${log}.key`, 'utf8')) as { fleet: string; publicKey: string }
const replica = await Replica.open({
  dir: join(folder, 'replica'),
  fleet,
  publicKey: Buffer.from(publicKey, 'base64url'),
  onAlarm: (sentence) => process.stderr.write(`${sentence}\n`),
})
if (replica.head.number < Number(least)) throw new Error(`${replica.head.number} is less than ${least}`)
const cache = await Cache.open(join(folder, 'cache'), { limit: 1e9 })
let items: LogItem[] = []
for await (const frame of decodeFrames(singleChunk(await readFile(log)))) {
  if (frame.type === 'item' && frame.item.number > replica.head.number) items.push(frame.item)
  if (frame.type !== 'checkpoint' || items.length === 0) continue
  const [verdict] = await Promise.all([replica.receive(items, frame.note), keep(items[0]?.number ?? 0)])
  if (verdict !== 'applied') throw new Error(verdict)
  items = []
  process.stdout.write(`${replica.head.number}\n`)
}
await cache.close()
await replica.close()

async function keep(number: number): Promise<void> {
  const bytes = blobOf(number)
  const { stored } = await hashBody(singleChunk(bytes), { limit: bytes.length })
  await cache.keep(stored, bytes)
}
