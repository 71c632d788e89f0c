/** Messages over a real log and gate, with an SMTP server and a chat on this machine, on a clock that the test moves. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { readParcel, writeParcels } from '../../primary/backups/rescue/parcels.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import { assembleMessages } from '../../primary/integrations/messages/assemble.js'
import { MessageBacklog } from '../../primary/integrations/messages/backlog.js'
import type { Subscriber, SubscriptionDraft } from '../../primary/integrations/messages/subscriptions.js'
import { Egress } from '../../primary/network/egress.js'
import { guard } from '../../primary/network/guard.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { GrantRecord, UserRecord } from '../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { logReaderOf } from '../support/log-reader.js'
import { openMailServer, type TestMailServer } from '../support/mail-server.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { openReceiver, type Receiver } from '../support/receiver.js'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const SITE = 'https://cairn.example'

describe('messages', () => {
  let database: TestDatabase
  let ledger: PostgresLedger
  let state: MetadataState
  let mails: TestMailServer
  let chat: Receiver
  let primary: Awaited<ReturnType<typeof start>>
  let npm: RepositoryRecord
  let nowMs = Date.parse('2026-03-01T12:00:00Z')
  let serial = 0
  let errors: unknown[]
  const sealingKey = randomBytes(32)
  const now = () => new Date(nowMs).toISOString()

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, now)
    ;[mails, chat] = [await openMailServer(), await openReceiver()]
  })
  after(async () => {
    await Promise.all([mails?.close(), chat?.close(), ledger?.close()])
    await database?.close()
  })
  beforeEach(async () => {
    errors = []
    npm = await repository(`npm-${++serial}`)
    for (const name of ['ann', 'bob', 'cat']) await user(name, { groups: ['team'] })
    await grant('ann', { actions: ['admin', 'read', 'audit'] })
    await grant('bob')
    primary = await start()
  })
  afterEach(async () => {
    await primary.close()
    await database.pool.query('truncate subscription, message_event, message_recipient')
    Object.assign(mails, { received: [], unknown: new Set(), isAway: false })
    chat.received.length = 0
    chat.answer = (response) => response.end('ok')
    assert.deepEqual(errors, [])
  })

  async function start({
    pool = database.pool as Pick<TestDatabase['pool'], 'query'>,
    allow = ['127.0.0.1'],
    key = sealingKey,
  } = {}) {
    const egress = new Egress({ guard: guard(allow), connectMs: 60_000, connections: 4 })
    const { messages, subscriptions } = assembleMessages({
      pool,
      sealingKey: key,
      metadata: state,
      gate: new Gate(state, { verify: async () => false }),
      formats,
      logReader: logReaderOf(database.pool, state),
      egress,
      mail: () => ({ url: `smtp://127.0.0.1:${mails.port}`, from: 'cairn@cairn.example' }),
      site: SITE,
      ending: new AbortController().signal,
      onFailing: () => undefined,
      onError: (error) => errors.push(error),
      nowMs: () => nowMs,
    })
    await messages.start()
    return { messages, subscriptions, close: () => messages.close().then(() => egress.close()) }
  }
  const restart = async (options?: Parameters<typeof start>[0]) => {
    await primary.close()
    primary = await start(options)
  }
  const configure = (step: Step) => ledger.commit({ scope: FLEET, steps: [step], by: 'ann' })
  async function repository(key: string, more: Partial<RepositoryRecord> = {}) {
    const record = { ...repositoryRecord(key, { format: 'npm' }), public: false, createdAt: now(), ...more }
    await configure({ kind: 'repository', key, record })
    return record
  }
  function user(name: string, more: Partial<UserRecord> = {}) {
    const fresh = { id: name, name, email: `${name}@corp.example`, admin: false, disabled: false, groups: [] }
    return configure({
      kind: 'access',
      subject: 'user',
      id: name,
      record: { ...fresh, createdAt: '2026-01-01T00:00:00.000Z', ...more },
    })
  }
  function grant(name: string, more: Partial<GrantRecord> = {}) {
    const id = `${name} ${more.repository ?? npm.key} ${more.path ?? ''}`
    const record: GrantRecord = {
      id,
      subject: { kind: 'user', name },
      repository: npm.key,
      path: '',
      actions: ['read'],
      ...more,
    }
    return configure({ kind: 'access', subject: 'grant', id, record })
  }
  const revoke = (name: string) =>
    configure({ kind: 'access', subject: 'grant', id: `${name} ${npm.key} `, record: null })
  const person = (name: string): Subscriber => ({
    name,
    user: state.access('user', name) ?? assert.fail(name),
    token: undefined,
  })
  const subscribe = (name: string, more: Partial<SubscriptionDraft> = {}) =>
    primary.subscriptions.add(person(name), {
      repository: npm.key,
      topics: ['version.published'],
      to: { kind: 'me' },
      ...more,
    })
  const channel = (path = '/hook') => ({ to: { kind: 'mattermost', url: new URL(chat.url + path) } }) as const
  const TEAM = { to: { kind: 'group', group: 'team' } } as const
  const publish = (name: string, versions: string[] = ['1.0.0'], { scope } = npm) => {
    const steps = versions.map((version): Step => {
      const digest = randomBytes(32).toString('hex') as Digest
      const files = [{ path: `${name}/-/${name}-${version}.tgz`, digest, size: 3, root: digest, hashes: {} }]
      return { kind: 'publish', manifest: { package: name, version, files, meta: '{}', publishedAt: now() } }
    })
    return ledger.commit({ scope, steps, by: 'ann' })
  }
  const waiting = () => new MessageBacklog(database.pool).waiting()
  /** Notes what has happened, and moves the clock. */
  const pass = async (ms: number) => {
    await primary.messages.idle()
    nowMs += ms
    await primary.messages.catchUp()
  }
  const allTold = async (ms = HOUR_MS) => {
    await pass(ms)
    await until(async () => (await waiting()).length === 0).catch(async () =>
      assert.fail(`At ${now()}, these recipients still wait: ${JSON.stringify(await waiting())}`),
    )
  }
  const subjects = (name: string) => mails.mailsTo(`${name}@corp.example`).map(({ headers }) => headers.subject)
  const textTo = (name: string) =>
    mails
      .mailsTo(`${name}@corp.example`)
      .map(({ text }) => text)
      .join()
  const listed = async (name: string) => (await primary.subscriptions.list(person(name), true))[0]

  it('a mail says what happened, where to look, why it came and how to stop it', async () => {
    await publish('left', ['0.9.0'])
    await subscribe('bob', { package: 'left' })
    await publish('left')
    await publish('right')
    await allTold(20_000)
    assert.deepEqual(subjects('bob'), [`[Cairn] ann published left 1.0.0 to ${npm.key}`])
    assert.deepEqual(textTo('bob').split('\n'), [
      `ann published left 1.0.0 to ${npm.key}`,
      `${SITE}/browse/${npm.key}/package/left`,
      '',
      '-- ',
      `You asked to be told about left in ${npm.key} when a version is published.`,
      `To stop these messages: ${SITE}/admin/notifications`,
      '',
    ])
    const { headers } = mails.received[0] ?? assert.fail()
    assert.equal(headers['list-unsubscribe'], `<${SITE}/admin/notifications>`)
    assert.equal(headers['auto-submitted'], 'auto-generated')
  })

  it('1,100 new versions are one message, however many subscriptions of a person ask for them', async () => {
    await subscribe('bob')
    await subscribe('bob', { package: 'left' })
    await subscribe('ann', TEAM)
    await publish(
      'left',
      Array.from({ length: 1100 }, (_, i) => `1.0.${i}`),
    )
    await allTold()
    assert.deepEqual(subjects('bob'), [
      `[Cairn] 1,100 versions published, the last: ann published left 1.0.1099 to ${npm.key}`,
    ])
    await until(async () => (await database.pool.query('select from message_event')).rowCount === 0)
  })

  it('a daily summary waits for its hour, while others are told at once', async () => {
    nowMs = Date.parse('2027-01-01T08:00:00Z')
    await subscribe('bob', { dailyAt: 7 })
    await subscribe('ann')
    await publish('left')
    await pass(22 * HOUR_MS)
    await until(async () => (await waiting()).length === 1)
    assert.deepEqual([subjects('ann').length, subjects('bob')], [1, []])
    await publish('right')
    await allTold()
    assert.deepEqual(subjects('bob'), [`[Cairn] Daily summary: 2 versions published in ${npm.key}`])
  })

  it('a leap of the clock drops no waiting event, and delays no message after it is corrected', async () => {
    const leapMs = 100_000 * HOUR_MS
    await subscribe('bob', { dailyAt: 7 })
    await publish('left')
    await pass(0)
    await new MessageBacklog(database.pool, { mayDelete: false }).forget(new Date(nowMs + leapMs))
    mails.isAway = true
    await pass(leapMs)
    await primary.messages.idle()
    assert.equal((await waiting())[0]?.attempts, 1)
    await subscribe('ann')
    await publish('right')
    mails.isAway = false
    await allTold(-leapMs)
    assert.deepEqual(subjects('bob'), [`[Cairn] Daily summary: 2 versions published in ${npm.key}`])
    assert.equal(subjects('ann').length, 1)
  })

  it('each member of a group hears only of the packages that they may read', async () => {
    await grant('bob', { path: 'secret/', effect: 'deny', actions: [], denied: ['read'] })
    await subscribe('ann', { ...TEAM, topics: ['version.published', 'version.removed'] })
    await publish('left')
    await publish('secret')
    await ledger.commit({
      scope: npm.scope,
      steps: [{ kind: 'remove', package: 'secret', version: '1.0.0' }],
      by: 'ann',
    })
    await allTold()
    assert.deepEqual(subjects('ann'), [`[Cairn] 2 versions published, 1 version removed in ${npm.key}`])
    assert.deepEqual(subjects('bob'), [`[Cairn] ann published left 1.0.0 to ${npm.key}`])
    assert.match(textTo('bob'), /ann asked that your group team be told/)
    assert.deepEqual([subjects('cat'), await listed('cat')], [[], undefined])
  })

  const losses: Record<string, (id: string) => Promise<unknown>> = {
    'loses the right to read': () => revoke('bob'),
    'is suspended': () => user('bob', { disabled: true }),
    'is removed': () => configure({ kind: 'access', subject: 'user', id: 'bob', record: null }),
    'is replaced by another user of that name': () => user('bob', { createdAt: now() }),
    'ends the subscription': (id) => primary.subscriptions.end(person('bob'), id),
  }
  for (const [loss, happen] of Object.entries(losses))
    it(`a person who ${loss} while an event waits gets nothing`, async () => {
      const { id } = await subscribe('bob')
      await publish('left')
      await pass(0)
      assert.equal((await waiting()).length, 1)
      await happen(id)
      await allTold()
      assert.deepEqual(mails.received, [])
    })

  it('events of a removed repository are not told to the readers of a new one with its key', async () => {
    await subscribe('bob')
    await publish('left')
    await pass(1000)
    await configure({ kind: 'repository', key: npm.key, record: null })
    await repository(npm.key, { scope: `${npm.scope}-2`, public: true })
    await allTold()
    assert.deepEqual(mails.received, [])
  })

  it('a subscriber of a removed repository hears nothing of a new one with its key that they may not read', async () => {
    await subscribe('bob')
    await configure({ kind: 'repository', key: npm.key, record: null })
    await revoke('bob')
    const anew = await repository(npm.key, { scope: `${npm.scope}-2` })
    await subscribe('ann')
    await publish('left', ['1.0.0'], anew)
    await allTold()
    assert.deepEqual([subjects('ann').length, subjects('bob')], [1, []])
  })

  it('a virtual repository tells of those members that the person may read', async () => {
    const hidden = await repository(`hidden-${serial}`)
    const { key } = await repository(`all-${serial}`, { type: 'virtual', members: [hidden.key, npm.key] })
    await grant('bob', { repository: key })
    await subscribe('bob', { repository: key })
    await publish('left')
    await publish('secret', ['1.0.0'], hidden)
    await allTold()
    assert.deepEqual(subjects('bob'), [`[Cairn] ann published left 1.0.0 to ${npm.key}`])
  })

  it('a rule for many packages is told to auditors, and to readers who subscribed to one of them', async () => {
    await grant('cat')
    await subscribe('ann', { topics: ['version.blocked', 'repository.changed'] })
    await subscribe('bob', { topics: ['version.blocked'], package: 'left' })
    await subscribe('cat', { topics: ['version.blocked'] })
    const blocked = [{ name: 'le*', reason: 'a miner' }]
    await repository(npm.key, {
      ...npm,
      rules: { blocked, cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: [] },
    })
    await allTold()
    assert.deepEqual(subjects('ann'), [`[Cairn] 1 blocking rule added, 1 change of settings in ${npm.key}`])
    assert.deepEqual(subjects('bob'), [`[Cairn] ann blocked le* in ${npm.key}: a miner`])
    assert.deepEqual(subjects('cat'), [])
  })

  it('only administrators of a repository aim messages at a group or a channel, and a member leaves alone', async () => {
    await assert.rejects(subscribe('cat'), { kind: 'missing' })
    await assert.rejects(subscribe('bob', TEAM), { kind: 'forbidden' })
    await assert.rejects(subscribe('bob', channel()), { kind: 'forbidden' })
    await assert.rejects(subscribe('bob', { topics: ['repository.changed'] }), { kind: 'forbidden' })
    await assert.rejects(subscribe('ann', { to: { kind: 'group', group: 'taem' } }), /There is no group taem/)
    const { id } = await subscribe('ann', TEAM)
    await assert.rejects(primary.subscriptions.end(person('bob'), id), { kind: 'forbidden' })
    await assert.rejects(primary.subscriptions.end(person('cat'), id), { kind: 'missing' })
    await primary.subscriptions.setLeft(person('bob'), id, true)
    assert.equal((await subscribe('ann', TEAM)).id, id)
    await publish('left')
    await allTold()
    assert.deepEqual(
      mails.received.flatMap(({ to }) => to),
      ['ann@corp.example'],
    )
  })

  it('a channel falls silent, and needs attention, when its owner no longer administers the repository', async () => {
    await subscribe('ann', channel())
    await publish('left')
    await pass(0)
    await grant('ann')
    await allTold()
    assert.deepEqual(chat.received, [])
    const shown = await listed('ann')
    assert.match(shown?.problem ?? '', /ann no longer administers/)
    assert.equal(shown?.needsAttention, true)
  })

  it('the address of a channel is encrypted, goes through the guard, and is in no error', async () => {
    const { id } = await subscribe('ann', channel('/hooks/open-sesame'))
    const { rows } = await database.pool.query("select settings, encode(sealed, 'escape') from subscription")
    assert.doesNotMatch(JSON.stringify(rows), /sesame/)
    await restart({ allow: [] })
    await assert.rejects(primary.subscriptions.test(person('ann'), id), {
      message: `The address of ${new URL(chat.url).host} is not allowed here; an administrator can allow it (CAIRN_UPSTREAM_ALLOW)`,
    })
    await restart({ key: randomBytes(32) })
    assert.match((await listed('ann'))?.problem ?? '', /cannot be decrypted/)
    assert.deepEqual(chat.received, [])
    await subscribe('ann', channel('/hooks/open-sesame'))
    await primary.subscriptions.test(person('ann'), id)
    assert.equal(chat.received.length, 1)
  })

  it('what happens while the mail server is away for hours arrives as one message, also after a restart', async () => {
    await subscribe('bob')
    mails.isAway = true
    for (const hour of [1, 2, 3]) {
      await publish('left', [`${hour}.0.0`])
      await pass(HOUR_MS)
      await until(async () => (await waiting()).some(({ attempts, error }) => attempts === hour && error !== null))
      await restart()
    }
    const shown = await listed('bob')
    assert.match(shown?.problem ?? '', /The mail server refuses the connection: 421 .*Closed for repairs/)
    assert.equal(shown?.needsAttention, true)
    mails.isAway = false
    await allTold()
    assert.deepEqual(subjects('bob'), [`[Cairn] 3 versions published in ${npm.key}`])
    assert.equal((await listed('bob'))?.problem, undefined)
  })

  it('an unknown address and a channel that hangs hold up nobody else', async () => {
    mails.unknown.add('ann@corp.example')
    chat.answer = (response, { path }) => path === '/hangs' || response.end('ok')
    await subscribe('ann', channel('/hangs'))
    await subscribe('ann', channel('/works'))
    const { id } = await subscribe('ann', TEAM)
    await publish('left')
    await pass(MINUTE_MS)
    const problemFor = async (name: string) =>
      (await primary.subscriptions.list(person(name), false)).find((one) => one.id === id)?.problem
    await until(async () => (await waiting()).length === 2 && (await problemFor('ann')) !== undefined)
    assert.deepEqual([subjects('bob').length, chat.received.filter(({ path }) => path === '/works').length], [1, 1])
    assert.match((await problemFor('ann')) ?? '', /refuses the address: 550 .*No such user \(for ann, /)
    assert.equal(await problemFor('bob'), undefined)
  })

  it('a primary that dies at any statement loses no event, and a repeated mail keeps its id', async () => {
    await subscribe('bob')
    for (let last = 1, isDead = true; isDead; last++) {
      await primary.close()
      await publish(`pad-${last}`)
      let count = 0
      isDead = false
      const query = async (text: string, values: unknown[]) => {
        isDead ||= ++count > last
        return isDead ? assert.fail('killed') : database.pool.query(text, values)
      }
      primary = await start({ pool: { query } as never })
      await pass(2 * HOUR_MS).catch(() => undefined)
      await until(async () => isDead || (await waiting()).length === 0)
      await restart()
      await allTold(2 * HOUR_MS)
      const told = mails.received.splice(0)
      assert.deepEqual(
        [...new Set(told.map(({ headers }) => headers.subject))],
        [`[Cairn] ann published pad-${last} 1.0.0 to ${npm.key}`],
      )
      assert.equal(new Set(told.map(({ headers }) => headers['message-id'])).size, 1)
    }
    errors = []
  })

  it('a subscription that a rescue brings back tells of what happens from then on', async () => {
    const { id } = await subscribe('ann', channel())
    const parcel = await readParcel(database.pool, DECLARED, `subscription/${id}`)
    await primary.close()
    await database.pool.query('truncate subscription, message_cursor')
    await publish('earlier')
    await writeParcels(database.pool, DECLARED, new Map([[`subscription/${id}`, parcel]]))
    await restart()
    await pass(0)
    await publish('later')
    await allTold()
    assert.deepEqual(
      chat.received.map(({ text }) => /earlier|later/.exec(text)?.[0]),
      ['later'],
    )
  })

  it('refuses the eleventh test message in ten minutes', async () => {
    const { id } = await subscribe('ann', channel())
    for (let i = 0; i < 10; i++) await primary.subscriptions.test(person('ann'), id)
    await assert.rejects(primary.subscriptions.test(person('ann'), id), { kind: 'throttled' })
  })
})
