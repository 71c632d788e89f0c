/** Links that are worse than cut: silent one way, up and down, or to a primary that stands still. And removals that race with reads. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { after, before, describe, it } from 'node:test'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { joinTokenText, parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { nodeAt, until, untilDespiteErrors } from '../support/fleet.js'
import { Part, type ProcessFleet } from '../support/processes.js'
import { Relay } from '../support/relay.js'
import { mixedFleet } from './mixed-fleet.js'

const RACES = 25

describe('a node behind a bad link', () => {
  let fleet: ProcessFleet
  let relay: Relay
  let near: Part
  /** Reaches the primary through the relay only. */
  let far: Part

  before(async () => {
    fleet = await mixedFleet({ nodes: 1, spawned: ['primary'] })
    for (const key of ['open', 'other'])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', is_public: true })
    relay = await Relay.before((fleet.primary.settings as PrimarySettings).fleetPort)
    const made = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'far' })) as { join_token: string }
    const token = parseJoinToken(made.join_token)
    const join = joinTokenText({ ...token, url: `https://127.0.0.1:${relay.port}` })
    far = new Part('node', { ...(await nodeAt(fleet.dir, 1, join)), logLevel: 'error' })
    fleet.nodes.push(far)
    await far.start()
    near = fleet.nodes[0] ?? assert.fail()
    await put('open/first', 'first')
    for (const { url } of fleet.nodes) await untilDespiteErrors(async () => (await read(url, 'open/first')) === 'first')
    await until(async () => (await health(far.url)).peers === 1)
  })
  after(async () => {
    await fleet.close()
    await relay.close()
  })

  async function put(path: string, body: string, url = fleet.primary.url): Promise<number> {
    const headers = { authorization: fleet.admin }
    const reply = await fetch(`${url}/repository/${path}`, { method: 'PUT', headers, body })
    await reply.arrayBuffer()
    return reply.status
  }
  async function read(url: string, path: string): Promise<string | number> {
    const reply = await fetch(`${url}/repository/${path}`)
    const body = await reply.text()
    return reply.status === 200 ? body : reply.status
  }
  const health = async (url: string) =>
    (await (await fetch(`${url}/health`)).json()) as { peers: number; primary: string }
  const descriptors = async (): Promise<number> => (await readdir(`/proc/${far.pid}/fd`)).length

  it('to which the primary’s words do not come has them from a peer, and the bytes, too', async () => {
    relay.deaf = true
    assert.equal(await put('open/told-by-peers', 'news'), 201)
    await untilDespiteErrors(async () => (await read(near.url, 'open/told-by-peers')) === 'news')
    await untilDespiteErrors(async () => (await read(far.url, 'open/told-by-peers')) === 'news')
    assert.equal(await read(far.url, 'open/first'), 'first')
    relay.deaf = false
    relay.up = false
    relay.up = true
    await until(async () => (await health(far.url)).primary === 'reachable')
  })

  it('that goes up and down keeps no connection of before, and hears everything', async () => {
    const [connections, files] = [relay.connections, await descriptors()]
    for (let round = 0; round < 15; round++) {
      relay.up = true
      const before = relay.connections
      await put(`open/round-${round}`, `${round}`)
      await until(async () => relay.connections > before || (await health(far.url)).primary === 'reachable')
      relay.up = false
    }
    relay.up = true
    await untilDespiteErrors(async () => (await read(far.url, 'open/round-14')) === '14')
    await until(async () => (await health(far.url)).primary === 'reachable')
    await until(async () => relay.connections <= connections + 2 && (await descriptors()) <= files + 8)
    assert.equal(await put('open/through', 'it', far.url), 201)
  })

  it('serves while the primary stands still, and goes on with it', async () => {
    process.kill(fleet.primary.pid, 'SIGSTOP')
    try {
      for (let i = 0; i < 20; i++)
        for (const { url } of fleet.nodes) assert.equal(await read(url, 'open/first'), 'first')
    } finally {
      process.kill(fleet.primary.pid, 'SIGCONT')
    }
    assert.equal(await put('open/after', 'it'), 201)
    for (const { url } of fleet.nodes) await untilDespiteErrors(async () => (await read(url, 'open/after')) === 'it')
  })

  it('what is removed while others read it is gone for good, and where other names have its bytes it stays', async () => {
    for (let race = 0; race < RACES; race++) {
      const body = randomBytes(100).toString('hex')
      await Promise.all([put(`open/race-${race}`, body), put(`other/race-${race}`, body)])
      const headers = { authorization: fleet.admin }
      const readers = [near, far].flatMap(({ url }) => [
        read(url, `open/race-${race}`),
        read(url, `other/race-${race}`),
      ])
      const removed = await fetch(`${far.url}/repository/open/race-${race}`, { method: 'DELETE', headers })
      assert.equal(removed.status, 204)
      assert.equal(await read(far.url, `open/race-${race}`), 404)
      for (const seen of await Promise.all(readers)) assert.ok(seen === body || typeof seen === 'number', String(seen))
      assert.equal(await read(far.url, `other/race-${race}`), body)
    }
    await untilDespiteErrors(async () => (await read(near.url, `open/race-${RACES - 1}`)) === 404)
    for (let race = 0; race < RACES; race++) assert.equal(await read(near.url, `open/race-${race}`), 404)
  })
})
