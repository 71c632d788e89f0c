/**
 * What is published at a node that is cut off, and its peers: processes that are killed at every step between a client's bytes and its
 * answer, a node whose disk is lost, and two sides that publish one version. With real npm, and a real database.
 */
import assert from 'node:assert/strict'
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { missing } from '../clients/client.js'
import { caughtUp, until, untilDespiteErrors } from '../support/fleet.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { install, NPM, publish, tryToPublish } from '../support/npm-project.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { mixedFleet } from './mixed-fleet.js'

interface Packument {
  versions: Record<string, { _npmUser: { name: string }; dist: { tarball: string; integrity: string } }>
  time: Record<string, string>
}

describe('a lease that demands copies on two peers', () => {
  let fleet: ProcessFleet
  let id: string
  const by = () => ({ dir: fleet.dir, authorization: fleet.admin })
  const node = (index: number): Part => fleet.nodes[index] ?? assert.fail(`there is no node ${index}`)
  const npm = ({ url }: Part) => `${url}/repository/npm-ship/`
  const health = async ({ url }: Part) => (await (await fetch(`${url}/health`)).json()) as Record<string, unknown>
  const settled = () =>
    caughtUp(
      fleet.primary.url,
      fleet.nodes.map(({ url }) => url),
    )
  const packument = async (part: Part, name = 'log') => {
    const reply = await fetch(`${npm(part)}@ship%2f${name}`)
    const known = reply.status === 200
    const { versions, time } = (known ? await reply.json() : { versions: {}, time: {} }) as Packument
    return { pending: reply.headers.get('x-cairn-pending'), versions, time, names: Object.keys(versions) }
  }
  /** As npm does, to see the headers of the answer; undefined: there was none. */
  const put = (part: Part, version: string, more: object = {}, name = 'log') => {
    const manifest = { name: `@ship/${name}`, version, ...more }
    return fetch(`${npm(part)}@ship%2f${name}`, {
      method: 'PUT',
      headers: { authorization: fleet.admin, 'content-type': 'application/json' },
      body: JSON.stringify(publishDocument(manifest, { tarball: packed(manifest) })),
    }).catch(() => undefined)
  }

  before(async () => {
    fleet = await mixedFleet({ nodes: 3, node: { site: 'ship' }, spawned: ['node-3'] })
    await fleet.api('POST', '/api/v1/repositories', { key: 'npm-ship', format: 'npm', is_public: true })
    const draft = { repository: 'npm-ship', node: 'node-1', names: ['@ship/*'], copies: 2 }
    id = ((await fleet.api('POST', '/api/v1/leases', draft)) as { id: string }).id
    await settled()
    for (const part of fleet.nodes) await until(async () => (await health(part)).peers === 2)
    // Killed before it wrote down what time it is, a node would take nothing until there are news.
    for (const { settings } of fleet.nodes)
      await untilDespiteErrors(async () => (await stat(join(settings.data, 'replica', 'knowledge'))).size > 0)
    await fleet.primary.kill()
    await until(async () => (await health(node(0))).primary === 'unreachable')
  })
  after(() => fleet.close())

  it(
    'when the publisher hears of it, two peers have it, show it, and say that it is pending',
    missing(NPM),
    async () => {
      await publish(by(), '@ship/log', '1.0.0', npm(node(0)))
      const reply = await put(node(0), '1.1.0')
      const said = ['x-cairn-pending', 'x-cairn-copies'].map((name) => reply?.headers.get(name))
      assert.deepEqual([reply?.status, ...said], [201, 'true', '2'])
      for (const peer of [node(1), node(2)]) {
        const { names, pending, versions } = await packument(peer)
        assert.deepEqual([names, pending, (await health(peer)).copies], [['1.0.0', '1.1.0'], 'true', 2])
        const tarball = await fetch(versions['1.1.0']?.dist.tarball ?? '')
        assert.deepEqual([tarball.status, tarball.headers.get('x-cairn-pending')], [200, 'true'])
      }
      assert.equal(await install(fleet.dir, '@ship/log@1.0.0', npm(node(2))), '1.0.0')
    },
  )

  it('with one peer too few nothing is published, and it says so', missing(NPM), async () => {
    await node(2).kill()
    await until(async () => (await health(node(0))).peers === 1)
    const { code, output } = await tryToPublish(by(), '@ship/log', '1.2.0', npm(node(0)))
    assert.notEqual(code, 0)
    assert.match(output, /503.*Nothing was published: the lease demands copies on 2 peers, and 1 can be reached/s)
    for (const part of [node(0), node(1)]) assert.deepEqual((await packument(part)).names, ['1.0.0', '1.1.0'])
    await node(2).start()
    await until(async () => (await health(node(0))).peers === 2)
    assert.equal((await put(node(0), '1.2.0', { description: 'other bytes' }))?.status, 201)
    assert.deepEqual((await packument(node(2))).names, ['1.0.0', '1.1.0', '1.2.0'])
  })

  for (const [at, isTaken] of [
    ['names-synced', false],
    ['copied', false],
    ['taken', true],
  ] as const)
    it(`killed before it answered (${at}), it is ${isTaken ? 'there whole' : 'as if nothing was said'}, and goes on`, async () => {
      const version = `2.${['names-synced', 'copied', 'taken'].indexOf(at)}.0`
      await node(0).kill()
      await node(0).start(at)
      await until(async () => (await health(node(0))).peers === 2)
      assert.equal((await put(node(0), version))?.status, undefined)
      await node(0).ended()
      assert.equal(node(0).exit, 'SIGKILL')
      for (const peer of [node(1), node(2)]) assert.ok(!(await packument(peer)).names.includes(version))
      await node(0).start()
      await until(async () => (await health(node(0))).peers === 2)
      assert.equal((await packument(node(0))).names.includes(version), isTaken)
      assert.equal((await put(node(0), version, { description: 'again' }))?.status, isTaken ? 409 : 201)
      for (const peer of [node(1), node(2)])
        await untilDespiteErrors(async () => (await packument(peer)).names.includes(version))
    })

  it('its node is lost: peers bring back all that was acknowledged, once, in order, with time and author', async () => {
    const before = await packument(node(0))
    await node(0).kill()
    // While it is gone, the other side can take nothing of it.
    await fleet.primary.start()
    assert.equal((await put(fleet.primary, '1.0.0', { description: 'of the other side' }))?.status, 409)
    for (const peer of [node(1), node(2)]) await until(async () => (await health(peer)).copies === 0)
    for (const part of [fleet.primary, node(1), node(2)]) {
      const { names, versions, time, pending } = await packument(part)
      assert.deepEqual([names, pending], [before.names, null])
      assert.deepEqual(versionsOf(versions), versionsOf(before.versions))
      for (const name of names) assert.equal(time[name], before.time[name])
      assert.ok(Object.values(versions).every(({ _npmUser }) => _npmUser.name === 'admin'))
    }
  })

  it('that comes back after all, it learns that they are there, and goes on', async () => {
    const before = await packument(fleet.primary)
    await node(0).start()
    await until(async () => (await health(node(0))).pending === 0 && (await health(node(0))).peers === 2)
    assert.deepEqual((await health(node(0))).refused, [])
    assert.equal((await put(node(0), '3.0.0'))?.status, 201)
    await untilDespiteErrors(async () => (await packument(fleet.primary)).names.includes('3.0.0'))
    assert.deepEqual((await packument(fleet.primary)).names, [...before.names, '3.0.0'])
  })

  it('of a node that was removed peers bring what they have when an operator says so', async () => {
    await until(async () => (await health(node(0))).pending === 0)
    await fleet.primary.kill()
    await until(async () => (await health(node(0))).primary === 'unreachable')
    assert.equal((await put(node(0), '4.0.0'))?.status, 201)
    await node(0).kill()
    await rm(node(0).settings.data, { recursive: true })
    await fleet.primary.start()
    const { node: holder } = (await fleet.api('GET', `/api/v1/leases/${id}`)) as { node: string }
    await fleet.api('DELETE', `/api/v1/edge-nodes/${holder}`)
    await until(async () => /The node was removed: .*cairn lease recover/.test(String((await health(node(1))).refused)))
    assert.ok(!(await packument(fleet.primary)).names.includes('4.0.0'))
    await fleet.api('POST', `/api/v1/leases/${id}/recover`)
    await untilDespiteErrors(async () => (await packument(fleet.primary)).names.includes('4.0.0'))
    await fleet.api('POST', `/api/v1/leases/${id}/void`, { names: '*', reason: 'the node is lost' })
    assert.equal((await put(fleet.primary, '5.0.0'))?.status, 201)
  })
})

function versionsOf(versions: Packument['versions']): [string, string][] {
  return Object.entries(versions).map(([version, { dist }]) => [version, dist.integrity])
}
