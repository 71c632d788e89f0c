import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Heartbeat } from '../../primary/fleet/heartbeat.js'
import { type NodeDraft, Nodes } from '../../primary/fleet/nodes.js'
import { Downloaders } from '../../primary/packages/repositories/downloaders.js'
import { Downloads } from '../../primary/packages/repositories/downloads.js'
import { Refusals } from '../../primary/packages/repositories/refusals.js'
import { Directory } from '../../primary/people/accounts/directory.js'
import { TokenLastUses } from '../../primary/people/accounts/token-last-uses.js'
import { FleetTraffic } from '../../primary/storage/usage/traffic.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { joinTokenText, parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const START = Date.parse('2026-01-01T12:00:00Z')
const KEY = 'k'.repeat(43)
const A = { name: 'edge a', peer: 'peer-a', publicKey: 'a'.repeat(43) }
const B = { name: 'edge b', peer: 'peer-b', publicKey: 'b'.repeat(43) }

let database: TestDatabase
before(async () => {
  database = await testDatabase()
})
after(() => database.close())

describe('join tokens', () => {
  it('a join token carries everything that a node needs to trust the primary', () => {
    const token = { url: 'https://primary.test:9080', logKey: KEY, tlsPin: KEY, secret: 's'.repeat(43), node: 'n1' }
    assert.deepEqual(parseJoinToken(` ${joinTokenText(token)}\n`), token)
  })

  const whole = joinTokenText({
    url: 'https://primary.test',
    logKey: KEY,
    tlsPin: KEY,
    secret: 's'.repeat(43),
    node: 'n1',
  })
  const http = joinTokenText({
    url: 'http://primary.test',
    logKey: KEY,
    tlsPin: KEY,
    secret: 's'.repeat(43),
    node: 'n1',
  })
  for (const [what, text] of Object.entries({
    'an empty text': '',
    'a part': whole.slice(0, -9),
    'another token': `cairn_${KEY}`,
    'plain http': http,
    'too much': `${whole}${'A'.repeat(5000)}`,
  }))
    it(`a join token that is ${what} is refused in one short sentence that does not repeat it`, () => {
      assert.throws(
        () => parseJoinToken(text),
        (error: Error) => error.message.length < 100 && (text === '' || !error.message.includes(text)),
      )
    })
})

describe('alarms of nodes', () => {
  it('an alarm is raised once for a node that rejects the log, or has more of it than the primary', async () => {
    const { nodes, alarms, member, hear, ledger } = await world()
    const [a, b] = [await member(A), await member(B)]
    const { number } = ledger.state.head
    const contradiction = { sentence: 'forked', notes: ['x', 'y'] as [string, string], at: '2026-01-01T12:00:00Z' }
    for (let i = 0; i < 2; i++) {
      await hear(a, { ...heartbeat(1), contradiction })
      await hear(b, heartbeat(number + 5))
    }
    assert.deepEqual(alarms.length, 2)
    assert.equal((await nodes.get(a)).alarm, 'forked')
    assert.match((await nodes.get(b)).alarm ?? '', /restored from a backup/)
    await hear(b, heartbeat(number))
    assert.deepEqual([nodes.alarms, (await nodes.get(b)).alarm], [1, undefined])
  })

  it('an alarm is raised for a node whose data was copied to a second machine, but not after a restart or a move', async () => {
    const { nodes, alarms, member, hear, clock } = await world()
    const id = await member(A)
    const heard = async (start: string, remote: string) => {
      clock.ms += 5000
      await hear(id, { ...heartbeat(1), start }, remote)
      return (await nodes.get(id)).alarm
    }
    for (const [start, remote] of [
      ['one', '10.0.0.1'],
      ['one', '10.0.0.9'],
      ['two', '10.0.0.9'],
      ['two', '10.0.0.9'],
    ] as const)
      assert.equal(await heard(start, remote), undefined)
    await heard('copy', '10.7.7.7')
    assert.match((await heard('two', '10.0.0.9')) ?? '', /runs twice, at 10\.0\.0\.9 and 10\.7\.7\.7/)
    assert.match((await heard('copy', '10.7.7.7')) ?? '', /runs twice/)
    assert.equal(alarms.length, 1)
    clock.ms += 60_000
    assert.equal(await heard('two', '10.0.0.9'), undefined)
  })
})

