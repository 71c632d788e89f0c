/** The verdict on a gossip message decides about its sender, and about every node that passes it on. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { PrimaryLink } from '../../node/link/link.js'
import { LogFollower } from '../../node/news/follow.js'
import { Replica } from '../../node/replica/replica.js'
import type { LogItem } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { access, user } from '../support/memory-fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

const record = repositoryRecord('repo')

describe('a gossip message', () => {
  let dir: string
  let ledger: MemoryLedger
  let log: SignedLog
  let replica: Replica
  let follow: LogFollower
  let link: PrimaryLink

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-hearing-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    const { fleet, publicKey } = log
    replica = await Replica.open({ dir, fleet, publicKey, onAlarm: () => undefined })
    link = new PrimaryLink({ url: 'https://127.0.0.1:1', pin: 'none', identity: undefined, now: Date.now })
    follow = new LogFollower({
      replica,
      link,
      gossip: { publish: () => Promise.resolve() },
      peers: () => [],
      isHub: false,
      hasHub: () => false,
      ranges: { fetch: () => Promise.reject(new Error('nobody is there')) },
      seesAll: () => true,
      isPublic: () => true,
      log: () => undefined,
    })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
  })
  afterEach(async () => {
    await follow.close()
    await link.close()
    await replica.close()
    await rm(dir, { recursive: true })
  })

  const change = async (name: string): Promise<{ items: LogItem[]; note: string }> => {
    await ledger.commit({ scope: record.scope, steps: [publish(name, '1', [name])], by: 'x' })
    return log.batch()
  }
  const hear = ({ items, note }: { items: LogItem[]; note: string }) =>
    follow.receive(
      Buffer.concat([
        ...items.map((item) => encodeFrame({ type: 'item', item })),
        encodeFrame({ type: 'checkpoint', note }),
      ]),
    )
  const altered = ({ items, note }: { items: LogItem[]; note: string }) => ({
    items: items.map((item) => ('body' in item ? { ...item, salt: Buffer.alloc(16) } : item)),
    note,
  })

  it('a gossip message with news is passed on once', async () => {
    const news = await change('p1')
    assert.equal(await hear(news), 'accept')
    assert.equal(await hear(news), 'ignore')
  })

  it('an altered gossip message is blamed on its sender, but not on a node that could not detect it', async () => {
    const one = await change('p1')
    const two = await change('p2')
    assert.equal(await hear(altered(two)), 'ignore')
    assert.equal(await hear({ items: [], note: two.note }), 'accept')
    await replica.receive([...one.items, ...two.items], two.note)
    assert.equal(await hear(altered(await change('p3'))), 'reject')
  })

  it('a gossip message that the primary did not sign, or that is malformed, is blamed on its sender', async () => {
    const { items } = await change('p1')
    const { privateKey } = generateKeyPairSync('ed25519')
    assert.equal(await hear({ items, note: log.sign(new Frontier(), undefined, privateKey) }), 'reject')
    assert.equal(await follow.receive(Buffer.from('rubbish')), 'reject')
    assert.equal(await follow.receive(Buffer.from('000000027b04', 'hex')), 'reject')
  })

  it('nothing that a node signs changes metadata, policy or identity', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('ed25519')
    const key = rawPublicKey(publicKey)
    const member: NodeRecord = {
      id: 'n1',
      name: 'n1',
      peer: peerIdOf(key),
      publicKey: Buffer.from(key).toString('base64url'),
      repositories: ['*'],
      revoked: false,
      createdAt: record.createdAt,
    }
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'node', id: member.id, record: member }],
      by: 'admin',
    })
    assert.equal(await hear(log.batch()), 'accept')
    const { head } = replica
    for (const [scope, step] of [
      [record.scope, publish('p1', '1', ['p1'])],
      [FLEET, { kind: 'repository', key: 'repo', record: { ...record, redeploy: true } }],
      [FLEET, access({ ...user('eve'), admin: true })],
    ] as const) {
      await ledger.commit({ scope, steps: [step], by: 'n1' })
      log.batch()
      const items = log.items.slice(head.number)
      const note = log.sign(log.frontier(), undefined, privateKey)
      assert.equal(await hear({ items, note }), 'reject', step.kind)
      await assert.rejects(replica.receive(items, note), { kind: 'corrupt' }, step.kind)
      assert.deepEqual(replica.head, head)
    }
    // The signature was the only fault of these messages.
    assert.equal(await hear({ items: log.items.slice(head.number), note: log.sign(log.frontier()) }), 'accept')
    assert.equal(replica.state.access('user', 'eve')?.admin, true)
  })

  it('a gossip message with a forked log is blamed on nobody but the primary', async () => {
    await hear(await change('p1'))
    const other = new Frontier()
    for (const _ of log.items) other.append(Buffer.alloc(32, 7))
    assert.equal(await hear({ items: [], note: log.sign(other) }), 'ignore')
    assert.ok(replica.contradiction)
    assert.equal(await hear(await change('p2')), 'ignore')
  })
})
