/** A node whose primary is away, among peers of an earlier version that do not support all its requests. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { PrimaryLink } from '../../node/link/link.js'
import type { ConnectedPeer, Mesh } from '../../node/mesh/mesh.js'
import { LogFollower, type LogPeer } from '../../node/news/follow.js'
import { serveLog } from '../../node/news/log-server.js'
import { Replica } from '../../node/replica/replica.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

test('a node learns from peers of an earlier version what was published while it and its primary were away', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-follow-'))
  const record = repositoryRecord('repo')
  const ledger = await MemoryLedger.open()
  const log = new SignedLog(ledger)
  const open = (name: string) =>
    Replica.open({ dir: join(dir, name), fleet: log.fleet, publicKey: log.publicKey, onAlarm: assert.fail })
  const [peer, node] = [await open('peer'), await open('node')]
  t.after(async () => {
    await Promise.all([peer.close(), node.close()])
    await rm(dir, { recursive: true })
  })
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
  const before = log.batch()
  for (const replica of [peer, node]) await replica.receive(before.items, before.note)
  await ledger.commit({ scope: record.scope, steps: [publish('p', '1', ['p'])], by: 'x' })
  const { items, note } = log.batch()
  await peer.receive(items, note)

  const follow = new LogFollower({
    replica: node,
    link: { reachable: false, mark: () => undefined, request: () => Promise.reject(away()) } as unknown as PrimaryLink,
    gossip: { publish: async () => undefined },
    peers: () => [ofEarlierVersion(peer)],
    isHub: false,
    hasHub: () => false,
    ranges: { fetch: () => Promise.reject(away()) },
    seesAll: () => true,
    isPublic: () => true,
    log: () => undefined,
  })
  follow.start()
  const isThere = await node.reached(peer.head, 180_000)
  await follow.close()
  assert.equal(isThere, true)
  assert.equal((await node.state.file(record.scope, 'p'))?.size, 100)
})

/** A peer that serves only tails of the log. */
function ofEarlierVersion(replica: Replica): LogPeer {
  const handlers = new Map<string, Parameters<Mesh['handle']>[1]>()
  serveLog({ handle: (name, handler) => void handlers.set(name, handler) }, replica, () => true)
  const ask = handlers.get('log') ?? assert.fail()
  return {
    name: 'older',
    isHub: false,
    async *note() {
      yield Buffer.of()
      throw new RegistryError('unsupported', 'This request is not known here')
    },
    async *tail(after, limit, signal) {
      yield* await ask({} as ConnectedPeer, Buffer.from(JSON.stringify({ after, limit })), signal)
    },
  }
}

function away(): RegistryError {
  return new RegistryError('unavailable', 'The primary is away')
}