describe('joining the fleet', () => {
  it('a node with a join secret becomes a member, with the name and repositories of the token', async () => {
    const { nodes, join, ledger } = await world()
    const { id, secret } = await join({ name: 'Oslo', repositories: ['npm-*'] })
    assert.equal((await nodes.get(id)).state, 'pending')
    const record = await nodes.redeem(secret, A)
    assert.deepEqual(record, {
      id,
      name: 'Oslo',
      peer: 'peer-a',
      publicKey: A.publicKey,
      repositories: ['npm-*'],
      revoked: false,
      createdAt: '2026-01-01T12:00:00.000Z',
    })
    assert.deepEqual(ledger.state.access('node', id), record)
    const { rows } = await database.pool.query('select * from node_join where id = $1', [id])
    assert.ok(!JSON.stringify(rows).includes(secret), 'the secret is not stored')
  })

  it('a join secret works again for the same node key, and for no other', async () => {
    const { nodes, join, ledger } = await world()
    const { secret } = await join()
    const record = await nodes.redeem(secret, A)
    const changes = ledger.log.length
    assert.deepEqual(await nodes.redeem(secret, A), record)
    assert.equal(ledger.log.length, changes)
    await assert.rejects(nodes.redeem(secret, B), { kind: 'unauthenticated', code: 'join_refused' })
    assert.equal(record.name, 'edge a')
  })

  it('of many nodes that use a secret at the same moment, one joins', async () => {
    const { nodes, join } = await world()
    const { secret } = await join()
    const tried = await Promise.allSettled(
      [1, 2, 3, 4].map((i) => nodes.redeem(secret, { ...A, publicKey: String(i).repeat(43) })),
    )
    assert.equal(tried.filter((one) => one.status === 'fulfilled').length, 1)
  })

  it('unknown, expired and revoked secrets are refused', async () => {
    const { nodes, join, clock } = await world()
    await assert.rejects(nodes.redeem('x'.repeat(43), A), { kind: 'unauthenticated' })
    const expired = await join()
    const revoked = await join()
    await nodes.revoke(revoked.id, 'admin')
    await assert.rejects(nodes.redeem(revoked.secret, A), { kind: 'unauthenticated' })
    clock.ms += 24 * 3_600_000
    await assert.rejects(nodes.redeem(expired.secret, A), { kind: 'unauthenticated' })
  })
})

describe('join keys', () => {
  it('a join key admits its number of nodes, each with its own key, and none leaves a record', async () => {
    const { nodes, join, ledger } = await world()
    const { id, secret } = await join({ name: 'ci', repositories: ['open'], ephemeral: { uses: 2, days: 90 } })
    const before = ledger.state.head.number
    const [a, b] = [await nodes.redeem(secret, A), await nodes.redeem(secret, B)]
    assert.deepEqual(
      [a, b].map(({ id: of, peer, publicKey, repositories }) => [of, peer, publicKey, repositories]),
      [A, B].map(({ peer, publicKey }) => [id, peer, publicKey, ['open']]),
    )
    await assert.rejects(nodes.redeem(secret, A), { kind: 'unauthenticated' })
    await nodes.heartbeat(a, heartbeat(1), { remote: 'r' })
    assert.equal(ledger.state.head.number, before)
    const { state, ephemeral, heardAt } = await nodes.get(id)
    assert.deepEqual([state, ephemeral?.used, ephemeral?.uses, heardAt], ['key', 2, 2, undefined])
  })

  it('an expired key admits no more nodes, and a revoked one removes all of its nodes', async () => {
    const { nodes, join, ledger, clock } = await world()
    const { id, secret } = await join({ name: '', repositories: ['*'], ephemeral: { days: 2 } })
    await nodes.redeem(secret, A)
    clock.ms += 2 * 24 * 3_600_000
    await assert.rejects(nodes.redeem(secret, B), { kind: 'unauthenticated' })
    await nodes.revoke(id, 'admin')
    assert.equal(ledger.state.access('node', id)?.revoked, true)
  })
})

