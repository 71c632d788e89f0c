/** How often a body that breaks off is requested again. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { collect } from '../../../protocol/runtime/chunks.js'
import { interruption, resumed } from '../../../protocol/stores/blobs/resumed.js'

/** Each request brings `bytes` and then fails, until the body has `size`. Returns the pauses. */
function breaking(size: number, bytes: number, error: Error): { body: AsyncIterable<Uint8Array>; pauses: number[] } {
  const pauses: number[] = []
  async function* from(at: number): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(bytes)
    if (at + bytes < size) throw error
  }
  const pause = async (ms: number) => pauses.push(ms)
  return { pauses, body: resumed({ start: 0, open: async (at) => from(at), isPassing: () => true, pause }) }
}

it('a body that gains next to nothing is given up after four more attempts', async () => {
  const { body, pauses } = breaking(1000, 1, new Error('broke off'))
  await assert.rejects(collect(body), /broke off/)
  assert.deepEqual(pauses, [250, 1000, 4000])
})

it('a body goes on without a pause as long as it makes progress, or is only interrupted', async () => {
  for (const [bytes, error] of [[100_000, new Error('broke off')] as const, [1, interruption()] as const]) {
    const { body, pauses } = breaking(20 * bytes, bytes, error)
    assert.equal((await collect(body)).length, 20 * bytes)
    assert.deepEqual(pauses, [])
  }
})
