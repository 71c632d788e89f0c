/** Rescues from nodes that send wrong data, may not see all entries, or fail; and nodes that must answer no stranger. */

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { Replica } from '../../node/replica/replica.js'
import { rescueHandler } from '../../node/serving/rescuing.js'
import { fingerprints, readParcel, writeParcels } from '../../primary/backups/rescue/parcels.js'
import { refuseIfInUse, rescue } from '../../primary/backups/rescue/rescue.js'
import { fleetOf } from '../../primary/database/log/keys.js'
import { LogTail } from '../../primary/database/log/tail.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import { DownloadWays } from '../../primary/packages/repositories/download-ways.js'
import { Uses } from '../../primary/packages/retention/uses.js'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import { type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import {
  newRecoveryKey,
  parseRecoveryKey,
  publicHalves,
  type RecoveryKey,
} from '../../protocol/contract/recovery/key.js'
import { RESCUE_HEADER, signChallenge } from '../../protocol/contract/recovery/request.js'
import { sealTo } from '../../protocol/contract/recovery/sealed.js'
import type { Reply } from '../../protocol/http/reply.js'
import { statusOf } from '../../protocol/http/status.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { bodyOf, requestOf } from '../support/request.js'
import { SignedLog } from '../support/signed-log.js'

const record = repositoryRecord('repo')

describe('rescuing a primary', () => {
  let database: TestDatabase
  let dir: string
  let log: SignedLog
  let ledger: MemoryLedger
  let recovery: RecoveryKey
  const closers: (() => Promise<unknown>)[] = []

  const commit = (...steps: Step[]) => ledger.commit({ scope: FLEET, steps, by: 'admin' })
  const escrow = (id: string, value: unknown, to = recovery): Step => {
    const { sealing } = publicHalves(to)
    const sealed = sealTo(Buffer.from(sealing, 'base64url'), id, Buffer.from(JSON.stringify(value))).toString('base64')
    return { kind: 'access', subject: 'escrow', id, record: { id, sealed, at: '2026-01-01T00:00:00.000Z' } }
  }
  const publishAll = async (...names: string[]) => {
    for (const each of names)
      await ledger.commit({ scope: record.scope, steps: [publish(each, '1', [each])], by: 'somebody' })
  }
  let count = 0
  let nodesNowMs = Date.now()
  /** The replica of a node that has received a part of the log. */
  const replicaOf = async (items: LogItem[], note: string, beginnings: string[] = []) => {
    const own = {
      dir: join(dir, `node-${++count}`),
      fleet: log.fleet,
      publicKey: log.publicKey,
      onAlarm: () => undefined,
    }
    const replica = await Replica.open(own)
    closers.push(() => replica.close())
    await replica.receive(items, note, true, beginnings)
    return replica
  }
  /** Starts a node and returns its URL. `lie` changes its answers. */
  const serve = async (replica: Replica, lie: (items: LogItem[]) => LogItem[] = (items) => items, claimed = {}) => {
    const handler = rescueHandler({
      node: `n${count}`,
      name: `node-${count}`,
      fleet: log.fleet,
      replica: {
        head: { ...replica.head, ...claimed },
        beginnings: replica.beginnings,
        recovery: replica.recovery,
        tail: async (from, limit) => {
          const tail = await replica.tail(from, limit)
          return tail && { ...tail, items: lie(tail.items) }
        },
      },
      nowMs: () => nodesNowMs,
    })
    const server = createServer((incoming, outgoing) => {
      const headers = Object.fromEntries(Object.entries(incoming.headers).map(([name, value]) => [name, String(value)]))
      Promise.resolve()
        .then(() => handler(requestOf(incoming.method ?? '', incoming.url ?? '', { headers })))
        .then(async (reply) => reply && outgoing.writeHead(reply.status).end(await bodyOf(reply)))
        .catch((error: unknown) => outgoing.writeHead(statusOf(error)).end('{}'))
    })
    await listening(server)
    closers.push(() => new Promise((resolve) => server.close(resolve)))
    const address = server.address()
    return `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
  }
  const run = (nodes: string[], key = recovery, restored = false) =>
    rescue({
      declared: DECLARED,
      restored,
      pool: database.pool,
      keys: join(dir, 'keys'),
      kept: join(dir, 'log'),
      recovery: key,
      nodes,
      now: () => new Date().toISOString(),
      onProgress: () => undefined,
    })
  const has = async (path: string) =>
    (await new PostgresRows(database.pool).get(rowKey('file', record.scope, path))) !== undefined

  beforeEach(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-rescue-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    Object.assign(log, { fleet: fleetOf(log.publicKey) })
    recovery = parseRecoveryKey(newRecoveryKey(log.publicKey))
    const halves = { id: 'key' as const, ...publicHalves(recovery), createdAt: '' }
    await commit({ kind: 'repository', key: 'repo', record })
    await commit({ kind: 'access', subject: 'recovery', id: 'key', record: halves })
    const pem = log.key.export({ type: 'pkcs8', format: 'pem' }) as string
    await commit(escrow('keys', { 'log.pem': Buffer.from(pem).toString('base64'), 'tls.pem': 'eA==' }))
    await commit(
      escrow('user/ann', { password: [{ user_name: 'ann', hash: 'x', changed_at: '2026-01-01T00:00:00Z' }] }),
    )
    await publishAll('one', 'two')
  })
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close()
    await database.close()
    await rm(dir, { recursive: true })
  })

  it('copies the longest valid log, whatever other nodes claim', async () => {
    const first = log.batch()
    const short = await replicaOf(first.items, first.note)
    await publishAll('three')
    const second = log.batch()
    const long = await replicaOf([...first.items, ...second.items], second.note)
    const forge = (items: LogItem[]) =>
      items.map((item) =>
        'body' in item ? { ...item, body: Buffer.from(Buffer.from(item.body).toString().replace('two', 'bad')) } : item,
      )
    const liar = await serve(long, forge, { number: 1_000_000 })
    const cutting = await serve(long, (items) => items.slice(0, -1), { number: 1_000 })
    const nobody = await serve(short, (items) => items, { number: 500 })
    const rescued = await run([liar, cutting, nobody, await serve(long)])
    assert.deepEqual([rescued.epoch, rescued.changes, rescued.hidden, rescued.parcels], [2, 7, 0, 2])
    assert.deepEqual([await has('two'), await has('bad'), await has('three')], [true, false, true])
    const { rows } = await database.pool.query('select hash from password where user_name = $1', ['ann'])
    assert.deepEqual(rows, [{ hash: 'x' }])
    assert.deepEqual((await readdir(join(dir, 'keys'))).sort(), ['log.pem', 'tls.pem'])
    assert.equal(await readFile(join(dir, 'keys', 'tls.pem'), 'utf8'), 'x')
    await assert.rejects(refuseIfInUse(join(dir, 'keys'), database.pool, false), { code: 'rescue_in_use' })
  })

  it('combines entries that different nodes may see, and counts those that none may see', async () => {
    const { items, note } = log.batch()
    const without = (...numbers: number[]) =>
      items.map((item) => (numbers.includes(item.number) ? { number: item.number, leaf: leafOf(item) } : item))
    const some = await serve(await replicaOf(without(5, 6), note))
    const others = await serve(await replicaOf(without(6), note))
    const rescued = await run([some, others])
    assert.equal(rescued.hidden, 1)
    assert.deepEqual([await has('one'), await has('two')], [true, false])
  })

  it('does not copy changes that a new epoch took back', async () => {
    const first = log.batch()
    await publishAll('lost-a', 'lost-b')
    const lost = log.batch()
    const stale = await replicaOf([...first.items, ...lost.items], lost.note)
    const beginning = log.begin(6, await MemoryLedger.open(), recovery.signing)
    const next = log.sign(frontierOver(log), new Date().toISOString())
    const current = await replicaOf(first.items, first.note)
    await current.receive([], next, true, [beginning])
    const rescued = await run([await serve(stale, (items) => items, { epoch: 9 }), await serve(current)])
    assert.deepEqual([rescued.epoch, rescued.changes], [3, 6])
    assert.equal(await has('lost-a'), false)
    const { rows } = await database.pool.query<{ epoch: string }>('select epoch from epoch order by epoch')
    assert.deepEqual(
      rows.map(({ epoch }) => Number(epoch)),
      [2, 3],
    )
  })

  it('retention counts every file as downloaded at the time of a rescue, which loses the counts', async () => {
    const { items, note } = log.batch()
    const uses = new Uses({
      pool: database.pool,
      downloadWays: new DownloadWays(database.pool, {
        repositories: () => [],
        configured: 0,
        head: { epoch: 1, number: 0 },
      }),
      downloads: { flush: async () => undefined },
      nodes: async () => [],
      nowMs: Date.now,
    })
    assert.equal((await uses.lastDownloads(record, ['one'])).size, 0)
    const beforeMs = Date.now()
    await run([await serve(await replicaOf(items, note))])
    assert.ok(((await uses.lastDownloads(record, ['one'])).get('one') ?? 0) >= beforeMs)
  })

  it('goes on copying when the challenge of a node has expired', async () => {
    const { items, note } = log.batch()
    const slow = await serve(await replicaOf(items, note), (page) => {
      nodesNowMs += 2 * 3_600_000
      return page
    })
    assert.equal((await run([slow])).changes, 6)
  })

  it('begins no epoch on a shortened log when the node with the longest one stops answering', async () => {
    const first = log.batch()
    const short = await serve(await replicaOf(first.items, first.note))
    await publishAll('three')
    const second = log.batch()
    const long = await replicaOf([...first.items, ...second.items], second.note)
    let pages = 0
    const failing = await serve(long, (page) => {
      if (++pages > 1) throw new RegistryError('unavailable', 'The node is stopping')
      return page
    })
    await assert.rejects(run([short, failing]), { code: 'rescue_incomplete', message: /6 of the 7 changes/ })
    await refuseIfInUse(join(dir, 'keys'), database.pool, false)
    const again = await run([short, await serve(long)])
    assert.deepEqual([again.epoch, again.changes], [2, 7])
  })

  it('continues after an interruption', async () => {
    const first = log.batch()
    const node = await replicaOf(first.items, first.note)
    await run([await serve(node)])
    await rm(join(dir, 'keys', 'log.pem'))
    await refuseIfInUse(join(dir, 'keys'), database.pool, false)
    await assert.rejects(refuseIfInUse(join(dir, 'keys'), database.pool, true), /leave --restored out/)
    const again = await run([await serve(node)])
    assert.deepEqual([again.epoch, again.changes], [2, 6])
    assert.ok((await readdir(join(dir, 'keys'))).includes('log.pem'))
  })

  describe('a primary that was restored from a backup', () => {
    let node: Replica
    const newest = async () => {
      const { rows } = await database.pool.query<{ note: string }>('select note from epoch order by epoch desc limit 1')
      return rows[0]?.note ?? ''
    }
    const restored = async () => {
      await refuseIfInUse(join(dir, 'keys'), database.pool, true)
      const { epoch, changes } = await run([await serve(node)], recovery, true)
      return [epoch, changes]
    }

    beforeEach(async () => {
      const first = log.batch()
      node = await replicaOf(first.items, first.note)
      await run([await serve(node)])
      // The primary makes further changes, and is then restored to its state after the rescue.
      const begun = await newest()
      log.epoch = 2
      await commit(escrow('user/ann', { password: [{ user_name: 'ann', hash: 'newer', changed_at: '2026-01-02' }] }))
      await publishAll('three')
      const next = log.batch()
      assert.equal(await node.receive(next.items, next.note, true, [begun]), 'applied')
    })

    it('gets newer changes from nodes', async () => {
      assert.deepEqual(await restored(), [3, 8])
      assert.equal(await has('three'), true)
      const { rows } = await database.pool.query('select hash from password')
      assert.deepEqual(rows, [{ hash: 'newer' }])
      const note = await newest()
      assert.equal(await node.receive([], note, true, [note]), 'known')
      assert.deepEqual([node.head.epoch, node.head.number], [3, 8])
      assert.ok(await node.state.file(record.scope, 'three'))
    })

    it('a rescue that fails midway still updates the passwords from the changes that it copied', async () => {
      let pages = 0
      const stop = (page: LogItem[]) => (++pages > 1 ? assert.fail('The node is stopping') : page)
      const nodes = [await serve(node, stop, { number: 9 }), await serve(node)]
      await assert.rejects(run(nodes, recovery, true), { code: 'rescue_incomplete' })
      assert.deepEqual(await restored(), [3, 8])
      assert.deepEqual((await database.pool.query('select hash from password')).rows, [{ hash: 'newer' }])
    })

    it('loses the password of an account that was removed after the backup', async () => {
      await commit({ kind: 'access', subject: 'escrow', id: 'user/ann', record: null })
      const { items, note } = log.batch()
      await node.receive(items, note, true, [])
      await restored()
      assert.deepEqual((await database.pool.query('select from password')).rows, [])
    })

    it('gets newer changes from its own disk, and reports those that are lost because earlier ones are missing', async () => {
      const tail = await LogTail.open(join(dir, 'log'), log.fleet)
      const sign = async (name: string) => {
        await publishAll(name)
        const { items, note } = log.batch()
        const checkpoint = parseNote(note) ?? assert.fail()
        return () => tail.add({ checkpoint, note, frontier: log.frontier() }, { items, beginnings: [] })
      }
      await (await sign('four'))()
      await sign('kept-by-nobody')
      await (await sign('six'))()
      const { changes, lost } = await run([await serve(node)], recovery, true)
      assert.equal(changes, 9)
      assert.equal(await has('four'), true)
      assert.deepEqual(
        lost.map(({ number, repository, kind, name, by }) => [number, repository, kind, name, by]),
        [[11, 'repo', 'publish', 'six@1', 'somebody']],
      )
    })

    it('takes back changes of the nodes that it lacks, if it has made changes of its own', async () => {
      const state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 2, number: 6 })
      const own = new PostgresLedger(database.pool, state, () => new Date().toISOString())
      await own.commit({ scope: record.scope, steps: [publish('own', '1', ['own'])], by: 'somebody' })
      await own.close()
      assert.deepEqual(await restored(), [3, 7])
      assert.deepEqual([await has('own'), await has('three')], [true, false])
      const note = await newest()
      assert.equal(await node.receive([], note, true, [note]), 'known')
      assert.deepEqual([node.head.epoch, node.head.number], [3, 6])
      assert.equal(await node.state.file(record.scope, 'three'), undefined)
    })
  })

  it('refuses a fleet that somebody else created, even if its keys are sealed to the right key', async () => {
    const { items, note } = log.batch()
    const node = await replicaOf(items, note)
    const other = parseRecoveryKey(newRecoveryKey(Buffer.alloc(32, 7)))
    await assert.rejects(run([await serve(node)], { ...recovery, logKey: other.logKey }), /belongs to another fleet/)
  })

  it('says when the keys are sealed to another recovery key', async () => {
    const older = parseRecoveryKey(newRecoveryKey(log.publicKey))
    await commit(escrow('keys', {}, older))
    const { items, note } = log.batch()
    await assert.rejects(run([await serve(await replicaOf(items, note))]), { code: 'sealed_to_another' })
  })

  it('nodes answer only the holder of the recovery key, and only for the challenge that they gave', async () => {
    const { items, note } = log.batch()
    const replica = await replicaOf(items, note)
    let nowMs = Date.now()
    const handler = rescueHandler({ node: 'n1', name: 'one', fleet: log.fleet, replica, nowMs: () => nowMs })
    const ask = async (method: string, path: string, header?: string) => {
      try {
        const headers: Record<string, string> = header === undefined ? {} : { [RESCUE_HEADER]: header }
        return ((await handler(requestOf(method, path, { headers }))) as Reply).status
      } catch (error) {
        assert.ok(error instanceof RegistryError)
        return statusOf(error)
      }
    }
    const reply = (await handler(requestOf('POST', '/rescue/v1/challenge'))) as Reply
    const { challenge } = JSON.parse(String(reply.body)) as { challenge: string }
    const signed = (node: string, by = recovery.signing, text = challenge) =>
      `${text} ${signChallenge({ fleet: log.fleet, node, challenge: text }, by)}`
    const log1 = (header?: string, query = 'after=0') => ask('GET', `/rescue/v1/log?${query}`, header)
    assert.equal(await log1(signed('n1')), 200)
    assert.equal(await log1(), 403)
    assert.equal(await log1('x'), 403)
    assert.equal(await log1(`${challenge} ${'A'.repeat(100_000)}`), 403)
    assert.equal(await log1(signed('n2')), 403)
    assert.equal(await log1(signed('n1', generateKeyPairSync('ed25519').privateKey)), 403)
    assert.equal(await log1(signed('n1', recovery.signing, '9999999999999.x')), 403)
    for (const query of ['', 'after=-1', 'after=1e400', 'after=x', 'after=1.5'])
      assert.equal(await log1(signed('n1'), query), 400)
    assert.equal(await log1(signed('n1'), 'after=999999'), 404)
    assert.equal(await ask('GET', '/rescue/v1/../log'), 404)
    nowMs += 3_600_001
    assert.equal(await log1(signed('n1')), 403)
  })
})

describe('parcels of the escrow', () => {
  let from: TestDatabase
  let to: TestDatabase
  before(async () => {
    from = await testDatabase()
    to = await testDatabase()
  })
  after(async () => {
    await from.close()
    await to.close()
  })

  it('parcels contain every column of their tables', async () => {
    const { pool } = from
    await pool.query(`
      insert into password values ('ann', 'scrypt', now());
      insert into totp values ('ann', '\\x0102', true, 77);
      insert into recovery_code values ('ann', 'a'), ('ann', 'b');
      insert into passkey values ('p', 'ann', '\\x03', 9, 'a key', now(), now());
      insert into identity values ('corp', 's1', 'ann', '{devs,"a,b"}', true, now());
      insert into identity_provider (key, kind, title, enabled, settings, sealed, own_certificate, own_key)
        values ('corp', 'saml', 'Corp', true, '{"a": 1}', '\\x04', 'pem', '\\x05');
      insert into trust_rule values ('ci', '{}');
      insert into upstream_credential values ('scope', '\\x06');
      insert into signing_key values ('scope', '\\x07');
      insert into node_join (id, secret_hash, name, repositories, created_at, expires_at, used) values ('n', 'h', 'one', '{*}', now(), now(), 3);
      insert into node_policy values ('n', '[]', now());
      insert into scim_user values ('u', 'corp', 'ann', null, '{"a": [1, null]}', 4, now(), now());
      insert into scim_group values ('g', 'corp', 'devs', 'Devs', null, 1, now(), now());
      insert into scim_member values ('g', 'u');
      insert into plugin values ('gate', 'source', '{}', '\\x08', 1, 2);
      insert into plugin_value values ('gate', 'denied', '\\x09');
      insert into job_schedule values ('retention', '{}', 86400, 180, true, now());
      insert into imported_access values ('https://old.example', '{"user": []}');
      insert into import_series values ('scope', 'weekly', 7, '2026-01-01');`)
    const prints = await fingerprints(pool, DECLARED)
    const ids = [...prints.keys()]
    const parcels = new Map(
      await Promise.all(ids.map(async (id) => [id, await readParcel(pool, DECLARED, id)] as const)),
    )
    await to.pool.query(`insert into password values ('ann', 'older'), ('ben', 'his own')`)
    const later = new Map([...parcels, ['user/later', { from_the_future: [{ a: 1 }] }]])
    assert.deepEqual(await writeParcels(to.pool, DECLARED, later), ['from_the_future'])
    assert.equal((await to.pool.query(`delete from password where user_name = 'ben'`)).rowCount, 1)
    assert.deepEqual(await fingerprints(to.pool, DECLARED), prints)
    assert.deepEqual([...prints.keys()].map((id) => id.replace(/[0-9a-f]{32}/, 'HASH')).sort(), [
      'import-series/scope',
      'imported-access/HASH',
      'node/n',
      'plugin-value/HASH',
      'plugin/gate',
      'provider/corp',
      'schedule/retention',
      'scim-group/g',
      'scim-user/u',
      'signing-key/scope',
      'trust/ci',
      'upstream/scope',
      'user/ann',
    ])
  })
})

function listening(server: Server): Promise<void> {
  return new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
}

function frontierOver(log: SignedLog): Frontier {
  const frontier = new Frontier()
  for (const item of log.items) frontier.append(leafOf(item))
  return frontier
}
