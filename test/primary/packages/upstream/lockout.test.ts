/** How Cairn tells an upstream that refuses one name from one that refuses everything, and what that costs the upstream. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, it } from 'node:test'
import { formats } from '../../../../formats/index.js'
import { guard } from '../../../../primary/network/guard.js'
import { UpstreamRequests } from '../../../../primary/packages/upstream/requests.js'
import type { RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import { MemoryDocuments } from '../../../support/memory-documents.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const LOCKED_OUT = { code: 'upstream_credentials' }

let fleet: MemoryFleet
let upstream: ScriptedUpstream
let documents: MemoryDocuments
let vendor: RepositoryRecord

beforeEach(async () => {
  upstream = await scriptedUpstream(status(403))
  fleet = await MemoryFleet.open({ budget: { concurrency: 2 } })
  documents = new MemoryDocuments()
  vendor = await fleet.repository('vendor', 'npm', { type: 'remote', upstream: upstream.url })
  const release = { name: 'paid', version: '1.0.0', dist: { tarball: `${upstream.url}paid/-/paid-1.0.0.tgz` } }
  upstream.answer('/paid', bytes(Buffer.from(JSON.stringify({ name: 'paid', versions: { '1.0.0': release } }))))
})
afterEach(() => Promise.all([fleet.close(), upstream.close()]))

/** Returns a function with which a primary that has just started asks the upstream for a name. */
function startPrimary(authorization?: string): (name: string) => Promise<number> {
  const requests = new UpstreamRequests({
    client: fleet.upstreams,
    guard: guard([]),
    credentials: { authorization: async () => authorization, headers: async () => undefined },
    documents,
    metadata: fleet.ledger.state,
    formats,
    now: () => new Date(fleet.nowMs).toISOString(),
  })
  return async (subject) => {
    const reply = await requests.get(vendor, { subject, url: new URL(subject, requests.baseOf(vendor)), headers: {} })
    reply.cancel()
    return reply.status
  }
}

const repeated = () =>
  upstream.asked
    .filter(({ path, method, headers }) => path === '/paid' && (method === 'HEAD' || headers.range))
    .map(({ method, headers }) => `${method} ${headers.range ?? ''}`.trim())

it('an upstream that has refused everything since a restart is known by what it served before', async () => {
  await startPrimary()('paid')
  assert.equal(await startPrimary()('unknown'), 403)
  upstream.answer('/paid', status(403))
  await assert.rejects(startPrimary()('secret'), LOCKED_OUT)
  vendor = { ...vendor, upstream: `${upstream.url}moved/` }
  assert.equal(await startPrimary()('secret'), 403, 'the new address has served nothing')
})

it('an upstream that refuses the only package it has served locks out only a repository with credentials', async () => {
  await startPrimary('Bearer expires')('paid')
  upstream.answer('/paid', status(403))
  await assert.rejects(startPrimary('Bearer expires')('paid'), LOCKED_OUT)
  assert.equal(await startPrimary()('paid'), 403)
})

it('an upstream that refuses everything is known by the listings that an earlier release recorded', async () => {
  assert.equal((await fleet.client('primary')('/repository/vendor/paid')).status, 200)
  await documents.put(vendor.scope, 'paid', { upstream: upstream.url, etag: undefined, modified: undefined, urls: {} })
  upstream.answer('/paid', status(403))
  await assert.rejects(startPrimary()('secret'), LOCKED_OUT)
})

it('many refusals cost a busy upstream one HEAD request in ten seconds, also if they take all its connections', async () => {
  const ask = startPrimary()
  for (let second = 0; second < 11; second++, fleet.nowMs += 1000) {
    await ask('paid')
    assert.deepEqual(await Promise.all(['a', 'b', 'c'].map(ask)), [403, 403, 403])
  }
  assert.deepEqual(repeated(), ['HEAD', 'HEAD'])
})

it('an upstream that refuses HEAD is asked for a single byte of what it has served', async () => {
  upstream.answer('/paid', (request, ...more) => status(request.method === 'HEAD' ? 403 : 200)(request, ...more))
  const ask = startPrimary()
  await ask('paid')
  assert.equal(await ask('unknown'), 403)
  assert.deepEqual(repeated(), ['HEAD', 'GET bytes=0-0'])
})