describe('members of the fleet', () => {
  it('a node is online while it sends heartbeats, and shows how many changes it lacks', async () => {
    const { nodes, member, clock, ledger, hear } = await world()
    const id = await member(A)
    const head = ledger.state.head.number
    await hear(id, heartbeat(head - 1))
    const seen = await nodes.get(id)
    assert.deepEqual(
      [seen.state, seen.lag, seen.heardAt, seen.heartbeat?.cache],
      ['online', 1, '2026-01-01T12:00:00.000Z', { used: 10, limit: 100 }],
    )
    clock.ms += 45_000
    assert.equal((await nodes.get(id)).state, 'offline')
    await hear(id, heartbeat(head))
    assert.deepEqual([(await nodes.get(id)).state, (await nodes.get(id)).lag], ['online', 0])
    await member(B)
    assert.equal((await nodes.get(id)).lag, 0)
    clock.ms += 10_000
    assert.deepEqual([(await nodes.get(id)).state, (await nodes.get(id)).lag], ['online', 1])
  })

  it('a node hears of other members that reported recently and are not revoked', async () => {
    const { nodes, member, clock, hear } = await world()
    const [a, b] = [await member(A), await member(B)]
    await hear(a, heartbeat(1))
    await hear(b, heartbeat(1))
    assert.deepEqual(await nodes.peers(a), [{ node: b, peer: 'peer-b', addresses: ['/ip4/192.0.2.1/tcp/4000'] }])
    await nodes.revoke(b, 'admin')
    assert.deepEqual(await nodes.peers(a), [])
    clock.ms += 11 * 60_000
    assert.deepEqual(await nodes.peers(b), [])
  })

  it('downloads count for repositories that the node may hold, and for no others', async () => {
    const { member, downloads, nodes, hear } = await world()
    const id = await member(A, ['open'])
    const counted = (scope: string) => ({ scope, path: 'f', count: 3 })
    await hear(id, { ...heartbeat(1), downloads: [counted('open~test'), counted('closed~test'), counted('nowhere')] })
    assert.deepEqual([await downloads.total('open~test', 'f'), await downloads.total('closed~test', 'f')], [3, 0])
    assert.deepEqual((await nodes.get(id)).heartbeat?.downloads, [])
  })

  it('last uses of tokens are recorded for existing tokens only, and never in the future', async () => {
    const { member, hear, ledger, clock, lastUses } = await world()
    const id = await member(A)
    const record = { id: 'known', hash: 'h', name: 't', user: 'ann', scopes: ['*'], createdAt: '', use: 'api' as const }
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'token', id: 'known', record }],
      by: 'test',
    })
    const at = new Date(clock.ms + 60_000).toISOString()
    const use = (token: string) => ({ id: token, at, remote: '192.0.2.9' })
    await hear(id, { ...heartbeat(1), tokenUses: [use('known'), use('unknown')] })
    const found = await lastUses.of(['known', 'unknown'])
    assert.deepEqual([...found.values()], [{ id: 'known', at: new Date(clock.ms).toISOString(), remote: '192.0.2.9' }])
  })

  it('a node can get policies, a request to sync, another name and other repositories', async () => {
    const { nodes, member, ledger } = await world()
    const id = await member(A)
    const policies = [{ repository: 'npm-*', mode: 'eager' as const, include: [], exclude: ['**/*.zip'] }]
    await nodes.update(id, { policies, name: 'Bergen', repositories: ['open'] }, 'admin')
    assert.deepEqual((await nodes.syncOrders(id)).policies, policies)
    assert.deepEqual(
      [ledger.state.access('node', id)?.name, ledger.state.access('node', id)?.repositories],
      ['Bergen', ['open']],
    )
    assert.equal((await nodes.syncOrders(id)).syncRequestedAt, undefined)
    assert.equal(await nodes.requestSync(id), '2026-01-01T12:00:00.000Z')
    assert.equal((await nodes.get(id)).syncRequestedAt, '2026-01-01T12:00:00.000Z')
    assert.deepEqual((await nodes.syncOrders(id)).policies, policies, 'the policies stay')
  })

  it('a revoked node stays revoked, in the log too, and revoking it twice changes nothing', async () => {
    const { nodes, member, ledger } = await world()
    const id = await member(A)
    await nodes.revoke(id, 'admin')
    const changes = ledger.log.length
    await nodes.revoke(id, 'admin')
    assert.equal(ledger.log.length, changes)
    assert.equal(ledger.state.access('node', id)?.revoked, true)
    assert.equal((await nodes.get(id)).state, 'revoked')
    await assert.rejects(nodes.requestSync(id), { kind: 'conflict' })
    await assert.rejects(nodes.update(id, { name: 'x' }, 'admin'), { kind: 'missing' })
    await assert.rejects(nodes.revoke('absent', 'admin'), { kind: 'missing' })
  })
})

