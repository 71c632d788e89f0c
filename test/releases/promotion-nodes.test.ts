/**
 * A node never has half of a promotion or a rollback. A real primary writes the log; replicas then get it up to every possible entry, and a
 * real node serves it while it is cut off.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { to as copyTo } from 'pg-copy-streams'
import { catchUp } from '../../node/news/catch-up.js'
import type { FetchedRange } from '../../node/news/range-fetch.js'
import { Replica } from '../../node/replica/replica.js'
import type { VaultManifest } from '../../primary/backups/contents/manifest.js'
import { logPoint } from '../../primary/backups/restored/log-point.js'
import { readWholeGroups } from '../../primary/database/log/entries.js'
import { notesOf } from '../../primary/packages/index-sets/generation.js'
import { decodeChange, type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { ProvedRange } from '../../protocol/contract/log/range.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import { shownTo } from '../../protocol/stores/proofs/ranges.js'
import { over } from '../access/over.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { newDatabase } from '../support/shared-postgres.js'
import { heldLog, SignedLog } from '../support/signed-log.js'
import { StagedFleet } from './staged-fleet.js'

const SUITE = 'dists/stable/'
/** With them, the promotion is longer than a step in which a replica catches up. */
const TAGS = Array.from({ length: 130 }, (_, i) => `build-${i}`)

