/** The log of a node that may see one small repository beside a large one, in a real LevelDB. Proofs are compared with the whole tree. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Level } from 'level'
import { catchUp } from '../../node/news/catch-up.js'
import { foldableEntries } from '../../node/news/foldable.js'
import { repairLog } from '../../node/news/log-repair.js'
import { RangeFetch } from '../../node/news/range-fetch.js'
import { Replica } from '../../node/replica/replica.js'
import { type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { MerkleTree } from '../../protocol/contract/log/merkle.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import {
  newRecoveryKey,
  parseRecoveryKey,
  publicHalves,
  type RecoveryKey,
} from '../../protocol/contract/recovery/key.js'
import { RangeAnswerer, shownTo } from '../../protocol/stores/proofs/ranges.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { type Counted, counted } from '../support/range-sources.js'
import { heldLog, SignedLog } from '../support/signed-log.js'

const [own, other] = [repositoryRecord('own'), repositoryRecord('other')]
const [LENGTH, FOLDED, BATCH] = [2300, 2048, 100]
/** The numbers of the publishes into the node's own repository: at the edges of tiles, side by side, and after the folded part. */
const OWN = [256, 257, 700, 701, 1999, 2200]
const signal = new AbortController().signal
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
const hidden = (item: LogItem) => shownTo(item, (scope) => scope !== other.scope)

