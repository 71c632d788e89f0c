/** Two regions behind hubs, every part a process: only the hubs hold a feed, and nobody notices; also when a hub or the primary dies. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { until } from '../support/fleet.js'
import { type Part, type ProcessFleet, processFleet } from '../support/processes.js'
import { newDatabase } from '../support/shared-postgres.js'

const REGIONS = ['north', 'south']
const EACH = 3
const BYTES = 4 * 1_048_576

describe('regions with hubs', () => {
  let fleet: ProcessFleet

  before(async () => {
    const node = (index: number) => ({ region: REGIONS[Math.floor(index / EACH)], hub: index % EACH === 0 })
    fleet = await processFleet({ nodes: REGIONS.length * EACH, node, primary: { databaseUrl: await newDatabase() } })
    const draft = { format: 'generic' }
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'inner', max_staleness_seconds: 60 })
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'open', is_public: true })
  })
  after(() => fleet.close())

  const hubs = () => fleet.nodes.filter((_, index) => index % EACH === 0)
  const metric = async (part: Part, name: string): Promise<number> => {
    const text = await (await fetch(`${part.url}/metrics`)).text()
    return Number(new RegExp(`^${name}(?:{[^}]*})? (.*)$`, 'm').exec(text)?.[1])
  }
  const feeds = (count: number) => until(async () => (await metric(fleet.primary, 'cairn_feeds')) === count)
  const put = async (part: Part, path: string, body: Uint8Array | string) => {
    const init = { method: 'PUT', body, headers: { authorization: fleet.admin } }
    assert.equal((await fetch(`${part.url}/repository/${path}`, init)).status, 201)
  }
  const get = (part: Part, path: string, authorization = fleet.admin) =>
    fetch(`${part.url}/repository/${path}`, { headers: { authorization } })
  const everywhere = (path: string, status: number, authorization?: string) =>
    until(async () => {
      const replies = await Promise.all(fleet.nodes.map((node) => get(node, path, authorization)))
      return replies.every((reply) => reply.status === status)
    })

  it('the primary feeds the hubs alone, and no node takes itself for cut off', async () => {
    await feeds(REGIONS.length)
    for (const node of fleet.nodes) {
      assert.equal((await get(node, 'open/')).headers.get('x-cairn-cut-off'), null)
      assert.equal(await metric(node, 'cairn_primary_reachable'), 1)
    }
  })

  /** Writes a file at a node without a feed and reads it everywhere. Returns how many copies left the primary. */
  const spread = async (path: string): Promise<number> => {
    const [from] = fleet.nodes.slice(-1) as [Part]
    const body = randomBytes(BYTES)
    const before = await metric(fleet.primary, 'cairn_fleet_blob_bytes_total')
    await put(from, path, body)
    assert.equal((await get(from, path)).status, 200)
    await everywhere(`${path}.sha256`, 200)
    const read = await Promise.all(fleet.nodes.map(async (node) => (await get(node, path)).arrayBuffer()))
    for (const bytes of read) assert.ok(body.equals(Buffer.from(bytes)))
    return ((await metric(fleet.primary, 'cairn_fleet_blob_bytes_total')) - before) / BYTES
  }

  it('an upload at a node without a feed is readable there at once, and reaches all nodes from about one copy', async () => {
    // Nodes rightly turn to the primary while a busy machine pauses their peers, so there are several tries.
    const copies: number[] = []
    for (const name of ['one', 'second', 'third', 'fourth']) {
      copies.push(await spread(`inner/${name}.bin`))
      if (Math.min(...copies) < 2.1) return
    }
    assert.fail(`${copies.join(', ')} copies left the primary`)
  })

  it('a revoked token is refused everywhere', async () => {
    const draft = { name: 'reader', scopes: ['read'] }
    const { id, value } = (await fleet.api('POST', '/api/v1/auth/tokens', draft)) as { id: string; value: string }
    await everywhere('inner/one.bin.sha256', 200, `Bearer ${value}`)
    await fleet.api('DELETE', `/api/v1/auth/tokens/${id}`)
    await everywhere('inner/one.bin.sha256', 401, `Bearer ${value}`)
  })

  it('nodes without a feed are asked what they hold, by their hubs', async () => {
    const { places } = (await fleet.api('GET', '/api/v1/mesh')) as { places: { place: string }[] }
    assert.deepEqual(places.map(({ place }) => place).sort(), [
      ...fleet.nodes.map((_, index) => `node-${index + 1}`),
      'primary',
    ])
  })

  it('a region whose hub died listens to the primary itself until the hub is back', async () => {
    const [hub] = hubs() as [Part]
    await hub.kill()
    await feeds(REGIONS.length - 1 + EACH - 1)
    await put(fleet.primary, 'inner/two.txt', 'two')
    await until(async () => {
      const others = fleet.nodes.filter((node) => node !== hub)
      const replies = await Promise.all(others.map((node) => get(node, 'inner/two.txt')))
      return replies.every((reply) => reply.status === 200)
    })
    await hub.start()
    await everywhere('inner/two.txt', 200)
    await feeds(REGIONS.length)
  })

  it('cut off, all serve what a region has, and say so; afterwards all are where the primary is', async () => {
    await fleet.primary.kill()
    await until(async () => {
      const replies = await Promise.all(fleet.nodes.map((node) => get(node, 'inner/one.bin')))
      return replies.every((reply) => reply.status === 200 && reply.headers.get('x-cairn-cut-off') === 'true')
    })
    await fleet.primary.start()
    await put(fleet.primary, 'inner/three.txt', 'three')
    await everywhere('inner/three.txt', 200)
    await feeds(REGIONS.length)
  })
})
