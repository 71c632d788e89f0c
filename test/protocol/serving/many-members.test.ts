/** A virtual repository with many members costs no more than one with few, and principals share only what they may all see. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { IndexCache } from '../../../protocol/http/index-cache.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { IndexLookup } from '../../../protocol/registry/serving/index-reply.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { publishDocument } from '../../support/npm-package.js'
import { bodyOf, requestOf } from '../../support/request.js'

const MEMBERS = Array.from({ length: 20 }, (_, number) => `member-${number}`)
const TARBALL = 'stone/-/stone-1.0.0.tgz'

describe('a virtual repository with many members, of which every second one is private', () => {
  let fleet: MemoryFleet
  let all: RepositoryRecord
  let ann: Record<string, string>

  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    ann = { authorization: `Bearer ${await fleet.token('ann')}` }
    for (const [place, key] of MEMBERS.entries()) await fleet.repository(key, 'npm', { public: place % 2 === 0 })
    all = await fleet.repository('all', 'npm', { type: 'virtual', members: MEMBERS })
    await publish('member-18', 'stone')
  })
  afterEach(async () => {
    assert.deepEqual(fleet.failures, [])
    await fleet.close()
  })

  async function publish(key: string, name: string, version = '1.0.0'): Promise<void> {
    const body = JSON.stringify(publishDocument({ name, version, description: `from ${key}` }))
    const reply = await fleet.client('primary', ann.authorization)(`/repository/${key}/${name}`, {
      method: 'PUT',
      body,
    })
    assert.ok(reply.ok, await reply.text())
  }

  async function ask(path: string, headers: Record<string, string> = {}, view: Partial<HttpRequest> = {}) {
    const answer = fleet.node.handle({ ...requestOf('GET', `/repository/all/${path}`, { headers }), ...view })
    const reply = (await answer) ?? assert.fail(path)
    return { body: (await bodyOf(reply)).toString('latin1'), isRepeated: !(answer instanceof Promise) }
  }

  async function warm(...request: Parameters<typeof ask>): Promise<string> {
    for (let i = 0; i < 3; i++) await ask(...request)
    const { body, isRepeated } = await ask(...request)
    assert.ok(isRepeated, request[0])
    return body
  }

  it('reads only the records of the member that has a package, once it knows which one that is', async (t) => {
    for (const path of ['stone', TARBALL]) await warm(path, ann)
    const { rows } = fleet.ledger
    const [get, scan] = [t.mock.method(rows, 'get'), t.mock.method(rows, 'scan')]
    await ask('stone/1.0.0', ann)
    await ask(`${TARBALL}?again`, ann)
    const scopes = [
      ...get.mock.calls.map((call) => call.arguments[0]?.scope),
      ...scan.mock.calls.map((call) => call.arguments[1]),
    ]
    assert.deepEqual([...new Set(scopes)], ['scope-of-member-18'])
  })

  it('repeats a reply for somebody who reads other members, also after a publish into an earlier member', async () => {
    const bodies = [await warm('stone', ann), await warm(TARBALL, ann)]
    await publish('member-0', 'pebble')
    assert.deepEqual(
      [await ask('stone'), await ask(TARBALL)],
      bodies.map((body) => ({ body, isRepeated: true })),
    )
  })

  it('does not repeat the versions of a private member for somebody who may not read it', async () => {
    await publish('member-19', 'stone', '2.0.0')
    assert.match(await warm('stone', ann), /2\.0\.0/)
    assert.doesNotMatch((await ask('stone')).body, /2\.0\.0/)
    assert.doesNotMatch(await warm('stone'), /2\.0\.0/)
    assert.match((await ask('stone', ann)).body, /2\.0\.0/)
  })

  it('serves the file of an earlier member as soon as it is published or restored there', async () => {
    const commit = (kind: 'remove' | 'restore') => {
      const steps: Step[] = [{ kind, package: 'stone', version: '1.0.0' }]
      return fleet.ledger.commit({ scope: 'scope-of-member-2', by: 'ann', steps })
    }
    const later = await warm(TARBALL)
    await publish('member-2', 'stone')
    const earlier = (await ask(TARBALL)).body
    assert.notEqual(earlier, later)
    await commit('remove')
    // All that is remembered is forgotten, so the member counts as one that lacks the file.
    await fleet.ledger.state.replace(fleet.ledger.rows, fleet.ledger.state.head)
    assert.equal(await warm(TARBALL), later)
    await commit('restore')
    assert.equal((await ask(TARBALL)).body, earlier)
  })

  it('repeats a document behind a proxy, with the URLs of the address that each client has used', async () => {
    const behind = (name: string, prefix: string): Parameters<typeof ask> => [
      'stone',
      { host: 'inner', 'x-forwarded-host': name },
      { host: name, origin: `https://${name}`, prefix },
    ]
    const sites = [
      ['a.test', ''],
      ['b.test', ''],
      ['a.test', '/cairn'],
    ] as const
    for (const [name, prefix] of sites) await warm(...behind(name, prefix))
    for (const [name, prefix] of sites) {
      const { body, isRepeated } = await ask(...behind(name, prefix))
      assert.ok(isRepeated && body.includes(`"https://${name}${prefix}/repository/all/stone/-/`), body)
    }
  })

  it('does not share an index whose rendering has read another package', async () => {
    await publish('member-19', 'secret')
    const indexes = new IndexCache(1_000_000)
    let renderings = 0
    const read = async (principal: Principal): Promise<string> => {
      const repository = fleet.node.repository(all, principal)
      const stamp = await repository.stamp('stone')
      const about = { era: '', base: '', name: 'stone', variant: 'nosy', reference: undefined, isPublic: false, stamp }
      const lookup = new IndexLookup({ indexes, repository, request: requestOf('GET', '/'), ...about })
      const render = async () => {
        renderings++
        const body = (await repository.package('secret'))?.name ?? 'nothing'
        return { contentType: 'text/plain', body, modified: fleet.now() }
      }
      const found = lookup.shared() ?? (await lookup.find(render))
      return String(await bodyOf('reply' in found ? found.reply : found))
    }
    const principals = [await fleet.nodeGate.authenticate(ann.authorization ?? ''), fleet.nodeGate.anonymous]
    assert.deepEqual(await Promise.all(principals.map(read)), ['secret', 'nothing'])
    assert.deepEqual(await Promise.all(principals.map(read)), ['secret', 'nothing'])
    const before = renderings
    assert.deepEqual(await Promise.all(principals.map(read)), ['secret', 'nothing'])
    assert.equal(renderings, before)
  })
})
