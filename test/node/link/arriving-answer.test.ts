/** When the primary lets a node wait for the record of an upstream's file, and when it sends the bytes. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { arrivingAnswer } from '../../../primary/fleet/arriving.js'
import { ARRIVING_HEADERS, type ArrivingAsk } from '../../../protocol/contract/wire/arriving.js'
import { Arrival } from '../../../protocol/stores/arrival.js'
import { hashBody } from '../../../protocol/stores/blobs/hashing.js'

const [SIZE, HEAD] = [2_000_000, 200_000]
/** The line needs ten seconds for the file. */
const THIN = { from: 0, rate: SIZE / 10 }

/** The first tenth of the file has taken `ms`. The rest comes once the answer has begun to wait for it. */
async function answerTo(ask: ArrivingAsk, ms: number, size: number | undefined): Promise<string | undefined> {
  const rest = Promise.withResolvers<void>()
  async function* body(): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(HEAD)
    await rest.promise
    yield Buffer.alloc(SIZE - HEAD)
  }
  const take = async (chunks: AsyncIterable<Uint8Array>) => {
    const { stored } = await hashBody(chunks, { limit: SIZE })
    return { ...stored, path: 'f', package: 'f', version: '', publishedAt: '' }
  }
  const arrival = new Arrival({ size, body: body(), take, open: () => assert.fail() })
  Object.defineProperty(arrival, 'progress', { value: { bytes: HEAD, ms } })
  await arrival.begun()
  setImmediate(rest.resolve)
  const answer = await arrivingAnswer(arrival, ask)
  return 'digest' in answer ? 'record' : answer.headers[ARRIVING_HEADERS.body]
}

const CASES: [string, ArrivingAsk, number, string][] = [
  ['waits for the record if the upstream is faster than its line', THIN, 100, 'record'],
  ['of the previous version waits for the record too', { rate: THIN.rate }, 100, 'record'],
  ['gets the bytes at once if the upstream is slower than its line', THIN, 3000, 'bytes'],
  ['gets the bytes at once if its line is fast', { from: 0 }, 100, 'bytes'],
  ['gets the bytes at once if the file is too small for a patch', { ...THIN, least: SIZE + 1 }, 100, 'bytes'],
  [
    'that has more than a thirty-second of the file gets the rest as it is',
    { ...THIN, from: (SIZE / 30) | 0 },
    100,
    'bytes',
  ],
  ['gets only hashes if its neighbour fetches the file', { ...THIN, near: 1 }, 3000, 'hashes'],
]
for (const [behaviour, ask, ms, expected] of CASES)
  it(`a node ${behaviour}`, async () => assert.equal(await answerTo(ask, ms, SIZE), expected))

it('a file of unknown size that turns out too small for a patch is sent in the same reply', async () => {
  assert.equal(await answerTo({ ...THIN, least: SIZE + 1 }, 100, undefined), 'bytes')
})
