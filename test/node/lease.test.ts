/** A node with a lease: what it accepts while cut off, what is visible of it, and how it returns to the primary. */
import assert from 'node:assert/strict'
import { createHash, generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { isRefusal } from '../../node/disk/disk-refusal.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { type LeaseEntry, signEntry } from '../../protocol/contract/wire/lease.js'
import { newToken } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { debOf } from '../support/debian-package.js'
import { NODE, START, World } from '../support/leased-node.js'
import { access, grant, user } from '../support/memory-fleet.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { ORIGIN, requestOf } from '../support/request.js'

const HOUR = 3_600_000

describe('a node with a lease', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-lease-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))
  const world = () => World.open(folder)

  it('marks an index with pending contents also in a repository that has rules', async () => {
    await using w = await world()
    const blocked = [{ name: 'deck/*', versions: '1', reason: 'It is dangerous' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    const record = w.ledger.state.repository('files') ?? assert.fail()
    await w.configure({ kind: 'repository', key: 'files', record: { ...record, rules } })
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    await w.put('deck/a.txt', 'one')
    assert.equal((await w.get('deck/a.txt.sha256')).headers['x-cairn-pending'], 'true')
  })

  it('accepts leased names while cut off, shows them at once, and refuses all others as before', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    const put = await w.put('deck/a.txt', 'one')
    assert.deepEqual([put.status, put.headers['x-cairn-pending']], [201, 'true'])
    assert.equal((await w.get('deck/a.txt')).text, 'one')
    assert.match((await w.get('deck/')).text, /a\.txt/)
    assert.deepEqual([(await w.put('deck/a.txt', 'one')).status, (await w.put('deck/a.txt', 'two')).status], [200, 409])
    for (const path of ['hold/a.txt', 'deck']) {
      const refused = await w.put(path, 'x')
      assert.deepEqual([refused.status, refused.headers['x-cairn-pending']], [503, undefined], path)
    }
    assert.equal((await w.put('deck/b.txt', 'x', 'bob')).status, 403)
    assert.equal((await w.put('deck/b.txt', 'x', '')).status, 401)
    assert.equal((await w.get('deck/a.txt', 'primary')).status, 404)
  })

  it('tells the publisher while it is cut off that signed indexes will list the package later', async () => {
    await using w = await world()
    await w.repository('debian', 'debian')
    await w.lease('debian', ['*'])
    const publish = async (name: string) => {
      const url = `${ORIGIN}/repository/debian/pool/stable/main/upload`
      const headers = { authorization: `Basic ${Buffer.from('ann:x').toString('base64')}` }
      const reply = await w.client('node')(url, { method: 'PUT', headers, body: debOf({ package: name }) })
      return [reply.status, await reply.text()]
    }
    assert.deepEqual(await publish('deck'), [201, 'deck 1.0 (amd64) is published in stable/main\n'])
    w.cutOff = true
    const [status, said] = await publish('hull')
    assert.equal(status, 201)
    assert.match(String(said), /^hull .*\nThe indexes .* will list this once the node has reached the primary\.\n$/)
  })

  it('decides alone about leased names, with or without the primary', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    const refused = await w.put('deck/a.txt', 'one', 'ann', 'primary')
    assert.equal(refused.status, 409)
    assert.match(refused.text, /deck\/a\.txt is on lease to node ship until .*: publish there/)
    assert.equal((await w.put('deck/a.txt', 'one')).headers['x-cairn-pending'], 'true')
    assert.equal((await w.put('hold/a.txt', 'one')).headers['x-cairn-pending'], undefined)
    assert.equal((await w.get('hold/a.txt', 'primary')).text, 'one')
  })

  it('returns its publishes in order, with time and author, and then forgets them', async () => {
    await using w = await world()
    await w.lease('npm', ['@ship/*'])
    w.cutOff = true
    for (const version of ['1.0.0', '1.1.0']) {
      w.nowMs += HOUR
      assert.equal((await w.publish('@ship/x', version)).status, 201)
    }
    const seen = JSON.parse((await w.get('@ship/x', 'node', 'npm')).text)
    assert.deepEqual([Object.keys(seen.versions), seen['dist-tags'].latest], [['1.0.0', '1.1.0'], '1.1.0'])
    const waiting = w.pending.entries.length
    assert.equal((await w.publish('@ship/x', '1.1.0')).status, 201, 'a client that lost the reply asks again')
    assert.equal(w.pending.entries.length, waiting)
    assert.equal((await w.publish('left', '1.0.0')).status, 503)
    w.nowMs += HOUR
    w.cutOff = false
    await w.return()
    assert.equal(w.pending.entries.length, 0)
    const back = JSON.parse((await w.get('@ship/x', 'primary', 'npm')).text)
    assert.deepEqual([back.versions, back.time], [seen.versions, seen.time])
    const changes = w.ledger.log.flatMap(({ change }) => (change.lease ? [change] : []))
    assert.ok(changes.every(({ by }) => by === 'ann'))
    assert.equal(changes[0]?.at, new Date(START + HOUR).toISOString())
    assert.deepEqual(JSON.parse((await w.get('@ship/x', 'node', 'npm')).text).versions, back.versions)
  })

  it('accepts nothing on a full disk, and forgets returned publishes once there is room', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    assert.equal((await w.put('deck/a', 'one')).status, 201)
    w.disk.isFull = true
    const refused = await w.put('deck/b', 'two')
    assert.equal(refused.status, 503)
    assert.match(refused.text, /The disk of this node is full/)
    assert.equal((await w.get('deck/b')).status, 404)
    w.cutOff = false
    await assert.rejects(w.return(), isRefusal)
    await w.bringing.run()
    assert.equal(w.pending.entries.length, 1)
    w.disk.isFull = false
    await w.bringing.run()
    assert.equal(w.pending.entries.length, 0)
    assert.equal((await w.get('deck/a', 'primary')).text, 'one')
    assert.equal((await w.put('deck/b', 'two')).status, 201)
  })

  it('loses and duplicates nothing if either side stops at any step of the return', async () => {
    for (let cut = 0; cut < 6; cut++) {
      await using w = await world()
      await w.lease('files', ['deck/*'])
      w.cutOff = true
      for (const name of ['a', 'b', 'c']) assert.equal((await w.put(`deck/${name}`, name)).status, 201)
      w.cutOff = false
      // Returning three entries with one blob each takes several calls. One of them is the last to succeed, and its reply is lost.
      w.answersLeft = cut
      await assert.rejects(w.return(), isKind('unavailable'))
      w.answersLeft = Number.POSITIVE_INFINITY
      await w.restart()
      for (const name of ['a', 'b', 'c']) assert.equal((await w.get(`deck/${name}`)).text, name, `cut at ${cut}`)
      await w.return()
      const published = w.ledger.log.flatMap(({ change }) => (change.kind === 'publish' ? change.manifest.package : []))
      assert.deepEqual(published, ['deck/a', 'deck/b', 'deck/c'], `cut at ${cut}`)
      for (const name of ['a', 'b', 'c']) assert.equal((await w.get(`deck/${name}`, 'primary')).text, name)
      assert.equal(w.pending.entries.length, 0)
    }
  })

  it('returns publishes under another lease if a restored primary does not know the original one', async () => {
    await using w = await world()
    const { id } = await w.lease('files', ['deck/*'])
    w.cutOff = true
    assert.equal((await w.put('deck/a.txt', 'one')).status, 201)
    w.cutOff = false
    await w.configure({ kind: 'access', subject: 'lease', id, record: null })
    await w.return()
    assert.match(w.bringing.refused.get(id) ?? '', /There is no lease/)
    await w.lease('files', ['deck/*'])
    await w.return()
    assert.equal((await w.get('deck/a.txt', 'primary')).text, 'one')
    assert.equal(w.pending.entries.length, 0)
  })

  it('keeps pending publishes through a restart while cut off', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    await w.put('deck/a', 'one')
    await w.restart()
    assert.equal((await w.get('deck/a')).text, 'one')
    assert.equal((await w.put('deck/a', 'two')).status, 409)
  })

  it('stops accepting at the end of the lease, minus the clock drift, and the names are free after its report', async () => {
    await using w = await world()
    const { id, until } = await w.lease('files', ['deck/*'], 1)
    w.cutOff = true
    await w.put('deck/a', 'one')
    w.nowMs = Date.parse(until) - 300_001
    assert.equal((await w.put('deck/b', 'two')).status, 201)
    w.nowMs += 1
    assert.equal((await w.put('deck/c', 'three')).status, 503)
    w.nowMs = Date.parse(until) + 365 * 24 * HOUR
    assert.equal((await w.put('deck/c', 'three', 'ann', 'primary')).status, 409)
    assert.equal((await w.get('deck/a')).text, 'one')
    w.cutOff = false
    await w.return()
    assert.equal(w.leases.get(id).closed?.by, 'node:ship')
    // The clock is set back, and the node has not heard that the lease is closed.
    await w.sync()
    w.nowMs = START
    w.cutOff = true
    assert.equal((await w.put('deck/c', 'three')).status, 503)
    assert.equal((await w.put('deck/c', 'three', 'ann', 'primary')).status, 201)
    assert.equal((await w.put('deck/a', 'other', 'ann', 'primary')).status, 409)
  })

  it('accepts nothing under a returned lease, even if its clock is set back before it hears of the closing', async () => {
    await using w = await world()
    const { until } = await w.lease('files', ['deck/*'], 1)
    w.nowMs = Date.parse(until)
    w.deaf = true
    await w.return()
    w.nowMs = START
    await w.restart()
    w.cutOff = true
    assert.equal((await w.put('deck/c', 'three')).status, 503)
  })

  it('accepts nothing while its records may be incomplete', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    w.sound = false
    assert.equal((await w.put('deck/a', 'one')).status, 503)
  })

  it('a lease outlasts a moment in which the node was behind or did not know the time', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.sound = false
    await w.return()
    w.sound = true
    w.cutOff = true
    assert.equal((await w.put('deck/a', 'one')).status, 201)
  })

  it('if two partitions publish the same version, exactly one succeeds', async () => {
    for (const order of ['primary first', 'node first']) {
      await using w = await world()
      if (order === 'primary first') {
        assert.equal((await w.put('deck/a', 'primary', 'ann', 'primary')).status, 201)
        await w.lease('files', ['deck/*'])
      } else await w.lease('files', ['deck/*'])
      w.cutOff = true
      const statuses = [(await w.put('deck/a', 'node')).status, (await w.put('deck/a', 'p', 'ann', 'primary')).status]
      assert.deepEqual(statuses, order === 'primary first' ? [409, 409] : [201, 409])
      w.cutOff = false
      await w.return()
      const expected = order === 'primary first' ? 'primary' : 'node'
      for (const side of ['node', 'primary'] as const) assert.equal((await w.get('deck/a', side)).text, expected)
      assert.equal(new Set(w.seen.get('deck/a')).size, 1)
    }
  })

  it('publishes by a user who lost access are withheld until access is restored', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    await w.put('deck/a', 'one')
    await w.put('deck/b', 'two')
    await w.configure({ kind: 'access', subject: 'grant', id: 'ann-*-', record: null })
    w.cutOff = false
    await w.return()
    assert.match(
      [...w.bringing.refused.values()].join(),
      /ann may not publish deck\/a in files any more: give the right/,
    )
    assert.equal((await w.get('deck/a', 'primary')).status, 404)
    assert.equal(w.pending.entries.length, 2)
    assert.equal(await w.pending.rows.get(rowKey('file', w.pending.entries[0]?.scope ?? '', 'deck/a')), undefined)
    await w.configure(grant('ann', '*', { path: 'deck/' }))
    await w.return()
    assert.deepEqual([w.pending.entries.length, w.bringing.refused.size], [0, 0])
    assert.equal((await w.get('deck/b', 'primary')).text, 'two')
  })

  /** Gives ann a token that lasts for a day, and returns what sends requests with it and what revokes it. */
  async function tokenIn(w: World) {
    const { value, id, hash } = newToken()
    // The gates of a world read the machine's clock, and its ledger a clock that stands still.
    const expiresAt = new Date(Math.max(Date.now(), w.nowMs) + 24 * HOUR).toISOString()
    const record = { id, hash, name: 'ci', user: 'ann', scopes: ['*'], createdAt: '', use: 'api' as const, expiresAt }
    await w.configure({ kind: 'access', subject: 'token', id, record })
    const headers = { authorization: `Bearer ${value}`, 'content-type': 'application/json' }
    return {
      expiresAt,
      put: (path: string, body: string) =>
        w.client('node')(`${ORIGIN}/repository/${path}`, { method: 'PUT', headers, body }),
      revoke: () => w.configure({ kind: 'access', subject: 'token', id, record: null }),
    }
  }

  it('withholds a publish whose token was revoked, also after a restart, says why, and delivers the later ones', async () => {
    await using w = await world()
    const { id } = await w.lease('files', ['deck/*'])
    const token = await tokenIn(w)
    w.cutOff = true
    await token.revoke()
    assert.equal((await token.put('files/deck/evil', 'evil')).status, 201)
    await w.put('deck/honest', 'honest')
    w.cutOff = false
    await w.return()
    assert.equal((await w.get('deck/honest', 'primary')).text, 'honest')
    for (const side of ['node', 'primary'] as const) assert.equal((await w.get('deck/evil', side)).status, 404)
    assert.match([...w.bringing.refused.values()].join(), /the token that was used has been revoked.* 'deck\/evil\*'/)
    await w.restart()
    await w.return()
    assert.deepEqual([(await w.get('deck/evil')).status, w.pending.waiting], [404, 1])
    w.nowMs += HOUR
    await w.leases.void(id, { prefix: 'deck/evil', reason: 'stolen token' }, 'root')
    await w.sync()
    assert.deepEqual([w.pending.waiting, w.bringing.refused.size], [0, 0])
  })

  it('a publish stays withheld if its revoked token has expired before the node returns', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'], 36_500)
    const token = await tokenIn(w)
    w.cutOff = true
    await token.put('files/deck/evil', 'evil')
    await token.revoke()
    w.nowMs = Date.parse(token.expiresAt) + HOUR
    w.cutOff = false
    await w.sync()
    await w.return()
    await w.restart()
    await w.return()
    for (const side of ['node', 'primary'] as const) assert.equal((await w.get('deck/evil', side)).status, 404)
  })

  it('repeats no reply about a withheld version while a later one of the package waits, and withholds its tags', async () => {
    await using w = await world()
    await w.lease('npm', ['@ship/*'])
    const token = await tokenIn(w)
    w.cutOff = true
    const manifest = { name: '@ship/log', version: '6.6.6' }
    await token.put('npm/@ship%2flog', JSON.stringify(publishDocument(manifest, { tarball: packed(manifest) })))
    const basic = { authorization: `Basic ${btoa('ann:x')}`, 'content-type': 'application/json' }
    const tag = `${ORIGIN}/repository/npm/-/package/@ship%2flog/dist-tags/beta`
    assert.ok((await w.client('node')(tag, { method: 'PUT', headers: basic, body: '"6.6.6"' })).ok)
    await w.publish('@ship/log', '1.0.0')
    const listed = async (side: 'node' | 'primary') =>
      Object.keys(JSON.parse((await w.get('@ship/log', side, 'npm')).text).versions)
    for (let i = 0; i < 3; i++) assert.equal((await listed('node')).length, 2)
    // The node hears of the revocation from a peer.
    w.cutOff = false
    await token.revoke()
    w.cutOff = true
    await w.return()
    assert.deepEqual(await listed('node'), ['1.0.0'])
    w.cutOff = false
    await w.return()
    assert.deepEqual([await listed('primary'), w.pending.waiting], [['1.0.0'], 2])
  })

  it('delivers an overtaken publish once its author may publish again, unless that would replace a newer one', async () => {
    await using w = await world()
    await w.repository('files', 'generic', { redeploy: true })
    await w.lease('files', ['deck/*'])
    await w.configure(grant('bob', '*'))
    w.cutOff = true
    for (const path of ['deck/a', 'deck/b']) assert.equal((await w.put(path, 'bob', 'bob')).status, 201)
    w.cutOff = false
    await w.configure(access({ ...user('bob'), disabled: true }))
    await w.return()
    assert.match([...w.bringing.refused.values()].join(), /the account is disabled/)
    w.nowMs += HOUR
    await w.put('deck/b', 'ann')
    await w.return()
    await w.configure(access(user('bob')))
    await w.return()
    const texts = [(await w.get('deck/a', 'primary')).text, (await w.get('deck/b', 'primary')).text]
    assert.deepEqual([texts, w.pending.waiting], [['bob', 'ann'], 1])
  })

  it('removes what an operator voided, and never publishes it', async () => {
    await using w = await world()
    const { id } = await w.lease('files', ['deck/*'])
    w.cutOff = true
    await w.put('deck/bad/a', 'one')
    w.nowMs += HOUR
    await w.put('deck/good', 'two')
    await w.leases.void(id, { prefix: 'deck/bad/', reason: 'broken' }, 'root')
    w.cutOff = false
    // The node returns it before it has heard of that.
    w.deaf = true
    await w.return()
    assert.equal((await w.get('deck/bad/a', 'primary')).status, 404)
    w.deaf = false
    await w.sync()
    await w.return()
    assert.deepEqual([w.pending.entries.length, (await w.get('deck/bad/a')).status], [0, 404])
    assert.equal((await w.get('deck/good', 'primary')).text, 'two')
    assert.match(w.alarms.join(), /given up by an operator/)
    assert.equal((await w.put('deck/bad/a', 'better')).status, 201)
    await w.return()
    assert.equal((await w.get('deck/bad/a', 'primary')).text, 'better')
  })

  it('refuses to start over if pending publishes are damaged', async () => {
    await using w = await world()
    await w.lease('files', ['deck/*'])
    w.cutOff = true
    await w.put('deck/a', 'one')
    const { number } = w.pending.entries[0] ?? assert.fail()
    await w.spoil(`waits\0${number.toString(16).padStart(16, '0')}`)
    await assert.rejects(w.restart(), /damaged: move it away/)
  })

  it('a dishonest node is believed only about its own names, and never about blobs', async () => {
    await using w = await world()
    const { id } = await w.lease('files', ['deck/*'])
    const other = await w.configureLease('files', ['hold/*'], { ...NODE, id: 'other', name: 'other' })
    const file = { path: 'deck/a', digest: digestOf('x'), size: 1, root: digestOf('x'), hashes: {} }
    const step = (name: string, more: object = {}) => ({
      kind: 'publish',
      manifest: {
        package: name,
        version: '',
        files: [file],
        meta: '',
        publishedAt: new Date(START).toISOString(),
        ...more,
      },
    })
    const entry = (steps: object[], more: object = {}) => ({
      number: 1,
      at: new Date(START).toISOString(),
      by: 'ann',
      steps,
      ...more,
    })
    const rows: [string, string, object | string, RegExp][] = [
      ['bytes that are not here', `${id}/entries`, entry([step('deck/a')]), /.*/],
      ['another name', `${id}/entries`, entry([step('hold/a', { files: [] })]), /on lease to node other/],
      ['a name on no lease', `${id}/entries`, entry([step('x', { files: [] })]), /not on lease/],
      ['a lease of others', `${other.id}/entries`, entry([step('hold/a', { files: [] })]), /another node/],
      ['somebody who may not', `${id}/entries`, entry([step('deck/a', { files: [] })], { by: 'bob' }), /bob may not/],
      ['nobody', `${id}/entries`, entry([step('deck/a', { files: [] })], { by: 'nobody' }), /nobody may not/],
      [
        'configuration',
        `${id}/entries`,
        entry([{ kind: 'access', subject: 'user', id: 'x', record: null }]),
        /nothing/,
      ],
      ['no entry', `${id}/entries`, {}, /nothing that a node takes/],
      ['an end before its time', `${id}/close`, {}, /lasts until/],
      ['no lease', 'none/entries', entry([step('deck/a')]), /no lease none/],
    ]
    const published = () => w.ledger.log.filter(({ change }) => change.kind === 'publish').length
    for (const [what, path, body, sentence] of rows)
      await assert.rejects(w.taking.handle(NODE, path.split('/'), requestOf('POST', '/', { body })), sentence, what)
    // Copies from a peer are accepted only if the node of the lease signed them.
    const peer = { ...NODE, id: 'other' }
    const { privateKey, publicKey } = generateKeyPairSync('ed25519')
    const known = { ...NODE, publicKey: Buffer.from(rawPublicKey(publicKey)).toString('base64url') }
    const copy = (more: Partial<LeaseEntry> = {}, key = privateKey) => {
      const { scope } = w.ledger.state.repository('files') ?? assert.fail()
      const steps = [step('deck/a', { files: [] })] as Step[]
      const whole = { number: 1, lease: id, scope, at: new Date(START).toISOString(), by: 'ann', steps, files: [] }
      return signEntry({ ...whole, ...more }, key)
    }
    const bring = (body: object, from = peer) => w.taking.handle(from, [id, 'copies'], requestOf('POST', '/', { body }))
    await w.configure({ kind: 'access', subject: 'node', id: NODE.id, record: { ...known, revoked: true } })
    await assert.rejects(bring(copy()), /The node was removed: .*cairn lease recover/)
    await w.configure({ kind: 'access', subject: 'node', id: NODE.id, record: known })
    const stranger = generateKeyPairSync('ed25519').privateKey
    await assert.rejects(bring(copy({}, stranger)), /not signed by the node/)
    await assert.rejects(bring({ ...copy(), text: copy().text.replace('ann', 'bob') }), /not signed by the node/)
    await assert.rejects(bring(copy({ lease: other.id })), /under another lease/)
    await assert.rejects(bring(copy({ by: 'bob' })), /bob may not/)
    await assert.rejects(bring(copy(), { ...peer, repositories: ['npm'] }), /another node/)
    const put = w.taking.handle(NODE, [id, 'blobs', digestOf('y')], requestOf('PUT', '/', { body: 'x' }))
    await assert.rejects(put, /What arrived is/)
    assert.equal(published(), 0)
    assert.equal((await bring(copy())).status, 200)
    assert.equal((await bring(copy())).status, 200)
    assert.equal(published(), 1)
  })
})

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function isKind(kind: string): (error: unknown) => boolean {
  return (error) => error instanceof RegistryError && error.kind === kind
}
