/** Models that have the same weights at the hub. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { replyWith } from '../../../primary/packages/upstream/located-files.js'
import { StoredTwins } from '../../../primary/packages/upstream/stored-twin.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { hashOf } from '../../support/hub.js'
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

it('the chunks of a stored twin stay unchanged for slower clients, although the store reuses its buffer', async () => {
  const buffer = Buffer.alloc(64 * 1024)
  async function* read({ start, end } = { start: 0, end: weights.length }) {
    for (let at = start; at < end; at += buffer.length) yield buffer.subarray(0, weights.copy(buffer, 0, at, end))
  }
  const twin = { size: weights.length } as FileRecord
  const twins = new StoredTwins({
    holders: async () => [{ scope: 'hub', path: 'base' }],
    metadata: { file: async (_, path) => (path === 'base' ? twin : undefined) },
    blobs: { has: async () => true, open: async () => ({ size: twin.size, source: 'cache', read }) },
  })
  const file = { scope: 'hub', path: 'fork', sha256: hashOf(weights), size: twin.size }
  const reply = await twins.replyFor(file, async ({ range = '' }) => {
    const start = Number(/\d+/.exec(range)?.[0])
    const sample = replyWith(weights.subarray(start, start + buffer.length), new URL('http://hub.test/'))
    return { ...sample, status: 206, headers: new Map([['content-range', `${range.replace('=', ' ')}/${twin.size}`]]) }
  })
  const chunks: Uint8Array[] = []
  for await (const chunk of reply?.body ?? []) chunks.push(chunk)
  assert.ok(weights.equals(Buffer.concat(chunks)))
})
