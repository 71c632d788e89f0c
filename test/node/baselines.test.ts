/** New nodes that start from a baseline or from borrowed rows, with a real primary database, real blobs, and the nodes' own disks. */
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import type { LinkReply, PrimaryLink } from '../../node/link/link.js'
import { NodeBaselines, type NodeBaselinesOptions } from '../../node/news/baselines.js'
import { catchUp } from '../../node/news/catch-up.js'
import { RecordLoading } from '../../node/news/loading.js'
import { repairLog } from '../../node/news/log-repair.js'
import { type LogSource, RangeFetch } from '../../node/news/range-fetch.js'
import { BorrowedRows } from '../../node/replica/borrowed-rows.js'
import { openAlone } from '../../node/replica/database.js'
import { Replica } from '../../node/replica/replica.js'
import { BaselinePublisher as Made, storeBaseline } from '../../primary/database/log/baselines.js'
import { loadKeys, type PrimaryKeys } from '../../primary/database/log/keys.js'
import { rangeLog } from '../../primary/database/log/postgres-log.js'
import { Signer } from '../../primary/database/log/signer.js'
import { SigningKeys } from '../../primary/database/log/signing.js'
import { LogTail } from '../../primary/database/log/tail.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { RowLender } from '../../primary/fleet/row-lender.js'
import { decodeParts, encodeParts } from '../../protocol/contract/log/baseline.js'
import { leafOf } from '../../protocol/contract/log/entry.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { type EntryView, RangeAnswerer } from '../../protocol/stores/proofs/ranges.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const COUNT = 150
const [open, closed] = ['open', 'closed'].map((key) => repositoryRecord(key)) as [RepositoryRecord, RepositoryRecord]
const signal = new AbortController().signal