describe('a node that is cut off', () => {
  let staged: StagedFleet
  let pool: pg.Pool
  let items: LogItem[]
  /** The first and last entries of the promotion and the rollback, as the primary's head tells them. */
  const spans: { first: number; last: number }[] = []
  before(async () => {
    const databaseUrl = await newDatabase()
    pool = new pg.Pool({ connectionString: databaseUrl, max: 1 }).on('error', () => undefined)
    staged = await StagedFleet.open({ nodes: 1, primary: { databaseUrl } })
    await staged.stages('s', ['npm', 'oci', 'debian'])
    await staged.admin.run('repo create everything --format debian --type virtual --member debian-s2 --public')
    for (const [key, version] of [
      ['s2', '1.0.0'],
      ['s1', '2.0.0'],
    ] as const) {
      await staged.npm(`npm-${key}`, 'web', version)
      await staged.image(`oci-${key}`, 'shop', ['latest', ...(key === 's1' ? TAGS : [])], [version])
      await staged.deb(`debian-${key}`, 'agent', version)
    }
    for (const key of ['debian-s1', 'debian-s2', 'everything'])
      await untilDespiteErrors(async () => (await staged.debianList(key)).includes('agent'))
    await staged.admin.run('release create two npm-s1/web@2.0.0 oci-s1/shop:latest debian-s1/agent@2.0.0')
    for (const command of ['promote two', 'rollback s2']) await staged.admin.run(`release ${command}`)
    items = (await readWholeGroups(pool, 0, 10_000)).map(({ item }) => item)
    for (const item of items) {
      const change = 'body' in item ? decodeChange(item.body) : undefined
      if (change?.kind === 'access' && change.subject === 'release' && change.id !== 'created')
        spans.push({ first: item.number, last: change.groupEnd ?? 0 })
    }
  })
  after(async () => {
    await pool?.end()
    await staged?.fleet.close()
  })

  /** One word for each place in which the second stage shows the release. */
  const stateOf = async ({ state }: Replica): Promise<string> => {
    const scope = (key: string) => state.repository(key)?.scope ?? ''
    const lists = async (key: string) => notesOf((await state.version(scope(key), SUITE, ''))?.meta).lists
    const image = await state.tag(scope('oci-s2'), 'shop', 'latest')
    return JSON.stringify([
      await state.tag(scope('npm-s2'), 'web', 'latest'),
      (await state.version(scope('debian-s2'), 'agent', '2.0.0')) !== undefined,
      [image, await state.tag(scope('oci-s2'), 'shop', TAGS.at(-1) ?? '')],
      [await lists('debian-s2'), await lists('everything')],
    ])
  }

  /** A replica that has heard of the whole log, and a way to give it the entries up to a number, in ranges of up to `most`. */
  const follower = async (name: string, visible: readonly LogItem[]) => {
    const log = new SignedLog(await MemoryLedger.open())
    log.items.push(...items)
    const frontier = log.frontier()
    const note = log.sign(frontier)
    const { tree } = heldLog(items, note)
    const known = { length: items.length, root: frontier.root() }
    const options = {
      dir: join(staged.fleet.dir, name),
      fleet: log.fleet,
      publicKey: log.publicKey,
      onAlarm: assert.fail,
    }
    const proved = new Map<string, ProvedRange>()
    const rangeOf = async (start: number, size: number) => {
      const piece = visible.slice(start, start + size)
      const range =
        proved.get(`${start} ${size}`) ??
        ProvedRange.prove(known, start, piece, await tree.pieceProof(start, piece.length, items.length))
      proved.set(`${start} ${size}`, range)
      return { range, note: undefined }
    }
    const receive = async (replica: Replica, cut: number, most: number) => {
      await replica.receive([], note)
      const ranges: FetchedRange[] = []
      for (let start = replica.head.number; start < cut; start = ranges.at(-1)?.range.end ?? cut) {
        let size = most
        while (start % size !== 0 || Math.min(start + size, items.length) > cut) size /= 2
        ranges.push(await rangeOf(start, size))
      }
      // The source has nothing beyond the cut.
      const fetch = async () => ranges.splice(0)
      await catchUp(replica, { fetch }, new AbortController().signal)
    }
    return { open: () => Replica.open(options), receive }
  }

  it('the promotion and the rollback each contain the indexes that they change', () => {
    assert.equal(spans.length, 2)
    for (const { first, last } of spans) {
      const changes = items.slice(first - 1, last).flatMap((item) => ('body' in item ? [decodeChange(item.body)] : []))
      assert.ok(changes.length > TAGS.length)
      assert.equal(changes.filter((change) => changedPackage(change) === SUITE).length, 2)
    }
  })

  it('the log is never signed up to the middle of a promotion', async () => {
    const { first, last } = spans[0] ?? assert.fail()
    for (const limit of [1, 2, last - first])
      assert.equal((await readWholeGroups(pool, first - 1, limit)).at(-1)?.item.number, last)
  })

  it('a restore to a change in the middle of a promotion ends before it', async () => {
    const { first, last } = spans[0] ?? assert.fail()
    const client = await pool.connect()
    const copy = client.query(copyTo('copy (select number, at, body from log order by number) to stdout'))
    const rows = await buffer(copy).finally(() => client.release())
    const manifest = over({ tables: [{ name: 'log', columns: ['number', 'at', 'body'], chunks: [] }] }) as VaultManifest
    const endOf = async (number: number) =>
      (await logPoint(manifest, { rows: () => Readable.from([rows]) }, { number })).number
    assert.deepEqual(await Promise.all([first, last - 1, last].map(endOf)), [first - 1, first - 1, last])
  })

  it('a node that is cut off at any entry of a promotion has the old or the new state, also after a restart', async () => {
    const { open, receive } = await follower('every-entry', items)
    const begin = (spans[0]?.first ?? 0) - 1
    let replica = await open()
    const states: string[] = []
    try {
      for (let cut = begin; cut <= items.length; cut++) {
        await receive(replica, cut, 64)
        if (cut % 50 === 0) {
          await replica.close()
          replica = await open()
        }
        const state = await stateOf(replica)
        if (state !== states.at(-1)) states.push(state)
      }
    } finally {
      await replica.close()
    }
    assert.equal(states.length, 3, states.join('\n'))
    assert.match(states[0] ?? '', /^\["1.0.0",false,/)
    assert.match(states[1] ?? '', /^\["2.0.0",true,/)
    assert.equal(states[2], states[0])
  })

  it('applies each in one step while it catches up, also if it may not hold all repositories', async () => {
    const npm = items.flatMap((item) => {
      const change = 'body' in item ? decodeChange(item.body) : undefined
      return change?.kind === 'repository' && change.key === 'npm-s2' ? [change.record?.scope] : []
    })
    const partly = items.map((item) => shownTo(item, (scope) => !npm.includes(scope)))
    assert.deepEqual(partly.map(leafOf), items.map(leafOf))
    for (const [name, visible, size] of [
      ['whole', items, 1024],
      ['pieces', items, 16],
      ['partly', partly, 4],
    ] as const) {
      const { open, receive } = await follower(name, visible)
      const replica = await open()
      const heads = new Set<number>()
      replica.state.onChange(() => heads.add(replica.head.number))
      await receive(replica, items.length, size).finally(() => replica.close())
      assert.equal(replica.head.number, items.length)
      assert.deepEqual(
        [...heads].filter((head) => spans.some(({ first, last }) => head >= first && head < last)),
        [],
        name,
      )
    }
  })

  it('a lease on a name in one repository stops the whole promotion', async () => {
    await staged.admin.run('lease create npm-s2 leased* --node node-1')
    await staged.npm('npm-s1', 'leased-web', '1.0.0')
    const refusal = await staged.admin.refused('release promote debian-s1/agent@2.0.0 npm-s1/leased-web@1.0.0')
    assert.match(refusal, /^5 .*node-1/)
    assert.doesNotMatch(await staged.debianList('debian-s2'), /2\.0\.0/)
  })

  it('serves the new indexes with the new packages, and 503 for bytes that it lacks, never the old ones', async () => {
    const [node = ''] = staged.fleet.nodeUrls
    await staged.fleet.settled()
    for (const key of ['debian-s2', 'everything'])
      assert.deepEqual((await staged.debianList(key, 'amd64', node)).match(/^Version: .*/gm), ['Version: 1.0.0'])
    await staged.deb('debian-s1', 'tool', '3.0.0')
    await staged.admin.run('release promote npm-s1/web@2.0.0 debian-s1/agent@2.0.0 debian-s1/tool@3.0.0')
    await staged.fleet.settled()
    await staged.fleet.stopPrimary()
    assert.equal(await staged.npmState('npm-s2', 'web', node), '1.0.0 2.0.0 latest=2.0.0')
    for (const key of ['debian-s2', 'everything']) {
      const text = await staged.debianList(key, 'amd64', node)
      assert.ok(text === '503' || (text.includes('2.0.0') && text.includes('3.0.0')), text)
    }
    assert.equal((await staged.get('npm-s2/web/-/web-2.0.0.tgz', node)).status, 503)
  })
})
