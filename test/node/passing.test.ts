/** Two nodes of a site, one of which has names on lease. Function calls replace the mesh between them. */
import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { PublishForwarder, type PublishForwarderOptions } from '../../node/lease/publish-forwarder.js'
import type { ConnectedPeer, PeerRequestHandler } from '../../node/mesh/mesh.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import { encodeHead, encodePassed } from '../../protocol/contract/wire/passing.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { bodyOf, ORIGIN, requestOf } from '../support/request.js'

const record = repositoryRecord('files')
const AT = '2026-01-01T00:00:00.000Z'
const LEASE: LeaseRecord = {
  id: 'lease',
  node: 'ship',
  scope: record.scope,
  prefixes: ['deck/'],
  createdAt: AT,
  until: AT,
  promised: AT,
}
const OTHER: LeaseRecord = { ...LEASE, id: 'other', prefixes: ['mast/'] }
const ELSEWHERE: LeaseRecord = { ...LEASE, id: 'elsewhere', scope: 'another repository' }
const about = { record, name: 'deck/a.txt' }

describe('what is published at another node of the site', () => {
  let handlers: Map<string, Map<string, PeerRequestHandler>>
  let near: boolean
  let answered: (HttpRequest & { text: string })[]
  let accepted: Map<string, number>
  /** The changes that the passing node has looked for. */
  let awaited: string[]
  const signal = new AbortController().signal
  const member = (name: string): ConnectedPeer => ({
    peer: name,
    certificate: { fleet: 'f', sub: name, name, peer: name, repositories: ['*'], iat: 0, exp: 0 },
  })

  function ask(from: string, to: string, name: string, payload: Uint8Array): AsyncIterable<Uint8Array> {
    const handler = handlers.get(to)?.get(name)
    if (!handler) throw new RegistryError('unsupported', `There is no ${name}`)
    return handler(member(from), Buffer.from(payload), signal)
  }
  function node(
    name: string,
    other: string,
    handle: PublishForwarderOptions['handle'] = () => assert.fail(),
  ): PublishForwarder {
    const own = new Map<string, PeerRequestHandler>()
    handlers.set(name, own)
    return new PublishForwarder({
      node: name,
      mesh: {
        members: () => [member(other)],
        near: () => near,
        handle: (request, handler) => own.set(request, handler),
        request: async function* (peer, request, payload) {
          yield* ask(name, peer, request, payload)
        },
      },
      metadata: { accessAll: (subject: string) => (subject === 'lease' ? [LEASE, OTHER, ELSEWHERE] : []) as never },
      pending: {
        of: () => [],
        isVisible: () => true,
        isInLog: async ({ lease, number }) => awaited.push(`${lease} ${number}`) > 0,
        accepted,
      },
      handle,
      maxBytes: 1000,
    })
  }
  const put = (headers: Record<string, string> = {}) =>
    requestOf('PUT', '/repository/files/deck/a.txt?x=1', { body: 'hello', headers, remote: '192.0.2.7' })

  let office: PublishForwarder
  let ship: PublishForwarder
  beforeEach(() => {
    near = true
    answered = []
    accepted = new Map()
    awaited = []
    handlers = new Map()
    office = node('office', 'ship')
    ship = node('ship', 'office', async (request) => {
      answered.push({ ...request, text: (await collect(request.body)).toString() })
      return { status: 201, headers: { 'x-cairn-pending': 'true' }, body: 'taken\n' }
    })
    office.start()
    ship.start()
  })

  it('a publish is passed on unchanged to the node that leases the name, and its reply returned', async () => {
    const reply = await office.pass(put({ authorization: 'Bearer mine' }), about)
    assert.deepEqual([reply?.status, reply?.headers], [201, { 'x-cairn-pending': 'true' }])
    assert.equal(reply && (await bodyOf(reply)).toString(), 'taken\n')
    const [{ method, path, query, headers, remote, origin, text } = assert.fail()] = answered
    assert.deepEqual([method, path, query], ['PUT', '/repository/files/deck/a.txt', 'x=1'])
    assert.deepEqual([remote, origin, text], ['192.0.2.7', ORIGIN, 'hello'])
    assert.equal(headers.get('authorization'), 'Bearer mine')
  })

  it('the passing node waits for each lease of the repository that took something meanwhile, and for no other', async () => {
    accepted.set(LEASE.id, 1)
    node('ship', 'office', () => {
      accepted.set(OTHER.id, 2).set(ELSEWHERE.id, 3)
      return { status: 201, headers: {} }
    }).start()
    await office.pass(put(), { record, name: undefined })
    assert.deepEqual(awaited, ['other 2'])
  })

  it('the passing node waits for the one change that a node of the previous release names', async () => {
    handlers.get('ship')?.set('lease-publish', async function* () {
      yield encodeHead({ status: 201, headers: {}, last: 7 })
    })
    await office.pass(put(), about)
    assert.deepEqual(awaited, ['lease 7'])
  })

  it('a publish is not passed on if the name is not leased, or its node is far away or too old', async () => {
    assert.equal(await office.pass(put(), { record, name: 'hold/a.txt' }), undefined)
    assert.equal(await ship.pass(put(), about), undefined)
    near = false
    assert.equal(await office.pass(put(), about), undefined)
    near = true
    handlers.set('ship', new Map())
    const request = put()
    assert.equal(await office.pass(request, about), undefined)
    assert.equal((await collect(request.body)).toString(), 'hello')
    assert.equal(answered.length, 0)
  })

  it('nodes that disagree about a lease do not pass a publish back and forth', async () => {
    let back: unknown = 'not asked'
    const late = node('ship', 'office', async (request) => {
      back = await office.pass(request, about)
      return { status: 503, headers: {} }
    })
    late.start()
    assert.equal((await office.pass(put(), about))?.status, 503)
    assert.equal(back, undefined)
  })

  it('the body of a passed publish is given only to the node that it was passed to, once', async () => {
    const stolen: unknown[] = []
    const curious = node('ship', 'office', async (request) => {
      const id = encodePassed({ id: requestId })
      stolen.push(await collect(ask('stranger', 'office', 'lease-body', id)).catch((error: Error) => error.message))
      const first = (await collect(request.body)).toString()
      stolen.push(first, await collect(ask('ship', 'office', 'lease-body', id)).catch((error: Error) => error.message))
      return { status: 201, headers: {} }
    })
    curious.start()
    let requestId = ''
    const handler = handlers.get('ship')?.get('lease-publish') ?? assert.fail()
    handlers.get('ship')?.set('lease-publish', (from, payload, aborted) => {
      requestId = (JSON.parse(payload.toString()) as { id: string }).id
      return handler(from, payload, aborted)
    })
    await office.pass(put(), about)
    assert.deepEqual(stolen, ['There is no such request', 'hello', 'There is no such request'])
  })

  it('a malformed passed publish is refused', async () => {
    for (const payload of ['', '{}', '{"id":"x"}', JSON.stringify({ id: crypto.randomUUID(), target: 'x' })])
      for (const name of ['lease-publish', 'lease-body'])
        await assert.rejects(collect(ask('office', 'ship', name, Buffer.from(payload))), /passed on|no such request/)
  })
})
