/** Where blobs are stored: reports from the nodes' caches, and what the primary concludes from them. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { HoldingsSurvey } from '../../primary/fleet/holdings-survey.js'
import { type Whereabouts, whereabouts } from '../../primary/fleet/whereabouts.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { decodeHoldings, encodeHoldings, endOfSample, holdingsIn } from '../../protocol/contract/wire/holdings.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { loseBlob } from '../support/stored-blobs.js'

const digestOf = (text: string) => createHash('sha256').update(text).digest('hex') as Digest
const digests = Array.from({ length: 4_000 }, (_, i) => digestOf(String(i)))

describe('what a node tells of its cache', () => {
  it('a report contains the whole cache, or only digests that begin with zero bits', () => {
    assert.deepEqual(decodeHoldings(encodeHoldings(digests, 0)), digests)
    const sample = decodeHoldings(encodeHoldings(digests, 4))
    assert.deepEqual(
      sample,
      digests.filter((digest) => digest.startsWith('0')),
    )
    assert.ok(sample.length > 100 && sample.length < 400)
    assert.equal(endOfSample(4), `1${'0'.repeat(63)}`)
    assert.throws(() => decodeHoldings(Buffer.alloc(33)), { kind: 'invalid' })
  })

  it('a malformed notice requests no report', () => {
    assert.equal(holdingsIn({ heartbeat: true }), undefined)
    assert.equal(holdingsIn({ holdings: { id: '../x', bits: 1 } }), undefined)
    assert.equal(holdingsIn({ holdings: { id: 'x', bits: 900 } }), undefined)
  })
})

describe('nodes that are asked what they have', () => {
  const node = { id: 'n', name: 'n' }

  it('the primary waits until all nodes have answered, and ignores late reports', async () => {
    const holdings = new HoldingsSurvey()
    let asked = ''
    holdings.listen(({ id }) => {
      asked = id
    })
    const stop = holdings.listen(() => undefined)
    const report = holdings.ask(0, 60_000)
    for (const key of ['a', 'a', 'b'])
      assert.equal(holdings.answer(asked, key, { node, site: undefined, digests: new Set() }), true)
    const { told, silent } = await report
    assert.deepEqual([told.length, silent], [2, 0])
    assert.equal(holdings.answer(asked, 'c', { node, site: undefined, digests: new Set() }), false)
    stop()
  })

  it('nodes that do not answer are counted', async () => {
    const holdings = new HoldingsSurvey()
    holdings.listen(() => undefined)
    assert.deepEqual(await holdings.ask(0, 20), { told: [], silent: 1 })
    assert.deepEqual(await new HoldingsSurvey().ask(0, 60_000), { told: [], silent: 0 })
  })

  it('nodes are not asked for several reports at once', async () => {
    const holdings = new HoldingsSurvey()
    holdings.listen(() => undefined)
    const others = [holdings.ask(0, 50), holdings.ask(0, 50)]
    await assert.rejects(holdings.ask(0, 50), { kind: 'throttled' })
    await Promise.all(others)
  })
})

describe('a report of where the bytes are', () => {
  let fleet: TestFleet
  /** Returns a reply to which every node has contributed. The primary waits only three to five seconds for them. */
  const survey = async (path: string): Promise<unknown> => {
    let reply: unknown
    await until(async () => {
      reply = await fleet.api('GET', path)
      return (reply as { silent: number }).silent === 0
    })
    return reply
  }
  const report = async () => (await survey('/api/v1/mesh')) as Whereabouts

  before(async () => {
    fleet = await testFleet({ nodes: 2, node: { site: 'harbour' } })
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'raw',
      name: 'raw',
      format: 'generic',
      repo_type: 'local',
      is_public: true,
    })
    for (const name of ['moss', 'fern', 'lichen']) {
      const put = { method: 'PUT', headers: { authorization: fleet.admin }, body: name }
      assert.equal((await fetch(`${fleet.primaryUrl}/repository/raw/${name}`, put)).status, 201)
    }
    // Both nodes need the blobs: the home keeps blobs that another node requested, and which node is the home depends on their keys.
    for (const url of fleet.nodeUrls)
      for (const name of ['moss', 'fern'])
        await until(async () => (await fetch(`${url}/repository/raw/${name}`)).status === 200)
  })
  after(() => fleet.close())

  it('counts copies per repository, and files that exist at only one place', async () => {
    await until(async () => (await report()).repositories.find(({ key }) => key === 'raw')?.copies === 2.33)
    const { share, silent, places, repositories } = await report()
    assert.deepEqual({ share, silent }, { share: 1, silent: 0 })
    assert.deepEqual(places, [
      { place: 'primary', nodes: 1, blobs: 3, bytes: 14, only_here: { blobs: 1, bytes: 6 } },
      { place: 'harbour', nodes: 2, blobs: 2, bytes: 8, only_here: { blobs: 0, bytes: 0 } },
    ])
    // Copies: moss 3, fern 3, lichen 1.
    const raw = repositories.find(({ key }) => key === 'raw')
    assert.deepEqual(raw, {
      key: 'raw',
      blobs: 3,
      bytes: 14,
      copies: 2.33,
      single: { blobs: 1, bytes: 6 },
      none: { blobs: 0, bytes: 0 },
    })
  })

  it('tells which machines have one file', async () => {
    const copies = (name: string) => survey(`/api/v1/repositories/raw/copies/${name}`)
    const nodes = [1, 2].map((i) => ({ name: `node-${i}`, site: 'harbour' }))
    assert.deepEqual(await copies('moss'), { primary: true, nodes, silent: 0 })
    assert.deepEqual(await copies('lichen'), { primary: true, nodes: [], silent: 0 })
    assert.equal((await fetch(`${fleet.primaryUrl}/api/v1/repositories/raw/copies/moss`)).status, 401)
  })

  it('lists what the primary lost, and what only one site has', async () => {
    const store = join(fleet.dir, 'primary', 'store')
    for (const name of ['lichen', 'fern']) await loseBlob(store, digestOf(name))
    const { places, repositories } = await report()
    assert.deepEqual(
      places.map(({ place, only_here }) => [place, only_here.blobs]),
      [
        ['primary', 0],
        ['harbour', 1],
      ],
    )
    assert.equal(repositories.find(({ key }) => key === 'raw')?.none.blobs, 1)
  })

  it('is available to administrators only', async () => {
    assert.equal((await fetch(`${fleet.primaryUrl}/api/v1/mesh`)).status, 401)
  })
})

describe('a report of a large registry', () => {
  it('examines a sample, and estimates the whole', async () => {
    const rows = digests.map((digest) => ({ scope: 's', digest, bytes: '10' }))
    const pool = {
      query: async (text: string, values: string[] = []) =>
        text.includes('reltuples')
          ? { rows: [{ reltuples: digests.length }] }
          : { rows: rows.filter(({ digest }) => digest < (values[0] ?? '')) },
    }
    const found = await whereabouts({
      pool: pool as never,
      holdings: { ask: async () => ({ told: [], silent: 0 }) },
      has: async () => true,
      keyOf: () => 'raw',
      sample: 500,
    })
    assert.equal(found.share, 1 / 8)
    const estimated = found.repositories[0]?.blobs ?? 0
    assert.ok(Math.abs(estimated - digests.length) < digests.length / 4, `${estimated}`)
  })
})
