/** Entries between machines: within a site, between offices, while cut off, and after they were removed. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { CACHE, type CacheFleet, cacheClient, cacheFleet, pullRequest } from '../support/build-cache.js'
import { eventually, until } from '../support/fleet.js'

const newKey = () => randomBytes(16).toString('hex')
/** The first is the filler, and the second its neighbour. */
const [FILLER, NEIGHBOUR, FAR, FAR_NEIGHBOUR, PRIMARY] = [0, 1, 2, 3, 4]

describe('a build cache in two offices', () => {
  let at: CacheFleet
  let main: string
  before(async () => {
    const eachNode = ['berlin', 'berlin', 'lagos', 'lagos'].map((site) => ({ site }))
    at = await cacheFleet({ nodes: 4, eachNode })
    main = await at.job()
    for (const node of [FILLER, NEIGHBOUR, FAR, FAR_NEIGHBOUR]) await at.neighbours(node, 1)
  })
  after(() => at.close())
  const urlOf = (machine: number) => at.fleet.nodeUrls[machine] ?? at.fleet.primaryUrl
  const client = (machine: number, token = at.person, tool?: string) => cacheClient(urlOf(machine), token, tool)
  const arrives = (machine: number, key: string, body: string, tool?: string) =>
    until(async () => (await client(machine, at.person, tool).get(key)) === body)
  const metric = async (machine: number, name: string) => {
    const text = await (await fetch(`${urlOf(machine)}/metrics`)).text()
    return Number(
      text
        .split('\n')
        .find((line) => line.startsWith(`cairn_build_cache_${name}`))
        ?.split(' ')
        .at(-1),
    )
  }
  const received = (machine: number) => metric(machine, 'exchanged_bytes_total{direction="received"')
  const purge = async (body: object) => {
    await at.fleet.api('POST', `/api/v1/caches/${CACHE}/purge`, body)
    await at.fleet.settled()
  }

  it('sends an office nothing until it uses the cache, and then each entry once for the whole site', async () => {
    const keys = Array.from({ length: 150 }, newKey)
    for (const key of keys) await client(FILLER, main).put(key, key.repeat(1000))
    for (const key of keys) await arrives(PRIMARY, key, key.repeat(1000))
    assert.deepEqual([await received(FAR), await received(FAR_NEIGHBOUR)], [0, 0])
    for (const key of keys) await arrives(FAR, key, key.repeat(1000))
    const copies = ((await received(FAR)) + (await received(FAR_NEIGHBOUR))) / (150 * 32_000)
    assert.ok(copies > 1 && copies < 1.1, `${copies}`)
  })

  it("gives a neighbour small and large entries at once, and a pull request's only to that pull request", async () => {
    const job = await at.job(pullRequest(1))
    for (const size of [1, 10_000, 3_000_000, 9_000_000]) {
      const [key, own, body] = [newKey(), newKey(), randomBytes(size)]
      await client(FILLER, main).put(key, body)
      await client(NEIGHBOUR, job).put(own, body)
      assert.ok((await client(NEIGHBOUR).get(key)) === body.toString('latin1'))
      assert.ok((await client(FILLER, job).get(own)) === body.toString('latin1'))
      assert.deepEqual([await client(FILLER, main).get(own), await client(FAR, job).get(own)], [404, 404])
    }
  })

  it('accepts a token that was made a moment ago', async () => {
    const headers = { authorization: `Bearer ${at.person}`, 'content-type': 'application/json' }
    for (let round = 0; round < 5; round++) {
      const body = JSON.stringify({ name: 'new', scopes: ['read'] })
      const made = await fetch(`${at.fleet.primaryUrl}/api/v1/auth/tokens`, { method: 'POST', headers, body })
      assert.equal(await client(NEIGHBOUR, ((await made.json()) as { value: string }).value).get(newKey()), 404)
    }
  })

  it('answers hundreds of misses and hits at once from the site', async () => {
    const keys = Array.from({ length: 400 }, newKey)
    const job = await at.job(pullRequest(2))
    for (const key of keys.slice(0, 200)) await client(FILLER, job).put(key, key)
    const answers = await Promise.all(keys.map((key) => client(NEIGHBOUR, job).get(key)))
    assert.deepEqual(
      answers,
      keys.map((key, index) => (index < 200 ? key : 404)),
    )
  })

  it("renews another office's copy of an entry that the tool has replaced", async () => {
    const key = newKey()
    for (const body of ['one result', 'two results']) {
      await client(FILLER, main, 'ccache').put(key, body)
      for (const machine of [FAR, FAR_NEIGHBOUR, NEIGHBOUR]) await arrives(machine, key, body, 'ccache')
    }
  })

  it('accepts no protected entry from a node that may not fill it, and the doctor says so', async () => {
    const [key, later] = [newKey(), newKey()]
    await client(NEIGHBOUR, main).put(key, 'of an office')
    await client(FILLER, main).put(later, 'later')
    await arrives(FAR, later, 'later')
    const answers = await Promise.all([NEIGHBOUR, FILLER, PRIMARY, FAR].map((machine) => client(machine).get(key)))
    assert.deepEqual(answers, ['of an office', 404, 404, 404])
    await eventually(async () =>
      assert.match(
        JSON.stringify(await at.fleet.api('GET', '/api/v1/doctor')),
        /Node node-2 has taken protected entries/,
      ),
    )
  })

  it('goes on without the primary, and brings it what was built meanwhile', async () => {
    const key = newKey()
    await at.fleet.stopPrimary()
    await eventually(async () => {
      await client(FILLER, main).put(key, 'while cut off')
      assert.equal(await client(NEIGHBOUR).get(key), 'while cut off')
    })
    assert.equal(await client(FAR).get(key), 404)
    await at.fleet.stopNode(FILLER)
    await at.fleet.startNode(FILLER)
    await at.fleet.startPrimary()
    await arrives(FAR, key, 'while cut off')
    await at.neighbours(FILLER, 1)
  })

  it('removes what a job has written in one step, also at a node that returns later, and takes no more from that job', async () => {
    const [bad, good] = [newKey(), newKey()]
    const job = await at.job()
    const run = at.lastRun()
    await client(FILLER, job).put(bad, 'poison')
    await client(FILLER, main).put(good, 'honest')
    for (const machine of [NEIGHBOUR, PRIMARY, FAR]) await arrives(machine, bad, 'poison')
    await at.fleet.stopNode(FAR)
    await purge({ job: run })
    await client(FILLER, job).put(bad, 'poison')
    await at.fleet.startNode(FAR)
    for (const machine of [FAR, FILLER, NEIGHBOUR, FAR_NEIGHBOUR, PRIMARY])
      assert.equal(await client(machine).get(bad), 404)
    await client(FILLER, main).put(bad, 'built again')
    await arrives(FAR, bad, 'built again')
    await arrives(FAR, good, 'honest')
  })

  it('removes what a token has written so far, and frees its room', async () => {
    const [early, late] = [newKey(), newKey()]
    const before = await metric(FILLER, 'used_bytes')
    const job = await at.job(pullRequest(3))
    await client(FILLER, job).put(early, randomBytes(20_000_000))
    await purge({ token: sha256(job).slice(0, 32) })
    await until(async () => (await metric(FILLER, 'used_bytes')) < before + 10_000_000)
    await client(FILLER, job).put(late, 'late')
    assert.deepEqual([await client(FILLER, job).get(early), await client(FILLER, job).get(late)], [404, 'late'])
  })

  it('removes with a token also what the tokens of its making have written', async () => {
    const [job, key] = [await at.job(pullRequest(4)), newKey()]
    let token = job
    for (const _ of ['child', 'grandchild']) {
      const made = await fetch(`${at.fleet.primaryUrl}/api/v1/auth/tokens`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
        body: JSON.stringify({ name: 'made', scopes: ['read', 'write'] }),
      })
      token = ((await made.json()) as { value: string }).value
    }
    await client(PRIMARY, token).put(key, 'of a thief')
    assert.equal(await client(PRIMARY, job).get(key), 'of a thief')
    await purge({ token: sha256(job).slice(0, 32) })
    assert.equal(await client(PRIMARY, job).get(key), 404)
  })

  it('names the nodes of which a restarted primary has no report', async () => {
    await at.fleet.stopNode(FAR_NEIGHBOUR)
    await at.fleet.stopPrimary()
    await at.fleet.startPrimary()
    for (const path of [`caches/${CACHE}/use`, 'doctor'])
      assert.match(JSON.stringify(await at.fleet.api('GET', `/api/v1/${path}`)), /no recent report [^"]*node-4/)
    await at.fleet.startNode(FAR_NEIGHBOUR)
    await at.fleet.settled()
  })

  it('drops the entries of a node that was removed from the fleet, which itself answers with misses', async () => {
    const [theirs, primarys] = [newKey(), newKey()]
    await client(FILLER, main).put(theirs, 'of the filler')
    await client(PRIMARY, main).put(primarys, 'of the primary')
    await arrives(FAR, theirs, 'of the filler')
    await arrives(FAR, primarys, 'of the primary')
    const { items } = (await at.fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string; name: string }[] }
    await at.fleet.api('DELETE', `/api/v1/edge-nodes/${items.find(({ name }) => name === 'node-1')?.id}`)
    for (const machine of [FAR, PRIMARY, FILLER]) await until(async () => (await client(machine).get(theirs)) === 404)
    assert.equal(await client(FILLER, main).put(newKey(), 'ignored'), 200)
    assert.equal(await client(FAR).get(primarys), 'of the primary')
  })

  it('a cache has no entries when it is deleted and made again', async () => {
    const key = newKey()
    await client(PRIMARY, main).put(key, 'of the first')
    await arrives(FAR, key, 'of the first')
    await at.fleet.stopNode(FAR)
    await at.fleet.api('DELETE', `/api/v1/caches/${CACHE}`)
    await until(async () => (await metric(FAR_NEIGHBOUR, 'used_bytes')) === 0)
    await at.fleet.api('POST', '/api/v1/caches', { key: CACHE, public: true })
    await at.fleet.startNode(FAR)
    assert.equal(await client(FAR).get(key), 404)
    await until(async () => (await metric(FAR, 'used_bytes')) < 1000)
  })
})
