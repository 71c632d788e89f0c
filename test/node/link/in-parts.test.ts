/** A range that is fetched over several lanes. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type GetRange, inParts } from '../../../node/link/in-parts.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'

const file = randomBytes(4 * 1024 * 1024 + 17)
const whole = { start: 0, end: file.length }

describe('a range in parts', () => {
  it('the bytes keep their order although the first part arrives last', async () => {
    let asked = 0
    const get: GetRange = async ({ start, end }) => {
      asked++
      while (start === 5 && asked < 17) await setImmediate()
      return singleChunk(file.subarray(start, end))
    }
    assert.ok((await collect(inParts({ start: 5, end: file.length }, 4, get, undefined))).equals(file.subarray(5)))
  })

  it('a part that fails ends the range after the bytes before it, and cancels the others', async () => {
    const signals: (AbortSignal | undefined)[] = []
    const get: GetRange = async ({ start, end }, signal) => {
      signals.push(signal)
      if (start === 512 * 1024) throw new Error('broke off')
      return singleChunk(file.subarray(start, end))
    }
    let received = 0
    await assert.rejects(async () => {
      for await (const chunk of inParts(whole, 4, get, undefined)) received += chunk.length
    }, /broke off/)
    assert.equal(received, 512 * 1024)
    assert.ok(signals.every((signal) => signal?.aborted))
  })
})