describe('download counts', () => {
  it('counts are added up over flushes and by day, with the most downloaded files first', async () => {
    const { downloads, clock } = await world()
    downloads.count('s', 'a')
    downloads.count('s', 'b', 2)
    await downloads.flush()
    downloads.count('s', 'a')
    clock.ms += 86_400_000
    downloads.count('s', 'a', 5)
    await downloads.flush()
    const all = await downloads.statistics('s', { days: 30 })
    assert.deepEqual([all.total, all.lastAt], [9, '2026-01-02T12:00:00.000Z'])
    assert.deepEqual(
      all.days.map(({ day }) => day),
      ['2026-01-01', '2026-01-02'],
    )
    assert.deepEqual(all.top, [
      { path: 'a', count: 7 },
      { path: 'b', count: 2 },
    ])
    assert.equal((await downloads.statistics('s', { path: 'b', days: 1 })).total, 2)
    assert.deepEqual((await downloads.statistics('s', { path: 'b', days: 1 })).days, [])
    assert.equal((await downloads.statistics('other', { days: 30 })).total, 0)
  })

  it('counts that could not be written are kept for the next flush', async () => {
    let broken = true
    const pool = {
      query: (...given: Parameters<typeof database.pool.query>) =>
        broken ? Promise.reject(new Error('away')) : database.pool.query(...given),
    } as unknown as typeof database.pool
    const downloads = new Downloads(pool, () => START)
    downloads.count('kept', 'a', 4)
    await assert.rejects(downloads.flush())
    broken = false
    downloads.count('kept', 'a')
    await downloads.flush()
    assert.equal(await downloads.total('kept', 'a'), 5)
  })

  it('a flush waits for the counts that an earlier flush is still writing', async () => {
    const { downloads } = await world()
    const written: string[] = []
    downloads.onWritten((counts) => written.push(...counts.map(({ path }) => path)))
    downloads.count('s', 'a')
    const earlier = downloads.flush()
    await downloads.flush()
    assert.deepEqual(written, ['a'])
    await earlier
  })

  it('a node with more downloads to report is asked back sooner, unless many counts wait to be written', async () => {
    const { nodes, downloads } = await world()
    const pauses = () => [false, true].map((hasMoreDownloads) => nodes.pauseMs({ hasMoreDownloads }))
    assert.deepEqual(pauses(), [5000, 500])
    for (let i = 0; i < 20_000; i++) downloads.count('s', `p${i}`)
    assert.deepEqual(pauses(), [5000, 5000])
  })

  it('old records of downloaders are deleted over several flushes', async () => {
    const { pool } = database
    await pool.query(
      `insert into downloader select 's', i, '2020-01-01', 'ann', '', 1, now() from generate_series(1, 50001) as i`,
    )
    const metadata = { access: () => ({ downloaderDays: 7 }) as never }
    const downloaders = new Downloaders({ pool, metadata, nowMs: () => START })
    downloaders.count('s', 'new', 1, { user: 'ann', address: '' })
    for (const left of [2, 1]) {
      await downloaders.flush()
      assert.equal((await pool.query('select from downloader')).rowCount, left)
    }
  })

  it('downloaders, traffic and refusals are not deleted by age while the clock is in doubt', async () => {
    const { pool } = database
    await pool.query('truncate downloader, traffic, refusal')
    const clock = { mayDelete: false }
    let [ms, downloaderDays] = [START, 7]
    const metadata = { access: () => ({ downloaderDays }) as never, scope: () => undefined }
    const downloaders = new Downloaders({ pool, metadata, nowMs: () => ms, clock })
    const traffic = new FleetTraffic(pool, () => ms, clock)
    const refusals = new Refusals(pool, metadata, () => ms, clock)
    const rowsAfterFlush = async () => {
      refusals.pending.add({ scope: 's', rule: 'blocked', package: 'left', version: String(ms), count: 1 })
      for (const one of [downloaders, traffic, refusals]) await one.flush()
      const count = async (table: string) => (await pool.query(`select from ${table}`)).rowCount
      return Promise.all(['downloader', 'traffic', 'refusal'].map(count))
    }
    downloaders.count('s', 'file', 1, { user: 'ann', address: '' })
    traffic.report([{ source: 'cache', files: 1, bytes: 1 }])
    await rowsAfterFlush()
    ms += 3650 * 86_400_000
    assert.deepEqual(await rowsAfterFlush(), [1, 1, 2])
    downloaderDays = 0
    assert.deepEqual(await rowsAfterFlush(), [0, 1, 2])
    clock.mayDelete = true
    assert.deepEqual(await rowsAfterFlush(), [0, 0, 1])
  })

  it('the number of counted files in memory is bounded', async () => {
    const { downloads } = await world()
    const before = process.memoryUsage().heapUsed
    for (let i = 0; i < 1_000_000; i++) downloads.count('s', `p${i}`)
    assert.ok(process.memoryUsage().heapUsed - before < 150e6)
    assert.equal(await downloads.total('s', 'p999999'), 0)
    assert.equal(await downloads.total('s', 'p1'), 1)
  })
})