describe('a node that is far behind', () => {
  let dir: string
  let database: TestDatabase
  let blobs: DiskBlobs
  let ledger: PostgresLedger
  let state: MetadataState
  let signer: Signer
  let keys: PrimaryKeys
  let made: Made
  let lender: RowLender
  const replicas: Replica[] = []
  const alarms: string[] = []

  const commit = async (from: number, to: number) => {
    for (let i = from; i < to; i++)
      for (const { scope } of [open, closed])
        await ledger.commit({ scope, steps: [publish(`p${i % 40}`, `1.${i}`, [`ü-${i}`])], by: 'x' })
    while (signer.latest.checkpoint.number < state.head.number) await new Promise((resolve) => setTimeout(resolve, 5))
  }

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-baselines-'))
    blobs = new DiskBlobs(join(dir, 'store'))
    await blobs.start()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    const now = () => new Date().toISOString()
    ledger = new PostgresLedger(database.pool, state, now)
    keys = await loadKeys(join(dir, 'keys'), new Date())
    const signing = SigningKeys.open({
      dir: join(dir, 'keys'),
      fleet: keys.fleet,
      first: keys.logPublic,
      metadata: state,
    })
    const tail = await LogTail.open(join(dir, 'log'), keys.fleet)
    const onError = (error: unknown) => assert.fail(String(error))
    signer = new Signer({ pool: database.pool, keys: signing, tail, metadata: state, now, onError })
    await signer.start(ledger)
    for (const record of [open, closed])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'x' })
    await commit(0, COUNT)
    const removed = { package: 'p1', version: '1.1' }
    await ledger.commit({ scope: open.scope, steps: [{ kind: 'remove', ...removed }], by: 'x' })
    made = new Made({ store: () => storeBaseline(database.pool, blobs), signing, metadata: state, dir, least: 100 })
    await made.refresh(state.head)
    await commit(COUNT, COUNT + 20)
    const rows = new PostgresRows(database.pool)
    lender = new RowLender({ pool: database.pool, rows, metadata: state, signing, signer })
  })
  after(async () => {
    await signer.close()
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true })
  })
  afterEach(async () => {
    for (const replica of replicas.splice(0)) await replica.close()
    assert.deepEqual(alarms.splice(0), [])
  })

  const primary = (
    sees: (scope: string) => boolean = () => true,
    change = (parts: SignedJson[]) => parts,
  ): LogSource => {
    const ranges = new RangeAnswerer(rangeLog(database.pool, signer))
    const visible: EntryView = (item, scope) => (sees(scope ?? '') ? item : { number: item.number, leaf: leafOf(item) })
    return {
      name: 'primary',
      range: async function* (ask) {
        yield await ranges.answer(ask, visible)
      },
      baseline: async function* () {
        yield encodeParts(change(made.parts(sees)))
      },
    }
  }
  /** `change` alters the replies on their way; undefined stands for the 404 of an older primary. */
  const linkTo = (
    sees: (scope: string) => boolean = () => true,
    change = (reply: Uint8Array): Uint8Array | undefined => reply,
  ): Pick<PrimaryLink, 'request'> => ({
    request: async (method, _, { body } = {}): Promise<LinkReply> => {
      const made =
        method === 'GET' ? lender.start() : lender.answer(Buffer.from(String(body)), sees, async () => undefined)
      const reply = change(await made)
      const unread = { dump: async () => undefined, text: async () => '' }
      return { status: reply ? 200 : 404, headers: {}, body: Object.assign(singleChunk(reply ?? Buffer.of()), unread) }
    },
  })
  async function node(source: LogSource, options: Partial<NodeBaselinesOptions> = {}, link = linkTo()) {
    const folder = join(dir, `node-${Math.random()}`)
    const borrowed = new BorrowedRows({ fleet: keys.fleet, link, replica: () => replica })
    const replica: Replica = await Replica.open({
      dir: folder,
      borrowed,
      fleet: keys.fleet,
      publicKey: keys.logPublic,
      onAlarm: (sentence) => alarms.push(sentence),
    })
    replicas.push(replica)
    await replica.receive([], signer.latest.note)
    const refused: string[] = []
    const baselines = new NodeBaselines({
      fleet: keys.fleet,
      replica,
      sources: () => [source],
      blobs,
      holds: () => true,
      onAdopted: () => undefined,
      onError: (error) => refused.push(String(error)),
      far: 100,
      ...options,
    })
    const ranges = new RangeFetch({
      sources: () => [source],
      held: (start, end) => replica.entries(start, end),
      blame: assert.fail,
      log: assert.fail,
    })
    const events = new EventEmitter()
    const loading = (onlyBorrows: boolean) =>
      new RecordLoading({
        replica,
        borrowed,
        baselines,
        ranges,
        onlyBorrows,
        mayBorrow: () => true,
        far: 100,
        onBorrowing: () => undefined,
        onLoaded: () => events.emit('loaded'),
        onError: (error) => refused.push(String(error)),
      })
    return { folder, replica, borrowed, baselines, ranges, refused, loading, loaded: once(events, 'loaded') }
  }
  const shown = async ({ state }: Replica, { scope }: RepositoryRecord) => {
    const packages = await state.packages(scope, { limit: 1000 })
    const versions: unknown[] = []
    for (const { name } of packages) {
      versions.push(await state.tags(scope, name))
      for await (const version of state.versions(scope, name)) versions.push(version)
    }
    return { packages, versions, files: await state.files(scope, { limit: 1000 }), head: state.head }
  }

  it('continues from a baseline, and then has the same records as a node that followed the whole log', async () => {
    const source = primary()
    const [quick, slow] = [await node(source), await node(source)]
    await quick.baselines.shorten(signal)
    assert.deepEqual([quick.refused, quick.replica.head.number], [[], made.number])
    for (const { replica, ranges } of [quick, slow]) assert.equal(await catchUp(replica, ranges, signal), true)
    for (const record of [open, closed])
      assert.deepEqual(await shown(quick.replica, record), await shown(slow.replica, record))
    assert.deepEqual(quick.replica.state.repositories(), slow.replica.state.repositories())
    assert.deepEqual(quick.replica.root, slow.replica.root)
    // Every row exists and can be found by its digest.
    quick.replica.start()
    await quick.replica.checked()
    const file = (await slow.replica.state.file(open.scope, 'ü-7')) ?? assert.fail()
    assert.deepEqual(await quick.replica.holders(file.digest), await slow.replica.holders(file.digest))
  })

  it('fetches the older entries afterwards, and then serves them to others', async () => {
    const { replica, baselines, ranges } = await node(primary())
    await baselines.shorten(signal)
    assert.equal(await repairLog({ replica, ranges, bytesPerSecond: 1e9 }, signal), made.number)
    const entries = await replica.entries(0, made.number)
    assert.ok(entries.every((item) => item !== undefined))
    const answers = new RangeAnswerer(replica.ranges)
    const other = await node({
      name: 'peer',
      range: async function* (ask) {
        yield await answers.answer(ask, (item) => item)
      },
      baseline: async function* () {
        yield encodeParts(baselines.parts(() => true))
      },
    })
    assert.equal(await catchUp(replica, ranges, signal), true)
    await other.baselines.shorten(signal)
    assert.equal(other.replica.head.number, made.number)
    assert.equal(await catchUp(other.replica, other.ranges, signal), true)
  })

  it('replays the log instead if it already has most of the rows', async () => {
    const { highest, logTime, keys } = (await node(primary())).replica
    const adopting: number[] = []
    for (const number of [100, 250]) {
      const adopt = async () => adopting.push(number) > 0
      const replica = { head: { epoch: 1, number }, highest, logTime, keys, adopt }
      await (await node(primary(), { far: 10, replica })).baselines.shorten(signal)
    }
    assert.deepEqual(adopting, [100])
  })

  it('a node with access to one repository gets only its part of the baseline', async () => {
    const sees = (scope: string) => scope === FLEET || scope === open.scope
    const source = primary(sees)
    const { replica, baselines, ranges } = await node(source, { holds: ({ key }) => key === 'open' })
    await baselines.shorten(signal)
    assert.equal(replica.head.number, made.number)
    assert.equal(await catchUp(replica, ranges, signal), true)
    assert.ok(await replica.state.file(open.scope, 'ü-3'))
    assert.equal(await replica.state.file(closed.scope, 'ü-3'), undefined)
    assert.ok(!JSON.stringify(made.parts(sees)).includes(closed.scope))
  })

  const changes: [string, (parts: SignedJson[]) => SignedJson[], RegExp][] = [
    [
      'is altered',
      ([first, ...rest]) => [{ ...first, text: first?.text.replace('"rows":', '"rows":1') } as SignedJson, ...rest],
      /not signed/,
    ],
    ['lacks a part', (parts) => parts.slice(0, -1), /lacks the part/],
    [
      'is signed by another key',
      (parts) => parts.map((part) => ({ ...part, signature: `A${part.signature.slice(1)}` })),
      /not signed/,
    ],
  ]
  for (const [does, change, says] of changes)
    it(`follows the log if the baseline ${does}`, async () => {
      const { replica, baselines, ranges, refused } = await node(primary(undefined, change))
      await baselines.shorten(signal)
      assert.equal(replica.head.number, 0)
      assert.match(refused.join(), says)
      assert.equal(await catchUp(replica, ranges, signal), true)
    })

  it('keeps its records if it is interrupted during a baseline, and starts it again', async () => {
    let broken = true
    const opened = async (...file: Parameters<DiskBlobs['open']>): Promise<Bytes> => {
      if (broken && file[1] === closed.scope) throw new Error('the connection broke')
      return blobs.open(...file)
    }
    const { replica, baselines, refused } = await node(primary(), { blobs: { open: opened } })
    await baselines.shorten(signal)
    assert.deepEqual([replica.head.number, refused.length], [0, 1])
    assert.equal(await replica.state.file(open.scope, 'ü-3'), undefined)
    broken = false
    await baselines.shorten(signal)
    assert.equal(replica.head.number, made.number)
    assert.ok(await replica.state.file(open.scope, 'ü-3'))
  })

  it('follows the log if it is not far behind', async () => {
    const { replica, baselines } = await node(primary(), { far: 10_000 })
    await baselines.shorten(signal)
    assert.equal(replica.head.number, 0)
  })

  it('gets the newest baseline, and a new one is made when the log has grown by a quarter', async () => {
    const before = made.number
    await made.refresh({ epoch: 1, number: Math.floor(before * 1.2) })
    assert.equal(made.number, before)
    const parts = decodeParts(encodeParts(made.parts(() => true)))
    await made.refresh({ epoch: 1, number: Math.ceil(before * 1.25) })
    assert.equal(made.number, state.head.number)
    assert.notDeepEqual(
      made.parts(() => true),
      parts,
    )
    const [last] = made.parts(() => true)
    await made.refresh({ epoch: 1, number: made.number })
    assert.equal(made.parts(() => true)[0], last)
    await made.refresh({ epoch: 2, number: made.number })
    assert.notEqual(made.parts(() => true)[0], last)
  })

  it('borrows the same records as it would have itself, and follows the log while it loads them', async () => {
    await commit(COUNT + 20, COUNT + 25)
    const during = async (...file: Parameters<DiskBlobs['open']>): Promise<Bytes> => {
      if (file[1] === closed.scope) {
        await commit(COUNT + 25, COUNT + 30)
        for (const one of [quick, slow]) await follow(one)
        whileLoading = [await shown(quick.replica, open), await shown(slow.replica, open), quick.replica.isBorrowing]
      }
      return blobs.open(...file)
    }
    const follow = async ({ replica, ranges }: typeof slow) => {
      await replica.receive([], signer.latest.note)
      await catchUp(replica, ranges, signal)
    }
    let whileLoading: unknown[] = []
    const [slow, quick] = [await node(primary()), await node(primary(), { blobs: { open: during } })]
    await quick.loading(false).shorten(signal)
    await quick.loaded
    assert.deepEqual([whileLoading[0], whileLoading[2], quick.refused], [whileLoading[1], true, []])
    assert.equal(quick.replica.isBorrowing, false)
    for (const record of [open, closed])
      assert.deepEqual(await shown(quick.replica, record), await shown(slow.replica, record))
    // The check raises an alarm unless the rows were counted correctly.
    quick.replica.start()
    await quick.replica.checked()
  })

  it('borrows lists that need several replies, whether they have many rows or large ones', async () => {
    const paths = Array.from({ length: 1200 }, (_, i) => `many/${String(i).padStart(4, '0')}`)
    const large = ['1', '2', '3', '4', '5', '6'].map((version) => {
      const step = publish('large', version, [`large-${version}`])
      assert.ok(step.kind === 'publish')
      return { ...step, manifest: { ...step.manifest, meta: JSON.stringify(version.repeat(1_500_000)) } }
    })
    for (const step of [publish('many', '1', paths), ...large])
      await ledger.commit({ scope: open.scope, steps: [step], by: 'x' })
    await commit(0, 0)
    const sizes: number[] = []
    const measured = linkTo(undefined, (reply) => (sizes.push(reply.length) ? reply : undefined))
    const { replica, loading, ranges, borrowed } = await node(primary(), {}, measured)
    await loading(true).shorten(signal)
    await catchUp(replica, ranges, signal)
    const files = await replica.state.files(open.scope, { prefix: 'many/', limit: 2000 })
    assert.deepEqual(
      files.map(({ path }) => path),
      paths,
    )
    const metas = large.map(({ manifest }) => manifest.meta)
    const listed: string[] = []
    for await (const { meta } of replica.state.versions(open.scope, 'large')) listed.push(meta)
    const single = large.map(({ manifest }) => borrowed.get(rowKey('version', open.scope, 'large', manifest.version)))
    assert.ok(isDeepStrictEqual([listed, (await Promise.all(single)).map((row) => row?.meta)], [metas, metas]))
    assert.ok(Math.max(...sizes) < 6_000_000, String(sizes))
  })

  it('a new node borrows no rows of a repository that it may not hold', async () => {
    const { replica, loading, ranges } = await node(
      primary(),
      {},
      linkTo((scope) => scope !== closed.scope),
    )
    await loading(true).shorten(signal)
    await catchUp(replica, ranges, signal)
    const file = (await replica.state.file(open.scope, 'ü-3')) ?? assert.fail()
    assert.equal(await replica.state.file(closed.scope, 'ü-3'), undefined)
    assert.deepEqual(await replica.state.packages(closed.scope, { limit: 10 }), [])
    assert.deepEqual(new Set((await replica.holders(file.digest)).map(({ scope }) => scope)), new Set([open.scope]))
  })

  it('finds files with the indexes of the primary, in the repositories that it may hold', async () => {
    const search = async (link: Pick<PrimaryLink, 'request'>) => {
      const { borrowed } = await node(primary(), {}, link)
      const terms = { name: undefined, version: '1.7', path: undefined, checksum: undefined }
      return borrowed.findFiles({ repositories: [closed, open], after: 'ü-8', terms, limit: 10 })
    }
    const found = [{ scope: open.scope, path: 'ü-7' }]
    assert.deepEqual(await search(linkTo()), found)
    assert.deepEqual(await search(linkTo((scope) => scope !== closed.scope)), found)
    assert.deepEqual(await search(linkTo((scope) => scope !== open.scope)), [])
    assert.equal(await search(linkTo(undefined, () => undefined)), undefined)
  })

  it('refuses borrowed rows that were altered, or that answer an earlier question', async () => {
    let change = (reply: Uint8Array) => reply
    const { replica, loading, ranges } = await node(
      primary(),
      {},
      linkTo(undefined, (reply) => change(reply)),
    )
    await loading(true).shorten(signal)
    await catchUp(replica, ranges, signal)
    let earlier: Uint8Array | undefined
    change = (reply) => {
      earlier ??= reply
      return earlier
    }
    assert.ok(await replica.state.file(open.scope, 'ü-3'))
    await assert.rejects(replica.state.file(open.scope, 'ü-4'), { kind: 'unavailable' })
    change = (reply) => Buffer.from(Buffer.from(reply).toString().replace('"size":', '"size":1'))
    await assert.rejects(replica.state.file(open.scope, 'ü-5'), { kind: 'unavailable' })
  })

  it('gets a borrowed row only after it has applied the changes that the row includes', async () => {
    const events = new EventEmitter()
    const link = linkTo(undefined, (reply) => {
      events.emit('reply')
      return reply
    })
    const { replica, loading, ranges } = await node(primary(), {}, link)
    await loading(true).shorten(signal)
    await catchUp(replica, ranges, signal)
    await commit(COUNT + 30, COUNT + 31)
    const read = replica.state.file(open.scope, `ü-${COUNT + 30}`)
    const lag = read.then((file) => (file?.number ?? Number.NaN) - replica.head.number)
    await once(events, 'reply')
    await replica.receive([], signer.latest.note)
    await catchUp(replica, ranges, signal)
    assert.ok((await lag) <= 0)
  })

  it('takes a whole baseline if the primary is too old to lend rows', async () => {
    const { replica, loading } = await node(
      primary(),
      {},
      linkTo(undefined, () => undefined),
    )
    await loading(true).shorten(signal)
    assert.deepEqual([replica.isBorrowing, replica.head.number], [false, made.number])
  })

  it('stores no position that an earlier version would read while it borrows', async () => {
    const { folder, replica, loading } = await node(primary())
    await loading(true).shorten(signal)
    assert.equal(replica.isBorrowing, true)
    await replicas.pop()?.close()
    const db = await openAlone(join(folder, 'records'))
    assert.equal(await db.get('stand').finally(() => db.close()), undefined)
  })

  it('loads a baseline although one of its repositories has been deleted since', async () => {
    const gone = repositoryRecord('gone')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'gone', record: gone }], by: 'x' })
    await ledger.commit({ scope: gone.scope, steps: [publish('p', '1', ['p-1'])], by: 'x' })
    await made.refresh({ epoch: 1, number: 2 * made.number })
    await ledger.commit({ scope: gone.scope, steps: [{ kind: 'remove', package: 'p', version: '1' }], by: 'x' })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'gone', record: null }], by: 'x' })
    await commit(0, 0)
    const lacking = primary(undefined, (parts) => parts.filter(({ text }) => !text.includes(gone.scope)))
    const { replica, loading, ranges, refused, loaded } = await node(lacking)
    await loading(true).shorten(signal)
    await catchUp(replica, ranges, signal)
    loading(false).start()
    await loaded
    assert.deepEqual(refused, [])
    assert.ok(await replica.state.file(open.scope, 'ü-3'))
  })

  it('does not wait for the part of a repository that was removed in the meantime', async () => {
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'closed', record: null }], by: 'x' })
    await made.refresh(state.head)
    assert.equal(made.number, state.head.number)
    assert.ok(!JSON.stringify(made.parts(() => true)).includes(closed.scope))
  })
})
