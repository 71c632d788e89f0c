/** Messages from a later version of Cairn: unknown parts are skipped, refused by name, or preserved. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeChange, leafOf } from '../../../protocol/contract/log/entry.js'
import { decodeFrames, encodeFrame, type LogFrame } from '../../../protocol/contract/wire/feed.js'
import { decodeRange, decodeRangeAsk, encodeRange } from '../../../protocol/contract/wire/range.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'

const entry: LogFrame = {
  type: 'item',
  item: {
    number: 7,
    salt: Buffer.alloc(16, 1),
    body: Buffer.from('{"kind":"bless","scope":"s","at":"2030-01-01T00:00:00Z","halo":{"rays":12}}'),
  },
}

/** A frame of a type that does not exist yet. */
function unknownFrame(type = 99): Buffer {
  const payload = Buffer.from('of a later version')
  const header = Buffer.alloc(5)
  header.writeUInt32BE(payload.length + 1)
  header[4] = type
  return Buffer.concat([header, payload])
}

async function read(...parts: Buffer[]): Promise<LogFrame[]> {
  const frames: LogFrame[] = []
  for await (const frame of decodeFrames(singleChunk(Buffer.concat(parts)))) frames.push(frame)
  return frames
}

test('frames of an unknown type are skipped, and those around them are decoded', async () => {
  const note: LogFrame = { type: 'checkpoint', note: 'signed' }
  assert.deepEqual(await read(unknownFrame(), encodeFrame(entry), unknownFrame(200), encodeFrame(note)), [entry, note])
})

test('a notice keeps its unknown fields, and one that is not an object is empty', async () => {
  const notice = { heartbeat: true, weather: { clouds: 3 } }
  assert.deepEqual(await read(encodeFrame({ type: 'notice', notice })), [{ type: 'notice', notice }])
  const header = Buffer.from([0, 0, 0, 2, 4])
  assert.deepEqual(await read(Buffer.concat([header, Buffer.from('7')])), [{ type: 'notice', notice: {} }])
})

test('a change of an unknown kind is hashed and passed on unchanged', async () => {
  const [frame] = await read(encodeFrame(entry))
  assert.ok(frame?.type === 'item' && entry.type === 'item')
  assert.deepEqual(leafOf(frame.item), leafOf(entry.item))
  assert.ok('body' in frame.item)
  assert.deepEqual([decodeChange(frame.item.body).kind, decodeChange(frame.item.body).scope], ['bless', 's'])
})

test('unknown fields in requests for and answers with parts of the log are ignored', async () => {
  const ask = { length: 8, start: 0, count: 8 }
  const more = Buffer.from(JSON.stringify({ ...ask, colour: 'green' }))
  assert.deepEqual(decodeRangeAsk(more), ask)
  const answer = { count: 1, proof: Buffer.alloc(32), items: entry.type === 'item' ? [entry.item] : [], note: 'signed' }
  assert.deepEqual(await decodeRange(await encodeRange(answer)), answer)
})
