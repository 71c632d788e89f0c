/** The primary gets new addresses, which here are new ports. Each test goes on from the one before. */
import assert from 'node:assert/strict'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { examine } from '../../protocol/process/doctor/examine.js'
import { nodeHealthChecks } from '../../protocol/process/doctor/node-health.js'
import type { NodeSettings, RunningPart } from '../../protocol/process/settings.js'
import { joinTokenText, parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { eventually, nodeAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { startNode } from '../support/parts.js'
import { freePort } from '../support/ports.js'
import { Relay } from '../support/relay.js'

interface NodeHealth {
  primary: string
  peers: number
  address_problem?: string
}

describe('a primary that moves', () => {
  let fleet: TestFleet
  let port: number
  const settings: NodeSettings[] = []
  const nodes: (RunningPart | undefined)[] = []

  const newToken = async () =>
    ((await fleet.api('POST', '/api/v1/edge-nodes', {})) as { join_token: string }).join_token
  const stop = async (at: number) => {
    await nodes[at]?.close()
    nodes[at] = undefined
  }
  const restart = async (at: number, changed: Partial<NodeSettings> = {}) => {
    await stop(at)
    nodes[at] = await startNode({ ...(settings[at] ?? assert.fail()), ...changed }, { version: '0.0.0-test' })
  }
  /** The primary listens on one port, and names the other. */
  const move = async (fleetPort: number, named = fleetPort) => {
    await fleet.stopPrimary()
    await fleet.startPrimary({ fleetPort, fleetUrl: `127.0.0.1:${named}` })
    port = fleetPort
  }
  const health = async (at: number) => (await (await fetch(`${nodes[at]?.url}/health`)).json()) as NodeHealth
  const kept = (at: number, file: string) => readFile(join(settings[at]?.data ?? '', file), 'utf8').catch(() => '')
  const uses = (at: number, wanted: number) =>
    until(
      async () => (await health(at)).primary === 'reachable' && (await kept(at, 'way.json')).includes(`:${wanted}"`),
    )
  const findings = async () => JSON.stringify(await fleet.api('GET', '/api/v1/doctor'))
  const download = (at: number) => fetch(`${nodes[at]?.url}/repository/files/a`)

  before(async () => {
    port = await freePort()
    fleet = await testFleet({ primary: { fleetPort: port } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    const headers = { authorization: fleet.admin }
    await fetch(`${fleet.primaryUrl}/repository/files/a`, { method: 'PUT', headers, body: 'cached' })
    for (const at of [0, 1]) {
      // Both keep their first token for good, and one a setting with the first address.
      const fleetUrl = at === 0 ? `127.0.0.1:${port}` : undefined
      settings.push({ ...(await nodeAt(fleet.dir, at, await newToken())), name: `node-${at}`, fleetUrl })
      await restart(at)
    }
    await until(async () => (await download(0)).ok && (await health(0)).peers === 1)
  })
  after(async () => {
    for (const at of nodes.keys()) await stop(at)
    await fleet.close()
  })

  it('a node stays at the old address while the new one does not work, and the doctor says so', async () => {
    await stop(1)
    const next = await freePort()
    await move(port, next)
    await until(async () => (await findings()).includes('Node node-0 knows the address that the primary names now'))
    await restart(0)
    assert.deepEqual(await health(0).then((one) => [one.primary, one.address_problem]), ['reachable', 'former'])

    await stop(0)
    await move(next)
  })

  it('a node follows the address that it has learned before its restart, despite its old setting and token, with its cache', async () => {
    await restart(0)
    await uses(0, port)
    assert.equal((await health(0)).address_problem, undefined)
    assert.equal((await download(0)).headers.get('x-cairn-source'), 'cache')
  })

  it('a node that has missed the move learns the address from its neighbour', async () => {
    await restart(1)
    await uses(1, port)
    const { items } = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: unknown[] }
    assert.equal(items.length, 2)
  })

  it('nodes change over to a new address while the old one still works', async (t) => {
    const balancer = await Relay.before(port)
    t.after(() => balancer.close())
    await move(port, balancer.port)
    for (const at of [0, 1]) await uses(at, balancer.port)
  })

  it('after a move that nobody has announced, the doctor names the remedy, and one new join token tells both nodes', async () => {
    await move(await freePort())
    await eventually(async () => {
      const found = await examine(nodeHealthChecks(await health(1), undefined))
      assert.match(JSON.stringify(found), /If the primary has moved, set CAIRN_FLEET_URL/)
    })
    await restart(1, { join: await newToken() })
    for (const at of [1, 0]) await uses(at, port)
  })

  it('CAIRN_FLEET_URL tells a node that has never learned an address, and is not needed again', async () => {
    for (const at of [0, 1]) await stop(at)
    for (const file of ['primary-address.json', 'way.json']) await rm(join(settings[0]?.data ?? '', file))
    await move(await freePort())
    await restart(0, { fleetUrl: `127.0.0.1:${port}` })
    await uses(0, port)
    await until(async () => (await kept(0, 'primary-address.json')).includes(`:${port}`))
    await restart(0, { fleetUrl: undefined })
    assert.equal((await health(0)).primary, 'reachable')
  })

  it("a CAIRN_FLEET_URL that leads to another fleet's primary is not used, and the doctor says so", async (t) => {
    const fleetPort = await freePort()
    const other = await testFleet({ primary: { fleetPort } })
    t.after(() => other.close())
    await restart(0, { fleetUrl: `127.0.0.1:${fleetPort}` })
    await until(async () => (await findings()).includes('at the address in its CAIRN_FLEET_URL'))
    assert.equal((await health(0)).primary, 'reachable')

    const { join_token } = (await other.api('POST', '/api/v1/edge-nodes', {})) as { join_token: string }
    const identity = await kept(0, 'identity.json')
    for (const [join, reason] of [
      [join_token, /for another fleet/],
      ['used long ago', /it is damaged/],
    ] as const) {
      await restart(0, { join })
      const headers = { authorization: fleet.admin }
      assert.match(
        await (await fetch(`http://127.0.0.1:${settings[0]?.port}/api/v1/doctor`, { headers })).text(),
        reason,
      )
    }
    assert.equal(await kept(0, 'identity.json'), identity)
  })

  it('a new node joins with a token from before the move, if CAIRN_FLEET_URL names the new address', async () => {
    const token = joinTokenText({ ...parseJoinToken(await newToken()), url: `https://127.0.0.1:${await freePort()}` })
    settings.push({ ...(await nodeAt(fleet.dir, 2, token)), fleetUrl: `127.0.0.1:${port}` })
    await restart(2)
    await uses(2, port)
  })
})
