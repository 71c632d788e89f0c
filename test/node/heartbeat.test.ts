/** A node joins a real primary, and sends heartbeats to it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { errors } from 'undici'
import { HeartbeatSender, type NodeStatus } from '../../node/heartbeat/heartbeat.js'
import { PrimaryLink } from '../../node/link/link.js'
import { identity } from '../../node/membership/identity.js'
import { DownloadTally } from '../../protocol/process/observe/tally.js'
import { TrafficTally } from '../../protocol/process/observe/traffic.js'
import { TokenUses } from '../../protocol/registry/access/uses.js'
import { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type TestFleet, testFleet } from '../support/fleet.js'

describe('a member of a fleet', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 0 })
  })
  after(() => fleet.close())

  it('a node tries five times to join if its handshakes time out', async (t) => {
    const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', {})) as { join_token: string }
    const cause = new errors.ConnectTimeoutError()
    const timeOut = () => Promise.reject(new RegistryError('unavailable', 'No answer', { cause, code: 'cut_off' }))
    t.mock.method(PrimaryLink.prototype, 'json', timeOut, { times: 9 })
    const joined = () => identity(join(fleet.dir, 'slow'), join_token, 'slow')
    await assert.rejects(joined(), /cannot be reached/)
    assert.equal((await joined()).name, 'slow')
  })

  it('heartbeats bring the list of peers only when it has changed, and report the end of an outage', async (t) => {
    const member = async (name: string) => {
      const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', { name })) as { join_token: string }
      const dir = join(fleet.dir, name)
      const self = await identity(dir, join_token, name)
      const { url, pin, key, node } = self
      const link = new PrimaryLink({ url, pin, identity: { key, node, fleet: self.fleet }, now: Date.now })
      t.after(() => link.close())
      const status: NodeStatus = {
        position: { epoch: 1, number: 0 },
        addresses: ['/ip4/127.0.0.1/tcp/1'],
        url: 'http://127.0.0.1:1',
        cache: { used: 0, limit: 1 },
        peers: 0,
        version: '0',
        links: [],
        traffic: { fromPrimary: 0, fromPeers: 0, toPeers: 0 },
      }
      const json = t.mock.method(link, 'json').mock
      const onReturn = t.mock.fn()
      let known: string[] = []
      const sender = new HeartbeatSender({
        ...{ dir, link, onReturn, status: () => status, removal: { note: async () => undefined } },
        downloads: new DownloadTally(1),
        refusals: new RefusalTally(),
        served: new TrafficTally(),
        uses: new TokenUses(),
        learn: ({ peers }) => {
          known = peers.flatMap(({ addresses }) => addresses)
        },
        onError: assert.ifError,
      })
      const beat = async () => {
        await sender.now()
        return { known, wasListed: 'peers' in Object(await json.calls.at(-1)?.result) }
      }
      return { status, json, onReturn, beat }
    }
    const [one, other] = [await member('one'), await member('other')]
    await other.beat()
    assert.deepEqual(await one.beat(), { known: other.status.addresses, wasListed: true })
    assert.deepEqual(await one.beat(), { known: other.status.addresses, wasListed: false })
    other.status.addresses = ['/ip4/127.0.0.1/tcp/2']
    await other.beat()
    assert.deepEqual(await one.beat(), { known: other.status.addresses, wasListed: true })

    // A primary of the previous version sends no tag.
    one.json.mockImplementationOnce(async () => ({ peers: [], policies: [], repositories: ['*'] }))
    assert.deepEqual(await one.beat(), { known: [], wasListed: true })
    assert.deepEqual(await one.beat(), { known: other.status.addresses, wasListed: true })

    one.json.mockImplementationOnce(() => Promise.reject(new Error('The line is down')))
    await assert.rejects(one.beat())
    assert.equal(one.onReturn.mock.callCount(), 0)
    await one.beat()
    await one.beat()
    assert.equal(one.onReturn.mock.callCount(), 1)
  })
})
