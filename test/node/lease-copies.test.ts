/** Copies of what peers publish under their leases: which nodes get and show them, for how long, and that they cannot be forged. */
import assert from 'node:assert/strict'
import { createHash, generateKeyPairSync } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { Mesh } from '../../node/mesh/mesh.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import { encodeAsk, type LeaseEntry, signEntry } from '../../protocol/contract/wire/lease.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { chunk, LeasePeer, publishing } from '../support/lease-peer.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { connectAll, newRig, type Rig } from './mesh/rig.js'

const START = Date.parse('2026-01-01T00:00:00Z')
const DAY = 86_400_000

describe('copies of what a node takes under its lease', () => {
  let folder: string
  let rig: Rig
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-copies-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  async function world(names: string[], claims: Record<string, object> = {}) {
    rig = newRig()
    const at = { ms: START }
    const ledger = await MemoryLedger.open(() => new Date(at.ms).toISOString())
    const record = repositoryRecord('files')
    await ledger.commit({ scope: FLEET, by: 'root', steps: [{ kind: 'repository', key: 'files', record }] })
    const dir = await mkdtemp(join(folder, 'world-'))
    const peers: LeasePeer[] = []
    // Without the name of their site, nodes go by round trips, which are long on a busy machine.
    for (const name of names) {
      const mesh = await rig.join(name, claims[name], { site: 'harbour' })
      peers.push(await LeasePeer.open(name, mesh, dir, { ledger, nowMs: () => at.ms }))
    }
    await connectAll(rig.meshes)
    await until(async () => rig.meshes.every((mesh) => mesh.members().every(({ peer }) => mesh.siteOf(peer))))
    const lease = async (node: string, prefix: string, more: Partial<LeaseRecord> = {}) => {
      const end = new Date(START + 30 * DAY).toISOString()
      const made: LeaseRecord = {
        id: `lease-${node}`,
        node,
        scope: record.scope,
        prefixes: [prefix],
        createdAt: new Date(START).toISOString(),
        until: end,
        promised: end,
        ...more,
      }
      const step = { kind: 'access', subject: 'lease', id: made.id, record: made } as const
      await ledger.commit({ scope: FLEET, by: 'root', steps: [step] })
      return made
    }
    const [first, second, third] = peers as [LeasePeer, LeasePeer, LeasePeer]
    return {
      ledger,
      dir,
      at,
      lease,
      scope: record.scope,
      first,
      second,
      third,
      [Symbol.asyncDispose]: async () => {
        for (const peer of peers) await peer.close()
        await rig.close()
      },
    }
  }

  it('copies are visible at peers that may hold the repository until the lease ends, also after a restart', async () => {
    await using w = await world(['ship', 'near', 'other'], { other: { repositories: ['another'] } })
    await w.lease('ship', 'deck/')
    await w.first.publish(w.scope, 'deck/a', 'one')
    await w.first.publish(w.scope, 'deck/b', 'two')
    await w.first.spread()
    assert.deepEqual(await w.second.packages(w.scope), ['deck/a', 'deck/b'])
    assert.equal(w.third.pending.entries.length, 0)
    await w.second.close()
    await w.second.start()
    assert.deepEqual(await w.second.packages(w.scope), ['deck/a', 'deck/b'])
    w.at.ms += 30 * DAY
    await w.second.leasing.review()
    // An operator may have voided them and given the names to others, but they can still return.
    assert.deepEqual([await w.second.packages(w.scope), w.second.pending.entries.length], [[], 2])
    assert.deepEqual(await w.first.packages(w.scope), ['deck/a', 'deck/b'])
  })

  it('copies are removed when the log has them, when an operator voided them, and when the lease is closed', async () => {
    await using w = await world(['ship', 'near'])
    const made = await w.lease('ship', 'deck/')
    for (const name of ['deck/a', 'deck/b', 'deck/c']) {
      w.at.ms += 1000
      await w.first.publish(w.scope, name, name)
    }
    await w.first.spread()
    const [entry] = w.first.pending.entries
    assert.ok(entry)
    const { number, at, steps } = entry
    await w.ledger.commit({ scope: w.scope, by: 'ann', steps, returned: { id: made.id, number, at } })
    const left = async () => {
      await w.second.leasing.settle()
      return w.second.pending.entries.map(({ files }) => files[0]?.path)
    }
    assert.deepEqual(
      [await left(), await w.second.packages(w.scope)],
      [
        ['deck/b', 'deck/c'],
        ['deck/a', 'deck/b', 'deck/c'],
      ],
    )
    const now = new Date(w.at.ms + 1000).toISOString()
    const voided = [{ prefix: 'deck/b', reason: 'broken', at: now, by: 'root' }]
    await w.lease('ship', 'deck/', { voided })
    assert.deepEqual(await left(), ['deck/c'])
    await w.lease('ship', 'deck/', { voided, closed: { at: now, by: 'node:ship' } })
    assert.deepEqual([await left(), await w.second.packages(w.scope)], [[], ['deck/a']])
    // Only the copy that was neither delivered nor voided is reported.
    assert.deepEqual(
      w.second.alarms.map((one) => /deck\/\w/.exec(one)?.[0]),
      ['deck/c'],
    )
  })

  it('a node that has lost its publishes takes no new one until the copies of its peers are delivered', async () => {
    await using w = await world(['ship', 'near'])
    const made = await w.lease('ship', 'deck/', { copies: 1 })
    await w.first.publish(w.scope, 'deck/a', 'a')
    const { number, at, steps } = w.first.pending.entries[0] ?? assert.fail()
    await w.first.close()
    await rm(join(w.dir, 'ship'), { recursive: true })
    await w.first.start()
    w.at.ms += 1000
    await assert.rejects(w.first.publish(w.scope, 'deck/b', 'b'), { code: 'copies_waiting' })
    await w.ledger.commit({ scope: w.scope, by: 'ann', steps, returned: { id: made.id, number, at } })
    await w.second.leasing.settle()
    await w.first.publish(w.scope, 'deck/b', 'b')
    assert.deepEqual(await w.second.packages(w.scope), ['deck/a', 'deck/b'])
  })

  for (const cause of ['a later publish has overtaken', 'the end of its lease has left behind'])
    it(`a copy that ${cause} is kept as a file and reported, until the operator has dealt with it`, async () => {
      await using w = await world(['ship', 'near'])
      const made = await w.lease('ship', 'deck/', { copies: 1 })
      for (const name of ['a', 'b', 'c']) await w.first.publish(w.scope, `deck/${name}`, `bytes of ${name}`)
      const [a, b, c] = w.first.pending.entries
      assert.ok(a && b && c)
      const { at } = c
      const returned = { id: made.id, number: c.number + 1000, at }
      if (cause.includes('later'))
        await w.ledger.commit({ scope: w.scope, by: 'ann', steps: [publishing('deck/d')], returned })
      else await w.lease('ship', 'deck/', { closed: { at, by: 'node:ship' } })
      await w.second.leasing.settle()
      assert.equal(w.second.pending.entries.length, 0)
      assert.match(
        w.second.alarms[0] ?? '',
        /ann made to deck\/a .* pending\/undelivered\/lease-ship-\d+\. .*publish it again/,
      )
      await w.second.close()
      await w.second.start()
      await w.second.leasing.review()
      assert.deepEqual([w.second.undelivered.reasons, w.second.alarms.length], [w.second.alarms, 3])
      const kept = join(w.dir, 'near', 'undelivered')
      assert.equal(await readFile(join(kept, `lease-ship-${a.number}`, '1-a'), 'utf8'), 'bytes of a')

      await rm(join(kept, `lease-ship-${a.number}`), { recursive: true })
      const now = new Date(START + 1000).toISOString()
      const voided = [{ prefix: 'deck/b', reason: 'not needed', at: now, by: 'root' }]
      await w.lease('ship', 'deck/', { voided, closed: { at, by: 'node:ship' } })
      await w.ledger.commit({ scope: w.scope, by: 'ann', steps: c.steps })
      await w.second.leasing.review()
      assert.deepEqual([w.second.undelivered.reasons, await readdir(kept)], [[], []])
    })

  it('a copy that was delivered raises no alarm, even if a later change has undone it', async () => {
    await using w = await world(['ship', 'near'])
    const made = await w.lease('ship', 'deck/', { copies: 1 })
    await w.first.publish(w.scope, 'deck/a', 'a')
    for (const version of ['', null])
      await w.first.leasing.commit({
        scope: w.scope,
        by: 'ann',
        steps: [{ kind: 'tag', package: 'deck/a', tag: 'latest', version }],
      })
    await Promise.all(
      w.first.pending.entries.map(({ number, at, steps }) =>
        w.ledger.commit({ scope: w.scope, by: 'ann', steps, returned: { id: made.id, number, at } }),
      ),
    )
    await w.second.leasing.settle()
    assert.deepEqual([w.second.pending.entries, w.second.alarms], [[], []])
  })

  it('a peer stops showing its copy of a publish whose author may not make it', async () => {
    await using w = await world(['ship', 'near'])
    await w.lease('ship', 'deck/', { copies: 1 })
    await w.first.publish(w.scope, 'deck/a', 'a')
    // The author has no account in this world.
    await w.second.leasing.judgeAuthors(true)
    assert.deepEqual([await w.second.packages(w.scope), w.second.pending.entries.length], [[], 1])
  })

  it('copies that a lease demands exist at both of two nodes that publish at the same time', async () => {
    await using w = await world(['ship', 'near'])
    await w.lease('ship', 'deck/', { copies: 1 })
    await w.lease('near', 'hold/', { copies: 1 })
    const all = Array.from({ length: 10 }, (_, i) => [
      w.first.publish(w.scope, `deck/${i}`, `deck ${i}`),
      w.second.publish(w.scope, `hold/${i}`, `hold ${i}`),
    ])
    await Promise.all(all.flat())
    for (const peer of [w.first, w.second]) assert.equal((await peer.packages(w.scope)).length, 20)
  })

  it('a peer that has a copy but missed the request to show it shows it soon after', async () => {
    await using w = await world(['ship', 'near'])
    await w.lease('ship', 'deck/', { copies: 1 })
    const { mesh } = w.first
    const request = mesh.request.bind(mesh)
    let asked = 0
    mesh.request = (peer, name, ...more) => {
      if (name === 'lease-copy' && ++asked === 2)
        throw new RegistryError('unavailable', 'The connection is interrupted')
      return request(peer, name, ...more)
    }
    await assert.rejects(w.first.publish(w.scope, 'deck/a', 'one'), /only 0 of 1 peers say that they have it/)
    await w.first.spread()
    assert.deepEqual(await w.second.packages(w.scope), ['deck/a'])
  })

  it('a publish that too few peers can copy is refused, and never visible', async () => {
    await using w = await world(['ship', 'near'])
    await w.lease('ship', 'deck/', { copies: 2 })
    await assert.rejects(w.first.publish(w.scope, 'deck/a', 'one'), /demands copies on 2 peers, and 1 can be reached/)
    // The peer that was there has a copy, which is not visible.
    assert.deepEqual([await w.second.packages(w.scope), w.second.pending.entries.length], [[], 1])
    await w.lease('ship', 'deck/', { copies: 1 })
    await w.first.publish(w.scope, 'deck/b', 'two')
    for (const peer of [w.first, w.second])
      assert.deepEqual([await peer.packages(w.scope), peer.pending.entries.length], [['deck/b'], 1])
  })

  it("copies cannot be forged: the lease's node signs each, with its names and blobs", async () => {
    await using w = await world(['ship', 'near'])
    const made = await w.lease('ship', 'deck/')
    const other = await w.lease('near', 'hold/')
    const stored = await w.first.bytes.write(chunk('right'), { limit: 100 })
    const evil: Mesh = w.first.mesh
    const number = 4_000_000_000_000_001
    const entry = (name: string, more: Partial<LeaseEntry> = {}): LeaseEntry => ({
      number,
      lease: made.id,
      scope: w.scope,
      at: new Date(START).toISOString(),
      by: 'ann',
      steps: [publishing(name, { path: name, ...stored })],
      files: [{ path: name, ...stored }],
      ...more,
    })
    const { privateKey } = w.first.keys
    const stranger = generateKeyPairSync('ed25519').privateKey
    const tell = async (lease: string, answer: Buffer) => {
      evil.handle('lease-entry', async function* () {
        yield answer
      })
      const ask = encodeAsk({ lease, shown: number, last: number })
      const options = { signal: new AbortController().signal, limit: 1000 }
      for await (const _ of evil.request(w.second.mesh.self, 'lease-copy', ask, options));
    }
    const rows: [string, string, Buffer, RegExp][] = [
      ['of another node', other.id, encodeAsk(signEntry(entry('hold/a'), privateKey)), /no such lease/],
      ['signed by somebody else', made.id, encodeAsk(signEntry(entry('deck/a'), stranger)), /not signed by the node/],
      ['of another name', made.id, encodeAsk(signEntry(entry('hold/a'), privateKey)), /not under the lease/],
      ['of another scope', made.id, encodeAsk(signEntry(entry('deck/a', { scope: 'x' }), privateKey)), /not under/],
      ['out of order', made.id, encodeAsk(signEntry(entry('deck/a', { number: 7 }), privateKey)), /not under/],
      ['without its bytes', made.id, encodeAsk(signEntry(entry('deck/a', { files: [] }), privateKey)), /not under/],
      ['no entry', made.id, Buffer.from('{}'), /nothing that a node takes/],
    ]
    for (const [what, lease, answer, sentence] of rows) await assert.rejects(tell(lease, answer), sentence, what)
    evil.handle('lease-bytes', async function* () {
      yield Buffer.from('wrong')
    })
    const right = encodeAsk(signEntry(entry('deck/a'), privateKey))
    await assert.rejects(
      tell(made.id, right),
      new RegExp(`not ${createHash('sha256').update('right').digest('hex') as Digest}`),
    )
    assert.deepEqual(await w.second.packages(w.scope), [])
    evil.handle('lease-bytes', async function* () {
      yield Buffer.from('right')
    })
    await tell(made.id, right)
    assert.deepEqual(await w.second.packages(w.scope), ['deck/a'])
  })
})
