/** One of several primaries is active; whoever was active before can write nothing. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { openPool } from '../../primary/database/postgres/pool.js'
import { readActive, refuseIfShared, Term } from '../../primary/database/term.js'
import { Election } from '../../primary/standby/election.js'
import { shareKeys } from '../../primary/standby/shared-keys.js'
import { acceptStandbyRequests, STANDBY_HEADER, standbyHeader } from '../../primary/standby/standby-header.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const SECRET = 'a secret that the primaries of this test have'

describe('the active one of several primaries', () => {
  let database: TestDatabase
  const terms: Term[] = []
  let nowMs = 0

  before(async () => {
    database = await testDatabase()
  })
  afterEach(async () => {
    for (const term of terms.splice(0)) await term.end()
  })
  after(() => database.close())

  const take = async (address: string): Promise<Term | undefined> => {
    const { pool, url } = database
    const term = await Term.take(await readActive(pool), { url, address, nowMs: () => nowMs })
    if (term) terms.push(term)
    return term
  }
  const poolOf = (term: Term) =>
    openPool({ url: database.url, connections: 2, onLost: () => undefined, admission: term })

  it('a replaced primary can neither commit a running transaction nor connect to the database again', async () => {
    const old = await take('old:1')
    assert.ok(old)
    const pool = poolOf(old)
    const client = await pool.connect()
    await client.query('begin')
    await client.query("insert into shared_key values ('begun', '')")
    const next = await take('next:1')
    await next?.fence()
    await assert.rejects(client.query('commit'))
    client.release(true)
    await assert.rejects(pool.query("insert into shared_key values ('later', '')"), { code: 'not_active' })
    assert.equal(old.lost.aborted, true)
    await pool.end()
    assert.deepEqual((await database.pool.query('select name from shared_key')).rows, [])
    assert.equal((await readActive(database.pool)).address, 'next:1')
  })

  it('only one of two standbys takes over', async () => {
    const { pool, url } = database
    const before = await readActive(pool)
    const options = { url, address: 'a:1', nowMs: () => nowMs }
    const taken = await Promise.all([Term.take(before, options), Term.take(before, options)])
    terms.push(...taken.filter((term) => term !== undefined))
    assert.equal(terms.length, 1)
  })

  it('an active primary is uncertain of its role once the database has not confirmed it for a while', async () => {
    const term = await take('a:1')
    assert.equal(term?.isCertain, true)
    nowMs += 5_000
    assert.equal(term?.isCertain, false)
    await term?.renew()
    assert.equal(term?.isCertain, true)
  })

  it('an active primary is uncertain of its role after its machine was suspended, which only the time of day shows', async (t) => {
    const term = await take('a:1')
    const laterMs = Date.now() + 60_000
    t.mock.method(Date, 'now', () => laterMs)
    assert.equal(term?.isCertain, false)
    await term?.renew()
    assert.equal(term?.isCertain, true)
  })

  it('a single primary does not start on a database that several primaries use', async () => {
    await refuseIfShared(database.pool)
    const term = await take('a:1')
    await term?.fence()
    await assert.rejects(refuseIfShared(database.pool), /CAIRN_PRIMARIES_SECRET/)
  })

  it('a standby takes over at once when the active primary resigns, and after a deadline when it is silent', async () => {
    const clock = { ms: 0 }
    const elections = ['one:1', 'two:1'].map((address) => {
      const { pool, url } = database
      const check = async () => undefined
      return new Election({ pool, url, address, check, onTrouble: () => undefined, nowMs: () => clock.ms })
    })
    const [one, two] = elections
    assert.ok(one && two)
    const { signal } = new AbortController()
    one.start()
    const first = await one.won(signal)
    two.start()
    const second = two.won(signal)
    await until(async () => two.active?.address === 'one:1')
    await one.resign()
    assert.equal(first.lost.aborted, true)
    await second
    await until(async () => one.active?.address === 'two:1')
    await two.resign()
    for (const election of elections) await election.close()
  })
})

describe('the keys of several primaries', () => {
  let database: TestDatabase
  let dir: string

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-keys-'))
  })
  after(async () => {
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const share = (name: string, secret = SECRET) => shareKeys({ pool: database.pool, dir: join(dir, name), secret })

  it('two new primaries that start together get the same keys', async () => {
    const [one, two] = await Promise.all([share('one'), share('two')])
    assert.equal(one.fleet, two.fleet)
    assert.equal(one.tls.pin, two.tls.pin)
    for (const name of ['log.pem', 'tls.pem', 'accounts.key', 'upstreams.key'])
      assert.deepEqual(await readFile(join(dir, 'one', name)), await readFile(join(dir, 'two', name)))
  })

  it('a new key reaches the other primaries', async () => {
    const key = await readFile(join(dir, 'one', 'log.pem'))
    await writeFile(join(dir, 'one', 'log-00aa.pem'), key)
    await share('one')
    await share('two')
    assert.deepEqual(await readFile(join(dir, 'two', 'log-00aa.pem')), key)
  })

  it('shared keys need the right secret, and never replace the keys of another registry', async () => {
    await assert.rejects(share('three', 'another secret, which is long enough, too'), /CAIRN_PRIMARIES_SECRET differs/)
    await writeFile(join(dir, 'two', 'accounts.key'), Buffer.alloc(32))
    await assert.rejects(share('two'), /accounts\.key is not the key of the other primaries/)
  })
})

describe('a request that a standby passes on', () => {
  const request = (headers: Record<string, string>): HttpRequest => ({
    id: 'id',
    method: 'GET',
    path: '/',
    query: '',
    headers: new Map(Object.entries(headers)),
    length: undefined,
    body: (async function* () {})(),
    signal: new AbortController().signal,
    remote: '10.0.0.9',
    origin: 'https://registry.example',
    prefix: '/cairn',
  })
  const ports = {
    clients: ({ remote, origin, prefix }: HttpRequest) => ({ status: 200, headers: { remote, origin, prefix } }),
    nodes: () => ({ status: 404, headers: {} }),
  }
  const handler = acceptStandbyRequests(SECRET, ports)

  it('a request through a standby is answered as if the client had sent it to the active primary', async () => {
    const header = standbyHeader(SECRET, 'clients', request({}))
    const { headers } = await handler({ ...request({ [STANDBY_HEADER]: header }), remote: '10.0.0.1', origin: '' })
    assert.deepEqual(headers, { remote: '10.0.0.9', origin: 'https://registry.example', prefix: '/cairn' })
  })

  it('a request that only claims to come from a standby is refused', () => {
    for (const header of ['', 'x', standbyHeader('something else that is long enough', 'clients', request({}))])
      assert.throws(() => handler(request({ [STANDBY_HEADER]: header })), { kind: 'unauthenticated' })
  })
})
