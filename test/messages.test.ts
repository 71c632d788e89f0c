/** "Tell me when …" as people use it: by command, by REST and at the console. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { cairn } from './deploy/scripted.js'
import { consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from './support/fleet.js'
import { openMailServer, type TestMailServer } from './support/mail-server.js'
import { publishDocument } from './support/npm-package.js'
import { type TestDatabase, testDatabase } from './support/postgres.js'
import { openReceiver, type Receiver } from './support/receiver.js'

describe('notifications of a registry', () => {
  let database: TestDatabase
  let fleet: TestFleet
  let mails: TestMailServer
  let chat: Receiver
  before(async () => {
    ;[database, mails, chat] = [await testDatabase(), await openMailServer(), await openReceiver()]
    const smtpUrl = `smtp://127.0.0.1:${mails.port}`
    const primary = { databaseUrl: database.url, smtpUrl, mailFrom: 'cairn@corp.example', upstreamAllow: ['127.0.0.1'] }
    fleet = await testFleet({ primary })
    await run('repo create npm-local --format npm')
    // Messages wait until a test calls `sendNow`, whatever the time is.
    await database.pool.query("alter table message_recipient alter retry_at set default now() + interval '1 hour'")
  })
  afterEach(async () => {
    for (const { id } of JSON.parse(await run('notify list --json'))) await run(`notify delete ${id}`)
    await noted(0)
    mails.received.length = chat.received.length = 0
  })
  after(async () => {
    await Promise.all([fleet?.close(), mails?.close(), chat?.close()])
    await database?.close()
  })

  const program = (line: string, { input = '', token = fleet.admin.replace('Bearer ', '') } = {}) => {
    const stored = {
      CAIRN_BACKUP: join(fleet.dir, 'backups'),
      CAIRN_DATA: join(fleet.dir, 'primary'),
      CAIRN_DATABASE_URL: database.url,
    }
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token, ...stored }
    return cairn(line.split(' '), { folder: fleet.dir, environment, input })
  }
  const run = async (line: string, input = '') => {
    const { code, out, err } = await program(line, { input })
    assert.equal(code, 0, err)
    return out
  }
  const publish = (name: string, version: string) =>
    fleet.api('PUT', `/repository/npm-local/${name}`, publishDocument({ name, version }))
  const noted = (count: number) =>
    until(async () => (await database.pool.query('select from message_event')).rowCount === count)
  const sendNow = async () => {
    await fleet.stopPrimary()
    await database.pool.query('update message_recipient set retry_at = now()')
    await fleet.startPrimary()
  }

  it('says why it cannot subscribe', async () => {
    const refusals: [string, RegExp][] = [
      ['notify add npm-local', /Your account has no e-mail address/],
      ['notify add npm-locl', /npm-locl/],
      ['notify add npm-local --channel teams', /needs the http or https address of its incoming webhook/],
      ['notify add npm-local --event version.publishd', /Allowed choices are .*version.held/],
      ['notify delete 1234', /There is no subscription 1234/],
    ]
    for (const [line, expected] of refusals) assert.match((await program(line)).err, expected)
    const made = await fleet.api('POST', '/api/v1/auth/tokens', { name: 'ci', scopes: ['read'] })
    const { value: token } = made as { value: string }
    assert.match((await program('notify list', { token })).err, /A token with restricted scopes/)
  })

  it('reviewers hear of a held version, and those who wait for new versions hear of it when it is released', async () => {
    await run('repo create npm-held --format npm')
    await fleet.api('PATCH', '/api/v1/repositories/npm-held', { hold_new_versions: true })
    await run('notify add npm-held --event version.held --channel mattermost', `${chat.url}/reviewers\n`)
    await run('notify add npm-held --channel mattermost', `${chat.url}/users\n`)
    await fleet.api('PUT', '/repository/npm-held/left', publishDocument({ name: 'left', version: '1.0.0' }))
    await fleet.api('POST', '/api/v1/repositories/npm-held/held/release', {
      versions: [{ package: 'left', version: '1.0.0' }],
    })
    await noted(2)
    await sendNow()
    await until(async () => chat.received.length === 2)
    const told = (path: string) => JSON.parse(chat.received.find((one) => one.path === path)?.text ?? '').text
    assert.match(
      told('/reviewers'),
      /^\*\*1 version quarantined in npm-held\*\*\n`left 1.0.0` is quarantined in npm-held: `.+` \[Open\]/,
    )
    assert.match(told('/users'), /^\*\*1 version approved in npm-held\*\*\n`admin` approved `left 1.0.0`/)
  })

  it('subscriptions, and the events that wait for them, survive a backup and a restore', async () => {
    await fleet.api('PATCH', '/api/v1/users/admin', { email: 'admin@corp.example' })
    assert.equal(await run('notify test'), 'Sent a test message to admin@corp.example\n')
    assert.equal(mails.received.pop()?.headers.from, 'Cairn <cairn@corp.example>')
    await run('notify add npm-local left --daily 7')
    await run('notify add npm-local --channel slack --daily 7', `${chat.url}/services/open-sesame\n`)
    const list = await run('notify list')
    assert.match(list, /left in npm-local +version.published +admin +daily at 7:00 UTC +active/)
    assert.doesNotMatch(list + (await run('notify list --all --json')), /sesame/)
    await publish('left', '1.0.0')
    await noted(1)
    await run('recovery create --out recovery.key')
    await fleet.stopPrimary()
    await writeFile(join(fleet.dir, 'primary', 'version'), 'cairn primary 1\n')
    await run('backup create')
    await database.pool.query('truncate subscription, message_event, message_recipient, message_cursor')
    await run('backup restore --recovery-key-file recovery.key --in-place')
    await fleet.startPrimary()
    await publish('left', '1.1.0')
    await noted(2)
    await sendNow()
    await until(async () => mails.received.length + chat.received.length === 2)
    assert.equal(mails.received[0]?.headers.subject, '[Cairn] Daily summary: 2 versions published in npm-local')
    assert.ok(mails.received[0]?.text.includes(`${fleet.primaryUrl}/browse/npm-local/package/left\n`))
    assert.equal(chat.received[0]?.path, '/services/open-sesame')
  })

  it('buttons lead to the form, and the page Notifications lists, tests and ends what it made', async () => {
    await fleet.api('PATCH', '/api/v1/users/admin', { email: 'admin@corp.example', groups: ['team'] })
    await publish('right', '1.0.0')
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const formBehind = async (page: string) => {
      const link = /href="([^"]+)">Tell me when …/.exec((await admin.get(page)).text)?.[1] ?? assert.fail(page)
      return (await admin.get(link.replace(/&(amp|#38);/g, '&'))).text
    }
    assert.match(await formBehind('/browse/npm-local'), /value="version.published" checked/)
    assert.match(await formBehind('/browse/npm-local/rules'), /value="version.blocked" checked/)
    assert.match(await formBehind('/browse/npm-local/package/right'), /name="package"[^>]* value="right"/)

    const create = (fields: Record<string, string>) =>
      admin.post('/admin/new/notification', {
        do: 'create',
        repository: 'npm-local',
        events: 'version.published',
        ...fields,
      })
    const refused = await create({ url: `${chat.url}/open-sesame` })
    assert.ok(refused.text.includes('not sent to a channel') && !refused.text.includes('sesame'))
    await create({ to: 'teams', url: `${chat.url}/open-sesame`, daily_at: '0' })
    await create({ to: 'group', group: 'team', package: '<img src=x>' })
    const idOf = async (to: string) =>
      JSON.parse(await run('notify list --json')).find((one: { to: string }) => one.to === to)?.id
    const press = async (name: string, to: string) =>
      assert.equal((await admin.post('/admin/notifications', { do: name, of: await idOf(to) })).status, 303)
    await press('leave', 'group')
    const { text } = await admin.get('/admin/notifications')
    assert.match(text, /Teams at 127.0.0.1:\d+, daily at 0:00 UTC/)
    assert.ok(text.includes('You have left it') && !text.includes('<img src=x>') && !text.includes('sesame'))
    await press('test', 'teams')
    assert.match(chat.received[0]?.text ?? '', /admin asked for this test message/)
    await press('end', 'teams')
    assert.equal(await idOf('teams'), undefined)
  })

  it('a failure that lasts shows among what needs attention', async () => {
    await run('notify add npm-local --channel slack', `${chat.url}/archived\n`)
    await publish('middle', '1.0.0')
    await noted(1)
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const isShown = async (since: string) => {
      await database.pool.query(
        `update message_recipient set error = 'The receiver answered 410', failing_since = ${since}`,
      )
      return (await admin.get('/admin/operations')).text.includes('Notifications fail: The receiver answered 410')
    }
    assert.deepEqual([await isShown('now()'), await isShown("now() - interval '16 minutes'")], [false, true])
  })
})
