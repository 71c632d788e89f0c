/** How a job shares its time with requests, on a clock that only the test moves. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { it } from 'node:test'
import { Worker } from 'node:worker_threads'
import { serve } from '../../../protocol/http/engine/server.js'
import { countRequest, GivingWay, giveWayTo } from '../../../protocol/runtime/giving-way.js'

/** A job beside requests that arrive at a steady rate. Its timers fire `lateMs` late. */
function simulatedJob(lateMs = 0, signal?: AbortSignal) {
  let [nowMs, arrived, perSecond] = [0, 0, 0]
  const rests: number[] = []
  const pass = (ms: number) => {
    nowMs += ms
    for (arrived += (ms * perSecond) / 1000; arrived >= 1; arrived--) countRequest()
  }
  const rest = async (ms: number) => {
    rests.push(ms)
    pass(ms > 0 ? ms + lateMs : 0)
  }
  const pace = new GivingWay(signal, { nowMs: () => nowMs, rest })
  /** Works for ten seconds in all, and returns how many times as long that took. */
  const slowdown = async (rate: number, stepMs = 0.125) => {
    const beganMs = nowMs
    perSecond = rate
    for (let workedMs = 0; workedMs < 10_000; workedMs += stepMs) {
      pass(stepMs)
      if (pace.isDue) await pace.pause()
    }
    return Number(((nowMs - beganMs) / 10_000).toFixed(1))
  }
  return { pace, rests, pass, slowdown }
}

it('a job in an idle process never rests, but lets the event loop turn twice in each millisecond', async () => {
  const { slowdown, rests } = simulatedJob()
  assert.equal(await slowdown(0), 1)
  assert.equal(rests.length, 20_000)
})

it('a job rests longer the more requests arrive, and keeps a tenth of the time under any load', async () => {
  const found: number[] = []
  for (const perSecond of [5, 50, 200, 1000, 20_000]) found.push(Math.round(await simulatedJob().slowdown(perSecond)))
  assert.deepEqual(found, [1, 2, 5, 10, 10])
})

it('a job keeps its tenth of the time when timers fire late', async () => {
  assert.equal(Math.round(await simulatedJob(20).slowdown(1000)), 10)
})

it('a job has all the time again once the requests have ended', async () => {
  const { slowdown } = simulatedJob()
  await slowdown(1000)
  assert.equal(await slowdown(0), 1)
})

it('a job whose steps take long rests for 50 ms after each', async () => {
  assert.equal(await simulatedJob().slowdown(1000, 500), 1.1)
})

it('a pause throws the reason why the job was stopped', async () => {
  const { pace } = simulatedJob(0, AbortSignal.abort(new Error('stopped')))
  await assert.rejects(pace.pause(), /stopped/)
})

it('a job gives way to the requests of an HTTP port', async (t) => {
  const options = { host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }
  const server = await serve(options, async () => ({ status: 204, headers: {} }))
  t.after(() => server.close())
  const { pace, pass, rests } = simulatedJob()
  await fetch(server.url)
  pass(100)
  await pace.pause()
  assert.ok((rests[0] ?? 0) >= 20, `${rests}`)
})

it('a job in a thread of a worker gives way to the requests of the primary', async (t) => {
  giveWayTo(0)
  t.after(() => giveWayTo(0))
  const job = `
    const { parentPort, workerData } = require('node:worker_threads')
    import(workerData).then(({ GivingWay }) => {
      let nowMs = 0
      const pace = new GivingWay(undefined, { nowMs: () => nowMs, rest: async (ms) => parentPort.postMessage(ms) })
      parentPort.on('message', (ms) => ((nowMs = ms), pace.pause())).postMessage('ready')
    })`
  const workerData = new URL('../../../protocol/runtime/giving-way.js', import.meta.url).href
  const thread = new Worker(job, { eval: true, workerData })
  t.after(() => thread.terminate())
  await once(thread, 'message')
  giveWayTo(1000)
  thread.postMessage(100)
  assert.deepEqual(await once(thread, 'message'), [50])
})
