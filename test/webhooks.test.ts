/** Webhooks and plugins as administrators use them: by command, by REST and at the console. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../deploy/root.js'
import { cairn } from './deploy/scripted.js'
import { consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until, untilDespiteErrors } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'
import { freePort } from './support/ports.js'
import { openReceiver, type Receiver } from './support/receiver.js'

const EVIL = '<img src=x onerror=alert(1)>'

describe('webhooks of a registry', () => {
  let fleet: TestFleet
  let receiver: Receiver
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    await run('repo', 'create', 'npm-local', '--format', 'npm', '--public')
  })
  after(() => fleet?.close())
  beforeEach(async () => {
    receiver = await openReceiver()
  })
  afterEach(() => receiver.close())

  const program = (...args: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    return cairn(args, { folder: fleet.dir, environment })
  }
  const run = async (...args: string[]) => {
    const { code, out, err } = await program(...args)
    assert.equal(code, 0, err)
    return out
  }
  const json = async (...args: string[]) => JSON.parse(await run(...args, '--json'))
  const publish = (name: string, version: string) =>
    fleet.api('PUT', `/repository/npm-local/${name}`, publishDocument({ name, version }))
  const versions = async (url: string, name: string) => {
    const reply = await fetch(`${url}/repository/npm-local/${name}`)
    return reply.status === 200 ? Object.keys(((await reply.json()) as { versions: object }).versions) : reply.status
  }

  it('a plugin blocks a version with a reason that every refusal explains, and allows it again', async () => {
    const reason = `contains ${EVIL}`
    receiver.answer = (response, { event }) =>
      response.end(event.data.version === '1.1.0' ? JSON.stringify({ verdict: 'block', reason }) : '')
    await run('webhook', 'create', 'scanner', '--to', receiver.url, '--event', 'version.published', '--plugin')
    await publish('left', '1.0.0')
    await publish('left', '1.1.0')
    // A delivery ends after its verdict has been applied and audited.
    await until(async () => {
      const all: { state: string }[] = await json('webhook', 'deliveries', 'scanner')
      return all.filter(({ state }) => state === 'delivered').length === 2
    })
    for (const url of [fleet.primaryUrl, ...fleet.nodeUrls])
      await untilDespiteErrors(async () => String(await versions(url, 'left')) === '1.0.0')
    const explained = await json('explain', 'npm-local', 'left@1.1.0')
    assert.deepEqual([explained.allowed, explained.rule], [false, 'blocked'])
    assert.equal(explained.reason, `left@1.1.0 is blocked in npm-local: scanner: ${reason}`)
    assert.equal(explained.settings_changed_by, 'webhook:scanner')
    const visitor = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const why = await visitor.get('/browse/npm-local/why/left?version=1.1.0')
    assert.ok(why.text.includes('scanner: contains &#60;img') && !why.text.includes(EVIL))
    const { items } = (await fleet.api('GET', '/api/v1/admin/audit?action=webhooks.block')) as { items: object[] }
    assert.equal(items.length, 1)

    const deliveries = await json('webhook', 'deliveries', 'scanner')
    receiver.answer = (response) => response.end('{"verdict":"allow"}')
    assert.match(await run('webhook', 'send', 'scanner', deliveries[0].id), /^state +delivered$/m)
    assert.deepEqual(await versions(fleet.primaryUrl, 'left'), ['1.0.0', '1.1.0'])
    receiver.answer = (response) => response.end('{"verdict":"perhaps"}')
    const confused = await program('webhook', 'send', 'scanner', deliveries[0].id)
    assert.match(confused.out, /^error +The reply is no verdict$/m)
    assert.equal(confused.code, 6)
    await run('webhook', 'delete', 'scanner')
  })

  it('a primary that is started again sends what happened in between', async () => {
    await run('webhook', 'create', 'ci', '--to', receiver.url, '--repository', 'npm-*')
    await run('webhook', 'update', 'ci', '--disable')
    await publish('right', '1.0.0')
    await fleet.stopPrimary()
    await fleet.startPrimary()
    assert.deepEqual(receiver.types(), [])
    assert.equal(await run('webhook', 'update', 'ci', '--enable'), 'ci is enabled\n')
    await until(async () => receiver.received.length >= 2)
    assert.equal(receiver.received[0]?.event.subject, 'pkg:npm/right@1.0.0')
    assert.match(receiver.received[0]?.event.source ?? '', /^cairn:/)
    assert.match(await run('webhook', 'list'), /^ci +enabled +all events +npm-\* +http/m)
    await run('webhook', 'delete', 'ci')
  })

  it("the manual's receiver accepts what is signed with its secret, and nothing else", async () => {
    const manual = await readFile(join(packageRoot(), 'admin/manual/operating/webhook-events.md'), 'utf8')
    const script = /```js\n(import \{ createHmac[\s\S]*?)```/.exec(manual)?.[1] ?? assert.fail('The manual shows none')
    const path = join(fleet.dir, 'receiver.mjs')
    await writeFile(path, script)
    const port = await freePort()
    const { secret } = await json('webhook', 'create', 'manual', '--to', `http://127.0.0.1:${port}/`)
    const child = spawn(process.execPath, [path], { env: { SECRET: secret, PORT: String(port) }, stdio: 'pipe' })
    try {
      await untilDespiteErrors(
        async () => (await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body: '{}' })).status === 401,
      )
      const printed = once(child.stdout, 'data')
      assert.equal((await json('webhook', 'test', 'manual')).status, 204)
      assert.match(String(await printed), /type: 'test'/)
    } finally {
      child.kill()
      await once(child, 'exit')
    }
    await run('webhook', 'delete', 'manual')
  })

  it('the console creates a webhook, shows its secret once, tests it, and shows the reply as text', async () => {
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const url = `${receiver.url}/T00/token-of-a-chat`
    const made = await admin.post('/admin/webhooks', { do: 'create', name: 'chat', url, events: ['version.published'] })
    const secret = /whsec_[A-Za-z0-9+/=]+/.exec(made.text)?.[0] ?? assert.fail(made.text)
    receiver.answer = (response) => response.writeHead(500).end(EVIL)
    const tested = await admin.post('/admin/webhooks/chat', { do: 'test' })
    assert.equal(tested.status, 303, tested.text)
    const shown = await admin.get(tested.location)
    assert.match(shown.text, /The receiver answered 500/)
    assert.ok(shown.text.includes('&#60;img src=x') && !shown.text.includes(EVIL))
    for (const page of ['/admin/webhooks', '/admin/webhooks/chat', tested.location])
      assert.ok(!(await admin.get(page)).text.includes(secret), page)

    await publish('chatty', '1.0.0')
    await until(async () =>
      (await admin.get('/')).text.includes('<a href="/admin/webhooks/chat">Webhook chat fails</a>'),
    )

    // The URL of a chat is a credential, which auditors do not need.
    await fleet.api('POST', '/api/v1/users', { username: 'eve', password: ADMIN_PASSWORD })
    await fleet.api('POST', '/api/v1/grants', { user: 'eve', repository: '*', role: 'auditor' })
    const eve = await consoleSession(fleet.primaryUrl, 'eve', ADMIN_PASSWORD)
    const seen = await eve.get('/admin/webhooks/chat')
    assert.equal(seen.status, 200)
    assert.ok(seen.text.includes(`${receiver.url}/…`) && !seen.text.includes('token-of-a-chat'))
    assert.equal((await admin.post('/admin/webhooks/chat', { do: 'remove', sure: 'yes' })).status, 303)
  })

  it('the program says when a test fails, which events there are, and how long an old secret is valid', async () => {
    await run('webhook', 'create', 'ci', '--to', receiver.url)
    receiver.answer = (response) => response.writeHead(500).end('broken')
    const failed = await program('webhook', 'test', 'ci')
    assert.equal(failed.code, 6)
    assert.match(failed.out, /^reply +broken$/m)
    assert.match(failed.err, /The event was not delivered\. The receiver answered 500/)
    const misspelt = await program('webhook', 'create', 'b', '--to', receiver.url, '--event', 'version.publishd')
    assert.match(misspelt.err, /There is no event version\.publishd, the events are version\.published, /)
    assert.match(await run('webhook', 'rotate', 'ci'), /The old secret is valid until 20.*--overlap 0/)
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await admin.get('/admin/webhooks/ci')).text, /The old secret signs, too, until/)
    const leaked = await admin.post('/admin/webhooks/ci', { do: 'rotate', overlap: '0' })
    assert.ok(leaked.text.includes('whsec_') && !leaked.text.includes('old secret'), leaked.text)
    assert.match(await run('webhook', 'rotate', 'ci', '--overlap', '0'), /The old secret is no longer valid/)
    const header = { do: 'edit', url: receiver.url, format: 'github', header: 'Authorization: Bearer ghp_secret' }
    assert.equal((await admin.post('/admin/webhooks/ci', header)).status, 303)
    const shown = await admin.get('/admin/webhooks/ci')
    assert.ok(shown.text.includes('Authorization is sent') && !shown.text.includes('ghp_secret'))
    await run('webhook', 'delete', 'ci')
  })

  it('refuses addresses, names and events that cannot be meant, in words', async () => {
    const url = 'https://hooks.example/'
    const wrong: [object, RegExp][] = [
      [{ name: 'a', url: 'javascript:alert(1)' }, /url must be an http or https address/],
      [{ name: 'a', url: 'https://user:pass@hooks.example/' }, /must not hold a user name or password/],
      [{ name: 'a', url: 'https://[::1/' }, /url must be an http or https address/],
      [{ name: '../a', url }, /name: must be 1 to 63 of a-z/],
      [{ name: 'a', url, events: ['everything'] }, /events/],
      [{ name: 'a', url, secret: 'whsec_own' }, /secret/],
      [{ name: 'a', url, header: 'webhook-id: 1' }, /header: is a header that the registry sets itself/],
      [{ name: 'a', url, header: 'X-Token: a\r\nwebhook-id: 1' }, /header: must be a name and a value/],
    ]
    for (const [draft, words] of wrong) await assert.rejects(fleet.api('POST', '/api/v1/webhooks', draft), words)
    await assert.rejects(fleet.api('GET', '/api/v1/webhooks/a/deliveries'), /There is no webhook a/)
    await fleet.api('POST', '/api/v1/webhooks', { name: 'once', url, is_enabled: false })
    await assert.rejects(
      fleet.api('POST', '/api/v1/webhooks', { name: 'once', url }),
      /There is a webhook once already/,
    )
    await assert.rejects(fleet.api('GET', '/api/v1/webhooks/once/deliveries/x'), /There is no delivery x/)
    await run('webhook', 'delete', 'once')
  })
})