describe('a node that lost its data and joined again', () => {
  it('the old entry goes offline and names its successor, unless both are online', async () => {
    const { nodes, member, hear, clock } = await world()
    const old = await member(A)
    await hear(old, heartbeat(1))
    clock.ms += 1000
    const other = await member(B)
    clock.ms += 5000
    const anew = await member({ ...A, peer: 'peer-c', publicKey: 'c'.repeat(43) })
    const seen = async () => (await nodes.list()).map(({ id, state, replacedBy }) => [id, state, replacedBy])
    clock.ms += 5000
    await hear(anew, heartbeat(1))
    await hear(other, heartbeat(1))
    assert.deepEqual((await seen())[0], [old, 'online', undefined])
    clock.ms += 41_000
    assert.deepEqual(await seen(), [
      [old, 'offline', anew],
      [other, 'online', undefined],
      [anew, 'online', undefined],
    ])
    assert.equal((await nodes.get(old)).replacedBy, anew)
    await hear(old, heartbeat(1))
    clock.ms += 60_000
    assert.equal((await nodes.get(old)).replacedBy, undefined)
  })
})

async function world() {
  await database.pool.query('truncate node_join, node_status, node_policy, download')
  const clock = { ms: START }
  const ledger = await MemoryLedger.open(() => new Date(clock.ms).toISOString())
  for (const key of ['open', 'closed'])
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'repository', key, record: repositoryRecord(key) }],
      by: 'test',
    })
  const downloads = new Downloads(database.pool, () => clock.ms)
  const lastUses = new TokenLastUses(database.pool, new Directory(ledger.state, ledger))
  const alarms: string[] = []
  const nodes = new Nodes({
    pool: database.pool,
    ledger,
    metadata: ledger.state,
    downloads,
    lastUses,
    primary: { url: 'https://primary.test', logKey: KEY, tlsPin: KEY },
    onAlarm: (node, sentence) => alarms.push(`${node.name}: ${sentence}`),
    nowMs: () => clock.ms,
  })
  const join = async (draft: NodeDraft = { name: '', repositories: ['*'] }) => {
    const { id, joinToken } = await nodes.create(draft, 'admin')
    return { id, secret: parseJoinToken(joinToken).secret }
  }
  const member = async (node: typeof A, repositories = ['*']) => {
    const { id, secret } = await join({ name: '', repositories })
    await nodes.redeem(secret, node)
    return id
  }
  const hear = async (id: string, status: Heartbeat, remote = 'r') => {
    const record = ledger.state.access('node', id)
    assert.ok(record)
    await nodes.heartbeat(record, status, { remote })
  }
  return { clock, ledger, downloads, lastUses, nodes, alarms, join, member, hear }
}

function heartbeat(number: number): Heartbeat {
  return {
    position: { epoch: 1, number },
    addresses: ['/ip4/192.0.2.1/tcp/4000'],
    url: 'http://192.0.2.1:8081',
    cache: { used: 10, limit: 100 },
    peers: 1,
    version: '0.1.0',
    downloads: [],
    confirmed: [],
    served: [],
    hasMoreDownloads: false,
    tokenUses: [],
  }
}
