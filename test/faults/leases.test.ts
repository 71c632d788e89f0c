/**
 * A ship's node: npm publishes there while the primary is gone, installs there, and once the ship is back everybody installs it. With
 * real clients, a real database, and a node that is started anew in the middle.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { missing } from '../clients/client.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { install as installIn, NPM, publish as publishAs } from '../support/npm-project.js'

describe('a node with a lease, and the fleet', () => {
  let fleet: TestFleet
  let id: string
  let publishedAt: string
  const at = (side: number | 'primary') =>
    `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[side]}/repository/npm-ship/`

  before(async () => {
    fleet = await testFleet({ nodes: 2, node: { site: 'ship' } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'npm-ship', format: 'npm', is_public: true })
    const draft = { repository: 'npm-ship', node: 'node-1', names: ['@ship/*'] }
    id = ((await fleet.api('POST', '/api/v1/leases', draft)) as { id: string }).id
    await fleet.settled()
    for (const index of [0, 1]) await until(async () => (await health(index)).peers === 1)
  })
  after(() => fleet.close())

  async function health(index: number) {
    return (await (await fetch(`${fleet.nodeUrls[index]}/health`)).json()) as Record<string, unknown>
  }
  const publish = (name: string, version: string, registry: string) =>
    publishAs({ dir: fleet.dir, authorization: fleet.admin }, name, version, registry)
  const install = (spec: string, registry: string) => installIn(fleet.dir, spec, registry)

  const tag = (side: number | 'primary', authorization = fleet.admin) =>
    fetch(`${at(side)}-/package/@ship%2flog/dist-tags/next`, {
      method: 'PUT',
      headers: { authorization, 'content-type': 'application/json' },
      body: '"1.0.0"',
    })

  it('while all is well the node publishes what is its own, and the primary refuses it', missing(NPM), async () => {
    await publish('@ship/log', '1.0.0', at(0))
    await until(async () => (await fetch(`${at('primary')}@ship%2flog`)).status === 200)
    // The node hears that the primary has it only after that.
    await until(async () => (await health(0)).pending === 0)
    const reply = await tag('primary')
    assert.equal(reply.status, 409)
    assert.match(await reply.text(), /on lease to node node-1/)
  })

  it('another node of its site passes on to it what is published there, and who may not', missing(NPM), async () => {
    const reply = await tag(1)
    assert.deepEqual([reply.status, reply.headers.get('x-cairn-pending')], [200, 'true'])
    const tags = await (await fetch(`${at(1)}-/package/@ship%2flog/dist-tags`)).json()
    assert.equal((tags as Record<string, string>).next, '1.0.0')
    assert.equal((await tag(1, 'Bearer nobody')).status, 401)
    await until(async () => (await health(0)).pending === 0)
  })

  it('cut off it publishes and installs them, also after a restart, and nothing else', missing(NPM), async () => {
    await fleet.stopPrimary()
    await until(async () => (await health(0)).primary === 'unreachable')
    await publish('@ship/log', '1.1.0', at(0))
    await publish('@ship/chart', '1.0.0', at(1))
    assert.equal(await install('@ship/chart@1.0.0', at(1)), '1.0.0')
    assert.equal((await health(0)).pending, 2)
    await fleet.stopNode(0)
    await fleet.startNode(0)
    assert.equal((await health(0)).pending, 2)
    assert.equal(await install('@ship/log@1.1.0', at(0)), '1.1.0')
    assert.equal(await install('@ship/chart@1.0.0', at(0)), '1.0.0')
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    assert.equal((await fetch(`${at(0)}left`, { method: 'PUT', headers, body: '{}' })).status, 503)
    const { time } = (await (await fetch(`${at(0)}@ship%2fchart`)).json()) as { time: Record<string, string> }
    publishedAt = time['1.0.0'] ?? assert.fail()
  })

  it('when it is back everybody installs them, with their time and author', missing(NPM), async () => {
    await fleet.startPrimary()
    await until(async () => (await health(0)).pending === 0)
    await fleet.settled()
    assert.equal(await install('@ship/chart@1.0.0', at(1)), '1.0.0')
    assert.equal(await install('@ship/log@1.1.0', at('primary')), '1.1.0')
    const packument = (await (await fetch(`${at('primary')}@ship%2fchart`)).json()) as {
      time: Record<string, string>
      versions: Record<string, { _npmUser: { name: string } }>
    }
    assert.equal(packument.time['1.0.0'], publishedAt)
    assert.equal(packument.versions['1.0.0']?._npmUser.name, 'admin')
  })

  it('ended, its names open as soon as it has heard of that and reported', missing(NPM), async () => {
    await fleet.api('POST', `/api/v1/leases/${id}/end`)
    await until(
      async () => ((await fleet.api('GET', `/api/v1/leases/${id}`)) as { status: string }).status === 'closed',
    )
    await publish('@ship/log', '2.0.0', at('primary'))
    await fleet.settled()
    assert.equal(await install('@ship/log@2.0.0', at(0)), '2.0.0')
  })
})
