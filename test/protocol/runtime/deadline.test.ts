import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, it } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { deadline } from '../../../protocol/runtime/deadline.js'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

describe('deadlines', () => {
  it('a deadline expires even if only its listener refers to it, alone and combined with other signals', async () => {
    const never = new AbortController()
    const aborted = Array.from({ length: 20 }, (_, i) => {
      const signal = i % 2 === 0 ? deadline(200) : AbortSignal.any([never.signal, deadline(200, never.signal)])
      return new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
    })
    const collecting = setInterval(collectGarbage, 20)
    await Promise.all(aborted).finally(() => clearInterval(collecting))
  })

  it('a deadline that nobody listens to stays expired after a garbage collection', async () => {
    const signal = deadline(10, new AbortController().signal)
    await new Promise((resolve) => setTimeout(resolve, 20))
    // The first collection may still find the sources on the stack.
    for (let i = 0; i < 5; i++) {
      await new Promise((resolve) => setImmediate(resolve))
      collectGarbage()
    }
    assert.ok(signal.aborted)
  })

  it('an expired deadline leaves nothing in memory, although the signal that it followed lives on', async () => {
    const lasting = new AbortController()
    const expired = Array.from({ length: 20 }, () => new WeakRef(deadline(1, lasting.signal)))
    await new Promise((resolve) => setTimeout(resolve, 20))
    for (let i = 0; i < 5; i++) {
      await new Promise((resolve) => setImmediate(resolve))
      collectGarbage()
    }
    assert.equal(expired.filter((signal) => signal.deref()).length, 0)
    assert.equal(getEventListeners(lasting.signal, 'abort').length, 0)
  })

  it('a deadline still follows a signal after an earlier deadline on that signal has expired', async () => {
    const stop = new AbortController()
    deadline(1, stop.signal)
    const later = deadline(60_000, stop.signal)
    await new Promise((resolve) => setTimeout(resolve, 20))
    stop.abort(new Error('enough'))
    assert.deepEqual([later.reason, deadline(60_000, stop.signal).reason], [stop.signal.reason, stop.signal.reason])
  })

  it('a deadline aborts with a timeout error, unless another signal is aborted first', async () => {
    const stop = new AbortController()
    const signal = deadline(60_000, stop.signal)
    stop.abort(new Error('enough'))
    assert.equal((signal.reason as Error).message, 'enough')
    const late = deadline(1)
    const waiting = setInterval(() => undefined, 1000)
    await new Promise<void>((resolve) => late.addEventListener('abort', () => resolve()))
    clearInterval(waiting)
    assert.equal((late.reason as Error).name, 'TimeoutError')
  })
})