describe('a node that folds the old entries of other repositories', () => {
  let dir: string
  let log: SignedLog
  let key: RecoveryKey
  let replica: Replica
  let primary: Counted
  let ranges: RangeFetch

  const open = async () => {
    replica = await Replica.open({ dir, fleet: log.fleet, publicKey: log.publicKey, onAlarm: () => undefined })
  }
  const check = (foldable: number) =>
    repairLog({ replica, ranges, bytesPerSecond: 1e12, foldable: () => foldable }, signal)
  const files = async () => (await replica.state.files(own.scope, { limit: 100 })).map(({ path }) => Number(path))
  const hasAllFiles = async () =>
    assert.deepEqual(
      (await files()).sort((a, b) => a - b),
      OWN,
    )
  const inDatabase = async <T>(work: (db: Level<string, string>) => Promise<T>) => {
    await replica.close()
    const db = new Level<string, string>(join(dir, 'records'))
    const result = await work(db)
    await db.close()
    await open()
    return result
  }
  const keysOf = (kind: string) => inDatabase((db) => db.keys({ gt: `${kind}\0`, lt: `${kind}\u0001` }).all())
  const provesOwnEntries = async () => {
    const whole = new MerkleTree(Buffer.concat(log.items.map(leafOf)))
    for (const number of [1, ...OWN])
      assert.equal(hex(await replica.heldLog.tree.proof(number, LENGTH)), hex(whole.proof(number - 1, 1)), `${number}`)
  }

  /** A ledger with the first changes of the log. `onBatch` is called after every hundredth. */
  async function ledgerOf(ledger: MemoryLedger, length: number, onBatch = async () => {}): Promise<MemoryLedger> {
    for (const record of [own, other])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'admin' })
    const record = { id: 'key', ...publicHalves(key), createdAt: '2026-01-01T00:00:00.000Z' } as const
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'recovery', id: 'key', record }],
      by: 'admin',
    })
    for (let number = 4; number <= length; number++) {
      const { scope } = OWN.includes(number) ? own : other
      await ledger.commit({ scope, steps: [publish(`p${number}`, '1', [`${number}`])], by: 'x' })
      if (number % BATCH === 0) await onBatch()
    }
    return ledger
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-folds-'))
    const ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    key = parseRecoveryKey(newRecoveryKey(log.publicKey))
    await open()
    await ledgerOf(ledger, LENGTH, async () => {
      const { items, note } = log.batch()
      await replica.receive(items.map(hidden), note)
    })
    primary = counted('primary', async function* (ask) {
      const answerer = new RangeAnswerer({
        epoch: log.epoch,
        length: () => log.items.length,
        async *items(start, end) {
          for (const item of log.items.slice(start, end)) yield { item }
        },
        tree: heldLog(log.items, '').tree,
        note: async (_, end) => log.sign(log.frontier(end - 10)),
      })
      yield await answerer.answer(ask, hidden)
    })
    const held = (start: number, end: number) => replica.entries(start, end)
    ranges = new RangeFetch({ sources: () => [primary], held, blame: assert.fail, log: assert.fail })
    // A restart moves the entries from LevelDB's write buffer into a table, where old entries are.
    await replica.close()
    await open()
    await check(FOLDED)
  })
  afterEach(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })

  it('stores only its own entries of the folded part, and asks nobody for the others again', async () => {
    assert.equal((await keysOf('log')).length, 3 + 5 + LENGTH - FOLDED)
    assert.equal((await keysOf('note')).length, 3)
    assert.equal(await check(FOLDED), 0)
    assert.deepEqual(primary.asks, [])
  })

  it('gives the room of the folded hashes back to the disk', async () => {
    const folder = join(dir, 'records')
    const sizes = await Promise.all((await readdir(folder)).map(async (name) => (await stat(join(folder, name))).size))
    assert.ok(sizes.reduce((sum, size) => sum + size) < FOLDED * 32, String(sizes))
  })

  it('proves its own entries, and the consistency of recent checkpoints', async () => {
    await provesOwnEntries()
    const { tree } = heldLog(log.items, '')
    for (const from of [512, 701, 2100])
      assert.equal(hex(await replica.heldLog.tree.consistency(from, LENGTH)), hex(await tree.consistency(from, LENGTH)))
    await assert.rejects(replica.heldLog.tree.consistency(1300, LENGTH), { code: 'hash_not_held' })
  })

  it('rebuilds its records without anybody else', async () => {
    await replica.reinterpret()
    assert.equal(replica.head.number, LENGTH)
    await hasAllFiles()
  })

  it('gives its peers the newest entries, and says that it does not have the folded ones', async () => {
    const answerer = new RangeAnswerer(replica.ranges)
    const peer = counted('peer', async function* (ask) {
      yield await answerer.answer(ask, hidden)
    })
    const fromPeer = new RangeFetch({
      sources: () => [peer],
      held: async (start, end) => Array.from({ length: end - start }, () => undefined),
      blame: assert.fail,
      log: assert.fail,
    })
    const known = { length: LENGTH, root: log.frontier().root() }
    assert.equal((await fromPeer.fetch(known, FOLDED, LENGTH, signal)).at(-1)?.range.end, LENGTH)
    await assert.rejects(fromPeer.fetch(known, 0, 1024, signal))
    assert.deepEqual(fromPeer.refusals, { absent: 1, silent: 0, wrong: 0 })
  })

  for (const kind of ['fold', 'log'])
    it(`notices a damaged ${kind} record in the folded part, and fetches it again`, async () => {
      const [, damaged = ''] = await keysOf(kind)
      await inDatabase(async (db) => {
        const value = await db.get<string, Buffer>(damaged, { valueEncoding: 'buffer' })
        await db.put(damaged, value.fill('x', value.length - 2), { valueEncoding: 'buffer' })
      })
      await check(FOLDED)
      assert.equal(primary.asks.length, 1)
      await provesOwnEntries()
      assert.equal((await keysOf('log')).length, 3 + 5 + LENGTH - FOLDED)
    })

  it('folds the history that it fetches after a baseline', async () => {
    await inDatabase(async (db) => {
      for (const kind of ['log', 'fold']) await db.clear({ gt: `${kind}\0`, lt: `${kind}\u0001` })
    })
    await check(FOLDED)
    await provesOwnEntries()
    assert.equal((await keysOf('log')).length, 3 + 5 + LENGTH - FOLDED)
  })

  it('fetches the folded entries with checkpoints when it is to keep them, so that a rescue gets them in pages', async () => {
    await check(0)
    assert.deepEqual((await replica.tail(0, 500))?.items.map(leafOf), log.items.slice(0, 1014).map(leafOf))
  })

  it('applies the old entries of a repository that it may see from now on, and drops their folds', async () => {
    await check(0)
    await replica.exchange(log.items)
    await replica.reinterpret()
    assert.ok(await replica.state.file(other.scope, '1300'))
    assert.deepEqual(await keysOf('fold'), [])
  })

  for (const length of [701, 1300])
    it(`follows a restore to change ${length}, which lies in the folded part`, async () => {
      const ledger = await ledgerOf(await MemoryLedger.open(), length)
      const beginning = log.begin(length, ledger, key.signing)
      for (let number = length + 1; number <= LENGTH; number++)
        await ledger.commit({ scope: other.scope, steps: [publish(`new${number}`, '1', [`${number}`])], by: 'x' })
      await replica.receive([], log.batch().note, true, [beginning])
      assert.ok(replica.head.number <= length)
      assert.ok((await keysOf('fold')).length <= Math.ceil(length / 256))
      assert.equal(await catchUp(replica, ranges, signal), true)
      assert.deepEqual(await files(), [256, 257, 700, 701])
      await check(FOLDED)
      await replica.reinterpret()
      assert.deepEqual(replica.head, { epoch: 2, number: LENGTH })
    })
})

describe('the part of the log that a node folds', () => {
  const full = { repositories: ['*'], revoked: false }
  const limited = { repositories: ['npm-*'], isHub: false }
  const foldable = (node = limited, nodes: (typeof full & { ephemeral?: true })[] = [full], isBorrowing = false) =>
    foldableEntries({ head: { number: 100_000 }, isBorrowing, state: { accessAll: () => nodes } }, node)

  it('leaves out the newest 30,000 entries', () => assert.equal(foldable(), 70_000))

  it('is empty at a node that may hold everything, at a hub, and while the node loads its records', () => {
    assert.equal(foldable({ ...limited, repositories: ['*'] }), 0)
    assert.equal(foldable({ ...limited, isHub: true }), 0)
    assert.equal(foldable(limited, [full], true), 0)
  })

  it('is empty unless a lasting node of the fleet has the whole log for a rescue', () => {
    const others = [
      { ...full, revoked: true },
      { ...full, ephemeral: true as const },
      { ...full, repositories: ['a'] },
    ]
    assert.equal(foldable(limited, others), 0)
  })
})
