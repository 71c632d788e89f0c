import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { prepareReply, type UnpreparedIndex } from '../../../protocol/http/prepared.js'
import { isStream } from '../../../protocol/http/reply.js'
import { collect } from '../../../protocol/runtime/chunks.js'

const headers = { 'content-type': 'application/json' }

function prepare(body: UnpreparedIndex['body'], isGzipWanted: boolean, limitBytes: number) {
  return prepareReply({ headers, body, key: 'stone' }, { isGzipWanted, limitBytes })
}

async function* inParts(text: string): AsyncGenerator<string> {
  for (let at = 0; at < text.length; at += 1000) yield text.slice(at, at + 1000)
}

test('a cached page does not keep a larger shared buffer in memory', async () => {
  // Buffer.from takes this memory from a shared pool of 8 KiB.
  const body = Buffer.from('{"name":"stone"}'.repeat(100))
  for (const isGzipWanted of [false, true]) {
    const prepared = await prepare(body, isGzipWanted, 10_000)
    assert.ok('reply' in prepared)
    const kept = prepared.reply.body
    assert.equal(kept.buffer.byteLength, kept.byteLength)
    assert.deepEqual(isGzipWanted ? gunzipSync(kept) : Buffer.from(kept), body)
  }
})

test('an index that fits into the cache only when compressed is cached so, with the ETag that it would have anyway', async () => {
  const text = '{"name":"stone"}'.repeat(20_000)
  const [tight, roomy] = [await prepare(inParts(text), true, 10_000), await prepare(text, true, 1_000_000)]
  assert.ok('reply' in tight && 'reply' in roomy)
  assert.equal(gunzipSync(tight.reply.body).toString(), text)
  assert.deepEqual(tight.reply.headers, roomy.reply.headers)
})

test('an index that does not fit into the cache is streamed in the encoding that was asked for, with a weak ETag', async () => {
  const text = randomBytes(200_000).toString('hex')
  for (const isGzipWanted of [false, true]) {
    const reply = await prepare(inParts(text), isGzipWanted, 10_000)
    assert.ok(!('reply' in reply) && reply.body && isStream(reply.body))
    const sent = await collect(reply.body, 1_000_000)
    assert.equal((isGzipWanted ? gunzipSync(sent) : sent).toString(), text)
    assert.equal(reply.headers['content-encoding'], isGzipWanted ? 'gzip' : undefined)
    assert.match(reply.headers.etag ?? '', isGzipWanted ? /^W\/".*-gzip"$/ : /^W\/"[^"]{27}"$/)
  }
})

test('a failure while a large index is compressed reaches the caller', async () => {
  async function* failing(): AsyncGenerator<string> {
    yield* inParts('a'.repeat(200_000))
    throw new Error('the records are gone')
  }
  await assert.rejects(prepare(failing(), true, 10_000), /the records are gone/)
})
