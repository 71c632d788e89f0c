/** Nodes that join with the secret that they share with the primary, and leave the list when they are gone. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { PrimaryLink, TIME_PATH } from '../../node/link/link.js'
import { primaryKeys } from '../../node/membership/primary-keys.js'
import { unreachableError } from '../../node/membership/unreachable.js'
import type { Heartbeat } from '../../primary/fleet/heartbeat.js'
import { Nodes } from '../../primary/fleet/nodes.js'
import { SelfJoinedNodes } from '../../primary/fleet/self-joined.js'
import { Downloads } from '../../primary/packages/repositories/downloads.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { RunningPart } from '../../protocol/process/settings.js'
import { nodeProof } from '../../protocol/registry/access/join-secret.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { nodeAt, type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { startNode } from '../support/parts.js'
import { freePort } from '../support/ports.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const SECRET = 'a secret that primary and nodes share'
const HOUR_MS = 3_600_000
keepSecrets({ password: SECRET })

describe('a node with the shared secret', () => {
  const fleets: TestFleet[] = []
  const running: RunningPart[] = []
  let fleetPort: number
  let fleet: TestFleet

  before(async () => {
    fleetPort = await freePort()
    fleet = await testFleet({ primary: { fleetPort, joinSecret: SECRET } })
    fleets.push(fleet)
  })
  after(async () => {
    for (const part of [...running, ...fleets]) await part.close().catch(() => undefined)
  })

  const start = async (index: number, secret = SECRET) => {
    const sharedJoin = { url: `https://127.0.0.1:${fleetPort}`, secret }
    const settings = { ...(await nodeAt(fleet.dir, index, '')), join: undefined, name: `pod-${index}`, sharedJoin }
    const node = await startNode({ ...settings, logLevel: 'silent' }, { version: '0.0.0-test' })
    running.push(node)
    return node
  }
  const listed = async (name: string) => {
    const reply = await fleet.api('GET', `/api/v1/edge-nodes?name=${name}`)
    return (reply as { items: { id: string; status: string }[] }).items
  }

  it('waits for a primary that starts later, joins, and stays the same member after a restart', async () => {
    await fleet.stopPrimary()
    const [node] = await Promise.all([start(0), fleet.startPrimary()])
    await untilDespiteErrors(async () => (await fetch(`${node.url}/ready`)).ok)
    const [member] = await listed('pod-0')
    await node.close()
    await start(0)
    assert.deepEqual(
      (await listed('pod-0')).map(({ id, status }) => [id, status]),
      [[member?.id, 'online']],
    )
  })

  it('refuses a primary that has another secret', async () => {
    await assert.rejects(start(1, `${SECRET}, but another`), /does not have the same CAIRN_JOIN_SECRET/)
    assert.deepEqual(await listed('pod-1'), [])
  })

  it('gives up on a primary that does not answer', async () => {
    const url = `https://127.0.0.1:${await freePort()}`
    await assert.rejects(primaryKeys({ url, secret: SECRET }, 1), ({ message }: Error) =>
      message.startsWith(`The primary at ${url} cannot be reached`),
    )
  })

  it('a node that cannot reach the address in its join token names that address', async () => {
    const token = await fleet.api('POST', '/api/v1/edge-nodes', { name: 'office' })
    const settings = await nodeAt(fleet.dir, 9, (token as { join_token: string }).join_token)
    await fleet.stopPrimary()
    await assert
      .rejects(
        startNode({ ...settings, logLevel: 'silent' }, { version: '0.0.0-test' }),
        new RegExp(`The primary at https://127.0.0.1:${fleetPort} cannot be reached .*CAIRN_FLEET_URL at the primary`),
      )
      .finally(() => fleet.startPrimary())
  })

  it('a node that meets a server with another key says so', async () => {
    const link = new PrimaryLink({
      url: `https://127.0.0.1:${fleetPort}`,
      pin: 'other',
      identity: undefined,
      now: Date.now,
    })
    const error = await link.request('GET', TIME_PATH).then(
      () => assert.fail(),
      (error: Error) => error,
    )
    await link.close()
    assert.match(
      unreachableError('URL', 'token', error.cause).message,
      /does not hold the primary's key.*no proxy ends TLS/,
    )
  })

  it('a node that joined by itself does not come back once an administrator has removed it', async () => {
    const node = await start(2)
    await node.close()
    await fleet.api('DELETE', `/api/v1/edge-nodes/${(await listed('pod-2'))[0]?.id}`)
    await start(2)
    assert.deepEqual(
      (await listed('pod-2')).map(({ status }) => status),
      ['revoked'],
    )
  })

  it('joins again under the same id when it returns after it has left the list', async () => {
    const database = await testDatabase()
    try {
      fleetPort = await freePort()
      fleet = await testFleet({ primary: { fleetPort, joinSecret: SECRET, databaseUrl: database.url } })
      await (await start(3)).close()
      const [member] = await listed('pod-3')
      // A node of the same name replaces it, and it has been silent for long enough to count as offline.
      await database.pool.query("update node_status set at = at - interval '5 minutes'")
      const successor = await start(30)
      await successor.close()
      await fleet.api('PATCH', `/api/v1/edge-nodes/${(await listed('pod-30'))[0]?.id}`, { name: 'pod-3' })
      const isListed = async () => (await listed('pod-3')).some(({ id }) => id === member?.id)
      await untilDespiteErrors(async () => !(await isListed()))
      const node = await start(3)
      await untilDespiteErrors(async () => (await isListed()) && (await fetch(`${node.url}/ready`)).ok)
      await node.close()
    } finally {
      await fleet.close()
      await database.close()
    }
  })
})

describe('the list of nodes that joined by themselves', () => {
  let database: TestDatabase
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  async function world() {
    const { pool } = database
    await pool.query('truncate node_join, node_status, node_policy')
    const clock = { ms: Date.parse('2026-01-01T12:00:00Z') }
    const nowMs = () => clock.ms
    const ledger = await MemoryLedger.open(() => new Date(clock.ms).toISOString())
    const primary = { url: 'https://primary.example', logKey: 'k'.repeat(43), tlsPin: 't'.repeat(43) }
    const parts = { pool, ledger, metadata: ledger.state, primary, nowMs }
    const nodes = new Nodes({ ...parts, downloads: new Downloads(pool, nowMs) })
    const open = (secret = SECRET) => new SelfJoinedNodes({ ...parts, nodes, secret })
    const selfJoined = open()
    const hear = (node: NodeRecord) => nodes.heartbeat(node, HEARTBEAT, { remote: '192.0.2.1' })
    const join = async (name: string) => {
      const node = await selfJoined.admit(nodeProof(SECRET, name), { name, peer: name, publicKey: name })
      assert.ok(node)
      await hear(node)
      return node
    }
    return { clock, ledger, nodes, selfJoined, open, hear, join }
  }

  it('admits no key but the one that a proof was made for', async () => {
    const { selfJoined } = await world()
    const node = { name: 'a', peer: 'a', publicKey: 'a' }
    for (const proof of [nodeProof(SECRET, 'b'), nodeProof('another secret', 'a'), selfJoined.keys().proof, SECRET])
      assert.equal(selfJoined.admit(proof, node), undefined)
  })

  it('admits a member again after the secret was replaced', async () => {
    const { open, join } = await world()
    const node = await join('a')
    assert.deepEqual(await open('a new secret').admit(nodeProof('a new secret', 'a'), node), node)
  })

  it('loses a node and its record after an hour of silence', async () => {
    const { clock, ledger, nodes, selfJoined, hear, join } = await world()
    const [silent, alive] = [await join('silent'), await join('alive')]
    clock.ms += HOUR_MS
    await hear(alive)
    assert.deepEqual(await selfJoined.forgetGone(), [])
    clock.ms += 1
    assert.deepEqual(await selfJoined.forgetGone(), ['silent'])
    assert.equal(ledger.state.access('node', silent.id), undefined)
    assert.deepEqual(
      (await nodes.list()).map(({ name }) => name),
      ['alive'],
    )
  })

  it('the silence of a node does not count the time in which no primary ran', async () => {
    const { clock, open, join } = await world()
    await join('a')
    clock.ms += 2 * HOUR_MS
    assert.deepEqual(await open().forgetGone(), [])
  })

  it('keeps nodes that joined with a token, and those that an administrator has decided about', async () => {
    const { clock, nodes, selfJoined, join } = await world()
    const { joinToken } = await nodes.create({ name: 'office', repositories: ['*'] }, 'admin')
    await nodes.redeem(parseJoinToken(joinToken).secret, { name: 'office', peer: 'o', publicKey: 'o' })
    const policies = [{ repository: '*', mode: 'eager' as const, include: [], exclude: [] }]
    await nodes.update((await join('witness')).id, { witness: true }, 'admin')
    await nodes.update((await join('limited')).id, { repositories: ['npm-*'] }, 'admin')
    await nodes.update((await join('eager')).id, { policies }, 'admin')
    await nodes.revoke((await join('removed')).id, 'admin')
    await join('plain')
    clock.ms += 2 * HOUR_MS
    assert.deepEqual(await selfJoined.forgetGone(), ['plain'])
  })
})

const HEARTBEAT: Heartbeat = {
  position: { epoch: 1, number: 0 },
  addresses: [],
  url: 'http://node.example',
  cache: { used: 0, limit: 1 },
  peers: 0,
  version: '0.1.0',
  downloads: [],
  confirmed: [],
  served: [],
  hasMoreDownloads: false,
  tokenUses: [],
}
