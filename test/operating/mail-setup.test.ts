/** A mail server that an administrator sets up while the primary runs. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { SMTPServerOptions } from 'smtp-server'
import { selfSigned } from '../support/certificate.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, primaryAt, type TestFleet, testFleet } from '../support/fleet.js'
import { openMailServer, type TestMailServer } from '../support/mail-server.js'

const API = '/api/v1/mail-server'
const PAGE = '/admin/mail-server'
const PASSWORD = 'planted p@ss/wörd%'

describe('a mail server that is set up while the primary runs', () => {
  let dir: string
  let fleet: TestFleet
  let servers: Record<'starttls' | 'tls' | 'none', TestMailServer>
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-mail-'))
    const [key, ca] = [join(dir, 'key'), join(dir, 'ca')]
    await selfSigned(key, ca, 'mail', { host: 'localhost' })
    const options: SMTPServerOptions = {
      key: await readFile(key),
      cert: await readFile(ca),
      onAuth: ({ username, password }, _, done) =>
        password === PASSWORD ? done(null, { user: username }) : done(new Error('Wrong')),
    }
    servers = {
      starttls: await openMailServer(options),
      tls: await openMailServer({ ...options, secure: true }),
      none: await openMailServer(),
    }
    const { upstreams } = await primaryAt(dir, { databaseUrl: undefined })
    fleet = await testFleet({ primary: { upstreamAllow: ['localhost'], upstreams: { ...upstreams, ca } } })
  })
  after(async () => {
    await fleet.close()
    for (const server of Object.values(servers)) await server.close()
    await rm(dir, { recursive: true })
  })

  const save = (changes: object) =>
    fleet.api('PUT', API, { host: 'localhost', port: servers.starttls.port, username: 'ann', ...changes })
  const sendTest = () => fleet.api('POST', `${API}/test`, { to: 'bob@corp.example' })

  it('saves no server that refuses the log-in, lacks STARTTLS or is not allowed', async () => {
    await assert.rejects(save({ password: 'planted, but wrong' }), /refuses the user name or the password/)
    await assert.rejects(save({ password: PASSWORD, port: servers.none.port }), /offers no STARTTLS/)
    await assert.rejects(save({ password: PASSWORD, host: '127.0.0.1' }), /CAIRN_UPSTREAM_ALLOW/)
    await assert.rejects(sendTest(), /No mail server is set/)
  })

  it('sends notifications through the new server at once', async () => {
    await fleet.api('PATCH', '/api/v1/users/admin', { email: 'admin@corp.example' })
    const notify = () => fleet.api('POST', '/api/v1/test-messages', {})
    await assert.rejects(notify(), /No mail server is set/)
    await save({ port: servers.none.port, security: 'none', username: null })
    await notify()
    assert.equal(servers.none.mailsTo('admin@corp.example').length, 1)
  })

  for (const security of ['tls', 'starttls'] as const)
    it(`sends a test mail from the console with ${security}, and never shows the password`, async () => {
      const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
      const { port, received } = servers[security]
      const fields = { host: 'localhost', port: String(port), security, username: 'ann', from: 'own@corp.example' }
      assert.equal((await session.post(PAGE, { do: 'save', ...fields, password: PASSWORD })).status, 303)
      assert.equal((await session.post(PAGE, { do: 'test', to: 'bob@corp.example' })).status, 303)
      assert.deepEqual(
        received.map(({ isSecure, user, headers }) => [isSecure, user, headers.from]),
        [[true, 'ann', 'Cairn <own@corp.example>']],
      )
      const visible = [
        await session.get(PAGE),
        await fleet.api('GET', API),
        await fleet.api('GET', '/api/v1/admin/audit'),
      ]
      assert.doesNotMatch(JSON.stringify(visible), /planted/)
    })

  it('keeps the password across a restart, but only for the same server, port, encryption and user', async () => {
    await fleet.stopPrimary()
    await fleet.startPrimary()
    await save({ from: 'other@corp.example' })
    for (const change of [
      { host: '127.0.0.1' },
      { port: servers.none.port },
      { security: 'none' },
      { username: 'eve' },
    ])
      await assert.rejects(save(change), /Enter the password/)
  })

  it('checks the address of the server for each mail', async () => {
    await fleet.stopPrimary()
    await fleet.startPrimary({ upstreamAllow: [] })
    await assert.rejects(sendTest(), /CAIRN_UPSTREAM_ALLOW/)
  })

  it('gives precedence to CAIRN_SMTP_URL', async () => {
    await fleet.stopPrimary()
    await fleet.startPrimary({ smtpUrl: `smtp://127.0.0.1:${servers.none.port}` })
    await sendTest()
    assert.equal(servers.none.mailsTo('bob@corp.example').length, 1)
    await assert.rejects(fleet.api('DELETE', API), /409.*CAIRN_SMTP_URL/)
  })
})
