/** Models that have the same weights at the hub. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { status } from '../../support/upstream.js'
import { HubServer } from './hub-server.js'

const weights = randomBytes(2 * 1024 * 1024)

describe('a mirrored fork of a model', () => {
  let fleet: MemoryFleet
  let hub: HubServer
  let forkPath: string
  const hasWeights = async (name: string, key = 'hub') => {
    const reading = fleet.client('node')(`/repository/${key}/${name}/resolve/main/w`)
    const bytes = await reading.then((reply) => reply.arrayBuffer()).catch(() => new ArrayBuffer(0))
    return weights.equals(Buffer.from(bytes))
  }
  const wholeDownloads = () => hub.storage.asked.filter(({ headers }) => headers.range === undefined).length

  beforeEach(async () => {
    ;[fleet, hub] = await Promise.all([MemoryFleet.open(), HubServer.start()])
    for (const key of ['hub', 'other'])
      await fleet.repository(key, 'huggingface', { type: 'remote', upstream: hub.url })
    hub.push('far/base', { w: weights })
    forkPath = `/far/fork/resolve/${hub.push('far/fork', { w: weights, 'config.json': '{}' })}/w`
    assert.ok(await hasWeights('far/base'))
  })
  afterEach(() => Promise.all([fleet.close(), hub.close()]))

  it('costs the hub no second download of the weights, except in another repository', async () => {
    assert.ok(await hasWeights('far/fork'))
    assert.equal(wholeDownloads(), 1)
    assert.ok(await hasWeights('far/fork', 'other'))
    assert.equal(wholeDownloads(), 2)
  })

  it('does not get weights that it lists, but that the hub refuses', async () => {
    hub.site.answer(forkPath, status(404))
    assert.ok(!(await hasWeights('far/fork')))
  })

  it('does not get weights that it lists, but for which the hub sends other bytes', async () => {
    hub.site.answer(forkPath, ({ headers: { range } }, response) => {
      const sent = range && { 'content-range': `${range.replace('=', ' ')}/${weights.length}` }
      response.writeHead(range ? 206 : 200, { ...sent }).end(Buffer.alloc(range ? 64 * 1024 : weights.length))
    })
    assert.ok(!(await hasWeights('far/fork')))
  })
})
