/** Webhooks over a real log and a receiver on this machine, on a clock that the test moves. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, afterEach, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { readParcel, writeParcels } from '../../primary/backups/rescue/parcels.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { LogPages } from '../../primary/events/log-pages.js'
import type { LogReader } from '../../primary/events/log-reader.js'
import { DECLARED } from '../../primary/features.js'
import { Alarms } from '../../primary/integrations/webhooks/alarms.js'
import { send } from '../../primary/integrations/webhooks/send.js'
import { signedHeaders } from '../../primary/integrations/webhooks/signature.js'
import type { WebhookSettings } from '../../primary/integrations/webhooks/webhook.js'
import { WebhookTable } from '../../primary/integrations/webhooks/webhook-table.js'
import { Webhooks } from '../../primary/integrations/webhooks/webhooks.js'
import type { JobRecord } from '../../primary/jobs/job-table.js'
import { Egress } from '../../primary/network/egress.js'
import { guard } from '../../primary/network/guard.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { packageUrl } from '../../protocol/format/purl.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { logReaderOf } from '../support/log-reader.js'
import { IMAGE, INDEX } from '../support/oci-registry.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { openReceiver, type ReceivedEvent, type Receiver } from '../support/receiver.js'

const HOUR_MS = 3_600_000
const ALL: WebhookSettings = { types: [], mayBlock: false }

it('requests are signed like the example of Standard Webhooks', () => {
  const message = { id: 'msg_p5jXN8AQM9LWM0D4loKWxJek', atMs: 1_614_265_330_000, body: '{"test": 2432232314}' }
  assert.deepEqual(signedHeaders(['whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'], message), {
    'webhook-id': 'msg_p5jXN8AQM9LWM0D4loKWxJek',
    'webhook-timestamp': '1614265330',
    'webhook-signature': 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
  })
})

it('package URLs are written as each ecosystem writes them', () => {
  const urls = {
    npm: ['@acme/left', '1.0.0', 'pkg:npm/%40acme/left@1.0.0'],
    maven: ['org.example:app', '1.0', 'pkg:maven/org.example/app@1.0'],
    go: ['example.com/mod', 'v1.2.3', 'pkg:golang/example.com/mod@v1.2.3'],
    oci: ['team/app', 'sha256:ab', 'pkg:oci/app@sha256:ab'],
    rubygems: ['rake', '13.0', 'pkg:gem/rake@13.0'],
    debian: ['hello', '2:1.0+b1', 'pkg:deb/hello@2:1.0%2Bb1'],
    conan: ['zlib/corp/stable', '1.3', 'pkg:conan/corp/zlib@1.3'],
    generic: ['a folder/file.bin', '', 'pkg:generic/a%20folder/file.bin'],
  }
  for (const [name, [of = '', version = '', expected]] of Object.entries(urls)) {
    const format = formats.find((one) => one.name === name) ?? assert.fail(name)
    assert.equal(packageUrl(format, { package: of, version }), expected)
  }
})

describe('webhooks', () => {
  let database: TestDatabase
  let ledger: PostgresLedger
  let state: MetadataState
  /** The reader of the process that was opened last. */
  let logReader: LogReader
  let receiver: Receiver
  let nowMs = Date.parse('2026-03-01T12:00:00Z')
  let running: { close(): Promise<void> }[] = []
  const paused: string[] = []
  const clock = { mayDelete: true }
  const key = randomBytes(32)
  const now = () => new Date(nowMs).toISOString()
  const npm = repositoryRecord('npm-local', { format: 'npm' })

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, now)
    await configure(npm)
  })
  after(async () => {
    await ledger?.close()
    await database?.close()
  })
  afterEach(async () => {
    await Promise.all(running.map((one) => one.close()))
    running = []
    clock.mayDelete = true
    await database.pool.query('delete from webhook')
    await receiver.close()
  })

  const change = (scope: string, ...steps: Step[]) => ledger.commit({ scope, steps, by: 'ann' })
  const configure = (record: RepositoryRecord, isThere = true) =>
    change(FLEET, { kind: 'repository', key: record.key, record: isThere ? record : null })
  const publish = (name: string, version: string, tags: string[] = []) => {
    const path = `${name}/-/${name}-${version}.tgz`
    const digest = Buffer.from(`${name}${version}`).toString('hex').padEnd(64, '0').slice(0, 64) as Digest
    const files = [{ path, digest, size: 3, root: digest, hashes: {} }]
    const manifest = { package: name, version, files, meta: '{}', publishedAt: now() }
    return change(npm.scope, { kind: 'publish', manifest, tags })
  }
  /** A process. `pool`: what it has of the database. */
  const open = async (pool: Pick<TestDatabase['pool'], 'query'> = database.pool, allow = ['127.0.0.1']) => {
    const egress = new Egress({ guard: guard(allow), connectMs: 60_000, connections: 4 })
    logReader = logReaderOf(database.pool, state)
    const webhooks = new Webhooks({
      table: new WebhookTable(pool, key, clock),
      logReader,
      source: 'https://cairn.example',
      send: (webhook, delivery, signal) => send(webhook, delivery, { egress, nowMs: () => nowMs }, signal),
      obey: async () => undefined,
      onPaused: (name) => paused.push(name),
      onError: () => undefined,
      nowMs: () => nowMs,
    })
    await webhooks.start()
    const close = async () => {
      await webhooks.close()
      await egress.close()
    }
    running.push({ close })
    return { webhooks, close }
  }
  const arrived = (count: number) => until(async () => receiver.received.length >= count)
  const lastState = async (webhooks: Webhooks, name: string) =>
    (await webhooks.deliveries(name, { limit: 1 }))[0]?.state

  it('sends each change as a signed event, in order, and nothing that only the log may contain', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    const { secret } = await webhooks.create({
      name: 'all',
      url: `${receiver.url}/hook?key=k`,
      isEnabled: true,
      ...ALL,
    })
    const hash = 'f'.repeat(64)
    const token = { id: hash.slice(0, 32), hash, name: 't', user: 'ann', scopes: ['*'], createdAt: now(), use: 'api' }
    await change(FLEET, { kind: 'access', subject: 'token', id: token.id, record: token as never })
    await publish('left', '1.0.0', ['latest'])
    await publish('left', '1.1.0')
    await change(npm.scope, { kind: 'remove', package: 'left', version: '1.0.0' })
    await change(npm.scope, { kind: 'restore', package: 'left', version: '1.0.0' })
    await change(npm.scope, { kind: 'tag', package: 'left', tag: 'latest', version: null })
    const other = repositoryRecord('other', { format: 'npm' })
    await configure(other)
    const blocked = [{ name: 'left', versions: '<1.1', reason: 'CVE' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await configure({ ...other, public: false, rules })
    await configure(other, false)
    logReader.wake()
    await arrived(10)
    assert.deepEqual(receiver.types(), [
      ...['version.published', 'tag.moved', 'version.published', 'version.removed', 'version.restored', 'tag.moved'],
      ...['repository.created', 'repository.changed', 'version.blocked', 'repository.removed'],
    ])
    const [first] = receiver.received
    assert.equal(first?.path, '/hook?key=k')
    assert.equal(first?.event.subject, 'pkg:npm/left@1.0.0')
    assert.equal(first?.event.data.repository, 'npm-local')
    const message = { id: first?.event.id ?? '', atMs: nowMs, body: first?.text ?? '' }
    assert.equal(first?.headers['webhook-signature'], signedHeaders([secret], message)['webhook-signature'])
    assert.deepEqual(receiver.received[7]?.event.data.settings, ['blocked', 'is_public'])
    assert.ok(!receiver.received.some(({ text }) => text.includes(hash)))
  })

  it('events tell an image from its parts, and a webhook can ask for whole images only', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    const [own, cached] = [
      repositoryRecord('own', { format: 'oci' }),
      repositoryRecord('far', { format: 'oci', type: 'remote' }),
    ]
    for (const record of [own, cached]) await configure(record)
    const create = (name: string, more: Partial<WebhookSettings>) =>
      webhooks.create({ name, url: `${receiver.url}/${name}`, isEnabled: true, ...ALL, ...more })
    await create('all', {})
    await create('whole', { versionsOnly: true, types: ['version.published', 'version.cached', 'version.removed'] })
    const [platform = '', index = '', signature = ''] = ['a', 'b', 'c'].map((digit) => `sha256:${digit.repeat(64)}`)
    const push = (version: string, entry: object, tag?: string): Step[] => {
      const meta = JSON.stringify({ mediaType: IMAGE, size: 1, references: [], ...entry })
      const manifest = { package: 'app', version, files: [], meta, publishedAt: now() }
      return [{ kind: 'publish', manifest }, ...(tag ? [{ kind: 'tag', package: 'app', tag, version } as const] : [])]
    }
    for (const { scope } of [cached, own]) {
      await change(scope, ...push(platform, {}))
      await change(scope, ...push(index, { mediaType: INDEX, references: [platform] }, 'v1'))
      await change(scope, ...push(signature, {}, `${index.replace(':', '-')}.sig`))
    }
    for (const version of [platform, signature, index])
      await change(own.scope, { kind: 'remove', package: 'app', version })
    logReader.wake()
    await arrived(11)
    const sentTo = (path: string) => receiver.received.filter((one) => one.path === path).map(({ event }) => event)
    assert.deepEqual(
      sentTo('/all').map(({ type, data }) => [type, data.version, data.part, data.describes]),
      [
        ['version.published', platform, true, undefined],
        ['version.published', index, undefined, undefined],
        ['tag.moved', index, undefined, undefined],
        ['version.published', signature, true, index],
        ['tag.moved', signature, true, index],
        ['version.removed', platform, true, undefined],
        ['version.removed', signature, true, index],
        ['version.removed', index, undefined, undefined],
      ],
    )
    assert.deepEqual(
      sentTo('/whole').map(({ type, data }) => [type, data.version, data.tags]),
      [
        ['version.cached', index, ['v1']],
        ['version.published', index, ['v1']],
        ['version.removed', index, undefined],
      ],
    )
  })

  it('a receiver that is down gets all events later, in order, and delays no other receiver', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    let isDown = true
    receiver.answer = (response, { path }) => response.writeHead(isDown && path === '/down' ? 500 : 200).end('sorry')
    const types: WebhookSettings['types'] = ['version.published']
    for (const name of ['down', 'up'])
      await webhooks.create({ name, url: `${receiver.url}/${name}`, isEnabled: true, types, mayBlock: false })
    for (const version of ['2.0.0', '2.1.0', '2.2.0']) await publish('right', version)
    logReader.wake()
    const arrivedAt = (path: string) =>
      receiver.received.filter((one) => one.path === path).map(({ event }) => event.data.version)
    await until(async () => arrivedAt('/up').length === 3 && (await webhooks.get('down')).failingSince !== undefined)
    assert.deepEqual(arrivedAt('/down'), ['2.0.0'])
    assert.equal(await webhooks.failing(), 1)
    const [waiting] = (await webhooks.deliveries('down', { limit: 9 })).reverse()
    assert.deepEqual([waiting?.state, waiting?.last?.status, waiting?.last?.reply], ['waiting', 500, 'sorry'])
    isDown = false
    nowMs += HOUR_MS
    logReader.wake()
    await until(async () => arrivedAt('/down').length === 4)
    assert.deepEqual(arrivedAt('/down'), ['2.0.0', '2.0.0', '2.1.0', '2.2.0'])
    await until(async () => (await webhooks.failing()) === 0)
  })

  it('a leap of the clock deletes no deliveries, and an attempt that fails during it holds nothing back afterwards', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    await publish('leap', '1.0.0')
    logReader.wake()
    await until(async () => (await lastState(webhooks, 'ci')) === 'delivered')
    receiver.answer = (response) => response.writeHead(clock.mayDelete ? 200 : 500).end()
    const rightMs = nowMs
    nowMs += 100_000 * HOUR_MS
    clock.mayDelete = false
    await publish('leap', '1.1.0')
    logReader.wake()
    await until(async () => (await webhooks.failing()) === 1)
    nowMs = rightMs
    clock.mayDelete = true
    logReader.wake()
    await until(async () => (await lastState(webhooks, 'ci')) === 'delivered')
    assert.equal((await webhooks.deliveries('ci', { limit: 9 })).length, 2)
  })

  it('a leap of the clock does not pause a webhook whose receiver has been failing for a moment', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    receiver.answer = (response) => response.writeHead(500).end()
    await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    await publish('early', '1.0.0')
    const attempted = async (count: number) => {
      await until(async () => {
        logReader.wake()
        return (await webhooks.deliveries('ci', { limit: 1 }))[0]?.attempts === count
      })
    }
    await attempted(1)
    const rightMs = nowMs
    clock.mayDelete = false
    nowMs += 100_000 * HOUR_MS
    await attempted(2)
    nowMs = rightMs
    clock.mayDelete = true
    await attempted(3)
    assert.equal((await webhooks.get('ci')).pauseReason, undefined)
  })

  it('an event whose acceptance was not noted, because the primary was killed, is sent again by the next one', async () => {
    receiver = await openReceiver()
    // This process dies for the database when the receiver has accepted the event.
    const killed = {
      query: (text: string, values: unknown[]) =>
        text.includes('noted as') ? Promise.reject(new Error('killed')) : database.pool.query(text, values),
    } as Pick<TestDatabase['pool'], 'query'>
    const first = await open(killed)
    await first.webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    await publish('again', '1.0.0')
    await publish('again', '1.1.0')
    logReader.wake()
    await arrived(1)
    await first.close()
    await open()
    await arrived(3)
    const ids = receiver.received.map(({ headers }) => headers['webhook-id'])
    assert.equal(ids[0], ids[1])
    assert.deepEqual(
      receiver.received.map(({ event }) => event.data.version),
      ['1.0.0', '1.0.0', '1.1.0'],
    )
  })

  it('redirects, endless replies, silence and forbidden addresses are failures that say what happened', async () => {
    receiver = await openReceiver()
    const egress = new Egress({ guard: guard(['127.0.0.1']), connectMs: 60_000, connections: 1 })
    const closed = new Egress({ guard: guard([]), connectMs: 60_000, connections: 1 })
    const to = { url: `${receiver.url}/secret-path`, secret: 'whsec_c2VjcmV0' }
    const signal = new AbortController().signal
    const sent = (over = egress, deadlineMs = 60_000) =>
      send(to, { event: 'e', body: '{}' }, { egress: over, nowMs: () => nowMs, deadlineMs }, signal)

    receiver.answer = (response) => response.writeHead(302, { location: `${receiver.url}/elsewhere` }).end()
    assert.match((await sent()).error ?? '', /redirects \(302\), which is not followed/)
    receiver.answer = (response) => {
      response.writeHead(200)
      const more = () => {
        while (!response.destroyed && response.write('x'.repeat(65_536)));
      }
      response.on('drain', more)
      more()
    }
    const { error, reply, whole } = await sent()
    assert.deepEqual([error, reply.length, whole], [undefined, 1000, undefined])
    receiver.answer = () => undefined
    assert.match((await sent(egress, 50)).error ?? '', /^127\.0\.0\.1:\d+ did not answer in time$/)
    const before = receiver.received.length
    assert.match((await sent(closed)).error ?? '', /is not allowed here; .*CAIRN_UPSTREAM_ALLOW/)
    assert.equal(receiver.received.length, before)
    await receiver.close()
    assert.match((await sent()).error ?? '', /^127\.0\.0\.1:\d+ cannot be reached$/)
    receiver = await openReceiver()
    await Promise.all([egress.close(), closed.close()])
  })

  it('a receiver that is gone, or fails for days, pauses its webhook, which later continues where it stopped', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    let status = 410
    receiver.answer = (response, { path }) => response.writeHead(path === '/watch' ? 200 : status).end()
    const types: WebhookSettings['types'] = ['version.published']
    await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, types, mayBlock: false })
    await webhooks.create({
      name: 'watch',
      url: `${receiver.url}/watch`,
      isEnabled: true,
      mayBlock: false,
      types: ['webhook.paused'],
    })
    await publish('gone', '1.0.0')
    logReader.wake()
    const isPaused = async () => (await webhooks.get('ci')).pauseReason !== undefined
    await until(isPaused)
    await until(async () => receiver.types().includes('webhook.paused'))
    assert.deepEqual(paused, ['ci'])

    status = 500
    await webhooks.update('ci', { isEnabled: true })
    await until(async () => (await webhooks.get('ci')).failingSince !== undefined)
    assert.equal(await isPaused(), false)
    nowMs += 80 * HOUR_MS
    logReader.wake()
    await until(isPaused)

    await publish('gone', '1.1.0')
    status = 200
    receiver.received.length = 0
    await webhooks.update('ci', { isEnabled: true })
    await until(async () => receiver.received.filter(({ path }) => path === '/').length === 2)
    assert.deepEqual(
      receiver.received.filter(({ path }) => path === '/').map(({ event }) => event.data.version),
      ['1.0.0', '1.1.0'],
    )
  })

  it('test events and repeated ones are sent at once, also while the webhook is disabled', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    await webhooks.create({ name: 'off', url: receiver.url, isEnabled: false, ...ALL })
    const tested = await webhooks.sendTest('off', 'ann')
    assert.deepEqual([tested.state, tested.last?.status, tested.attempts], ['delivered', 204, 1])
    receiver.answer = (response) => response.writeHead(503).end()
    const again = await webhooks.sendAgain('off', tested.id)
    assert.deepEqual([again.state, again.last?.status, again.attempts], ['failed', 503, 2])
    assert.equal(await webhooks.failing(), 0)
    assert.deepEqual(receiver.types(), ['test', 'test'])
    assert.equal(receiver.received[0]?.headers['webhook-id'], receiver.received[1]?.headers['webhook-id'])
    await assert.rejects(webhooks.sendAgain('off', '0'), /There is no delivery 0/)
  })

  it('for a day after a change of the secret, requests are signed with both', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    const before = await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    const { secret } = await webhooks.rotate('ci', 24 * HOUR_MS)
    const signatures = async (secrets: string[]) => {
      const { body, event } = await webhooks.sendTest('ci', 'ann')
      const sent = receiver.received.at(-1)?.headers['webhook-signature']
      assert.equal(sent, signedHeaders(secrets, { id: event, atMs: nowMs, body })['webhook-signature'])
    }
    await signatures([secret, before.secret])
    nowMs += 25 * HOUR_MS
    await signatures([secret])
    const { secret: next } = await webhooks.rotate('ci', 0)
    await signatures([next])
    const { rows } = await database.pool.query('select * from webhook')
    assert.ok(!JSON.stringify(rows).includes(receiver.url) && !JSON.stringify(rows).includes(secret))
  })

  it('chats, GitLab and GitHub accept the events in their own formats', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    const { name: npmName } = npm
    /** These answer as the services do. */
    const services: Record<string, (got: ReceivedEvent) => [status: number, text: string]> = {
      '/slack': ({ event, headers }) => {
        const isJson = headers['content-type'] === 'application/json'
        const { text } = event as unknown as { text?: unknown }
        return isJson && typeof text === 'string' && text !== '' ? [200, 'ok'] : [400, 'no_text']
      },
      '/gitlab': ({ headers }) =>
        headers['content-type'] === 'application/json'
          ? [201, '{"id":1}']
          : [415, '{"error":"The provided content-type is not supported."}'],
      '/github': ({ event, headers }) => {
        if (headers.authorization !== 'Bearer ghp_secret') return [401, '{"message":"Requires authentication"}']
        const { event_type, client_payload } = event as unknown as Record<string, unknown>
        const isRight = typeof event_type === 'string' && Object.keys(client_payload ?? {}).length <= 10
        return isRight ? [204, ''] : [422, '{"message":"Invalid request."}']
      },
    }
    receiver.answer = (response, got) => {
      const [status, text] = services[got.path]?.(got) ?? [404, '']
      response.writeHead(status).end(text)
    }
    const formats = { slack: 'chat', gitlab: 'json', github: 'github' } as const
    const header = { name: 'Authorization', value: 'Bearer ghp_secret' }
    for (const [name, format] of Object.entries(formats)) {
      const url = `${receiver.url}/${name}`
      await webhooks.create({ ...ALL, name, url, isEnabled: true, header: name === 'github' ? header : undefined })
      assert.equal((await webhooks.sendTest(name, 'ann')).state, 'failed', `${name} refuses CloudEvents`)
      await webhooks.update(name, { format })
      assert.equal((await webhooks.sendTest(name, 'ann')).state, 'delivered', name)
    }
    await publish('@acme/<!channel>', '1.0.0', ['latest'])
    logReader.wake()
    const texts = () =>
      receiver.received.flatMap(({ path, text }) => (path === '/slack' ? [JSON.parse(text).text] : []))
    await until(async () => texts().length === 4)
    assert.deepEqual(texts().slice(-2), [
      `ann published \`@acme/&lt;!channel&gt; 1.0.0\` to ${npmName}\nhttps://cairn.example/browse/npm-local/package/%40acme/%3C!channel%3E`,
      `ann set the tag \`latest\` of \`@acme/&lt;!channel&gt;\` in ${npmName} to \`1.0.0\`\nhttps://cairn.example/browse/npm-local/package/%40acme/%3C!channel%3E`,
    ])
    const { rows } = await database.pool.query('select * from webhook')
    assert.ok(!JSON.stringify(rows).includes('ghp_secret'))
  })

  it('an alarm is reported once, also by the next primary', async () => {
    receiver = await openReceiver()
    const alarm = { id: 'job.1', type: 'job.failed', subject: 'backup', data: { kind: 'backup' } } as const
    for (let process = 0; process < 2; process++) {
      const { webhooks, close } = await open()
      if (process === 0) await webhooks.create({ name: 'pager', url: receiver.url, isEnabled: true, ...ALL })
      await webhooks.report(alarm)
      await webhooks.report({ ...alarm, id: `job.${process + 2}` })
      await arrived(process + 2)
      await until(async () => (await lastState(webhooks, 'pager')) === 'delivered')
      await close()
    }
    assert.deepEqual(
      receiver.received.map(({ event }) => event.id),
      ['job.1', 'job.2', 'job.3'],
    )
  })

  it('failed jobs, late backups and credentials that expire are alarms', async () => {
    const reported: string[] = []
    const endedAt = '2026-03-01T01:30:00.000Z'
    const until = '2026-03-09T00:00:00.000Z'
    const alarms = new Alarms({
      jobs: { list: async () => [{ id: '7', kind: 'backup', error: 'no room', endedAt } as JobRecord] },
      backups: { isLate: true, newestAt: null },
      expiring: { due: [{ credential: 'Token t', of: 'robot', from: undefined, until, state: 'due' }] },
      report: async ({ type, subject }) => void reported.push(`${type} ${subject}`),
    })
    await alarms.look()
    await alarms.look()
    assert.deepEqual(reported, ['job.failed backup', 'backup.late backup', 'credential.expiring robot'])
  })

  it('after a rescue a webhook receives what happens from then on, and after a restore what followed the backup', async () => {
    receiver = await openReceiver()
    const first = await open()
    await first.webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    await first.close()
    const parcel = await readParcel(database.pool, DECLARED, 'webhook/ci')
    await publish('before', '1.0.0')
    await writeParcels(database.pool, DECLARED, new Map([['webhook/ci', parcel]]))
    const { webhooks } = await open()
    await until(async () => (await webhooks.get('ci')).position.number === state.head.number)
    await publish('since', '1.0.0')
    logReader.wake()
    await arrived(1)
    assert.equal(receiver.received[0]?.event.subject, 'pkg:npm/since@1.0.0')

    const { number } = state.head
    const restored = { head: { epoch: 2, number: number + 5 }, scope: () => undefined }
    const pages = new LogPages({ pool: database.pool, metadata: restored, formats })
    assert.deepEqual((await pages.after({ epoch: 1, number: number - 1 }))?.end, { epoch: 2, number: number - 1 })
    assert.deepEqual((await pages.after({ epoch: 1, number: number + 3 }))?.end, { epoch: 2, number })
  })

  it('an alarm about a credential with any name is sent, and so is one that an earlier version stored', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    await webhooks.create({ name: 'pager', url: receiver.url, isEnabled: true, ...ALL })
    const due = ['Token CI – Produktion', 'Token Köln', 'Token \r\nwebhook-id: 1', 'Token \0'].map((credential) => ({
      credential,
      of: 'robot',
      from: undefined,
      until: '2026-03-09T00:00:00.000Z',
      state: 'due' as const,
    }))
    const stored = `credential.robot.${due[0]?.credential}.${due[0]?.until}`
    await webhooks.report({ id: stored, type: 'credential.expiring', subject: 'robot', data: {} })
    const jobs = { list: async () => [] }
    const backups = { isLate: false, newestAt: null }
    const alarms = new Alarms({ jobs, backups, expiring: { due }, report: (alarm) => webhooks.report(alarm) })
    await alarms.look()
    await arrived(due.length + 1)
    const ids = receiver.received.map(({ headers }) => headers['webhook-id'])
    for (const id of ids) assert.match(String(id), /^[0-9a-f]{64}$/)
    assert.equal(ids[0], ids[1], 'the receiver recognizes the alarm of the earlier version')
    assert.equal(new Set(ids).size, due.length)
  })

  it('an event that can never be accepted is given up and shown as failed, and the others follow', async () => {
    receiver = await openReceiver()
    const { webhooks } = await open()
    const statuses: Record<string, number> = { '1.0.0': 413, '1.1.0': 422 }
    receiver.answer = (response, { event }) => response.writeHead(statuses[String(event.data.version)] ?? 204).end()
    // An event that waits keeps later ones in the log, so all three are published before the first is sent.
    await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: false, ...ALL })
    for (const version of ['1.0.0', '1.1.0', '1.2.0']) await publish('poison', version)
    await webhooks.update('ci', { isEnabled: true })
    // From here on, the second one of the list is 1.1.0.
    await until(async () => (await webhooks.deliveries('ci', { limit: 3 })).length === 3)
    for (let attempts = 1; attempts <= 8; attempts++) {
      await until(async () => (await webhooks.deliveries('ci', { limit: 3 }))[1]?.attempts === attempts)
      if (attempts === 1) assert.equal(await webhooks.failing(), 1)
      nowMs += HOUR_MS
      logReader.wake()
    }
    await until(async () => (await lastState(webhooks, 'ci')) === 'delivered')
    const shown = (await webhooks.deliveries('ci', { limit: 3 })).map(({ state, last }) => [state, last?.error])
    assert.deepEqual(shown, [
      ['delivered', undefined],
      ['failed', 'The receiver answered 422'],
      ['failed', 'The receiver answered 413'],
    ])
    assert.equal(await webhooks.failing(), 0)
  })

  it('an attempt that the end of the primary interrupts says nothing about the receiver', async () => {
    receiver = await openReceiver()
    const { webhooks, close } = await open()
    receiver.answer = () => undefined
    await webhooks.create({ name: 'ci', url: receiver.url, isEnabled: true, ...ALL })
    await publish('cut', '1.0.0')
    logReader.wake()
    await arrived(1)
    await close()
    const [delivery] = await webhooks.deliveries('ci', { limit: 1 })
    assert.deepEqual([delivery?.state, delivery?.attempts, await webhooks.failing()], ['waiting', 0, 0])
  })
})
