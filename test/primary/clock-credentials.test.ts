/** Credentials that were made or used while the primary's clock was wrong. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, mock } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { PrimaryClock } from '../../primary/database/log/clock.js'
import type { PrimarySettings, RunningPart } from '../../protocol/process/settings.js'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, primaryAt, signIn, until } from '../support/fleet.js'
import { startPrimary } from '../support/parts.js'

const DAY = 86_400_000
const YEARS = 3650 * DAY

describe("credentials and a leap of the primary's clock", () => {
  let dir: string
  let settings: PrimarySettings
  let primary: RunningPart
  const start = async () => {
    const clocks = { wallMs: () => Date.now(), steadyMs: () => performance.now() }
    const logTo = { write: () => undefined }
    primary = await startPrimary(settings, { version: 'test', logTo, root: packageRoot(), passwordCost: 1024, clocks })
  }
  const send = (authorization: string, path: string, body?: object) =>
    fetch(`${primary.url}/api/v1${path}`, {
      headers: { ...(authorization && { authorization }), 'content-type': 'application/json' },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    })

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-clock-'))
    settings = await primaryAt(dir)
    await start()
  })
  after(async () => {
    await primary.close()
    await rm(dir, { recursive: true })
  })

  it('a leap backwards does not revive what has expired, unless it is found at a start and no node contradicts it', async () => {
    const realMs = Date.now()
    let leapMs = 0
    const machine = { wallMs: () => realMs + leapMs, steadyMs: () => 0 }
    const running = new PrimaryClock(machine)
    leapMs = -YEARS
    assert.equal(running.nowMs(), realMs)
    const started = new PrimaryClock(machine)
    const file = join(dir, 'clock.json')
    await started.resume({ file, lastMs: realMs, onLeap: () => undefined, onError: assert.ifError })
    assert.equal(started.nowMs(), realMs - YEARS)
    started.hear('lisbon', realMs)
    assert.equal(started.nowMs(), realMs)
  })

  it('a join token that is made during a leap lasts for a day', async (t) => {
    const admin = await signIn(primary.url)
    const realMs = Date.now()
    t.mock.method(Date, 'now', () => realMs + YEARS)
    const made = (await (await send(admin, '/edge-nodes', { name: 'early' })).json()) as { expires_at: string }
    assert.ok(Date.parse(made.expires_at) < realMs + 2 * DAY, made.expires_at)
  })

  describe('after a time in the future was corrected', () => {
    const made = { access: '', refresh: '', link: '', token: '' }
    let browser: ConsoleSession
    let admin: string
    const json = async <T>(reply: Promise<Response>) => (await (await reply).json()) as T
    const newLink = async (authorization: string) =>
      (await json<{ items: [{ url: string }] }>(send(authorization, '/password-links', { username: 'admin' }))).items[0]
        .url
    const offersForm = async (link: string) => (await (await fetch(link)).text()).includes('Set password')
    const lastUseMs = async (authorization: string) => {
      const { items } = await json<{ items: { name: string; last_used_at?: string }[] }>(
        send(authorization, '/auth/tokens'),
      )
      return Date.parse(items.find(({ name }) => name === 'ci')?.last_used_at ?? '')
    }

    before(async () => {
      await primary.close()
      const realNow = Date.now
      let wrongMs = YEARS
      mock.method(Date, 'now', () => realNow() + wrongMs)
      await start()
      const login = send('', '/auth/login', { username: 'admin', password: ADMIN_PASSWORD })
      const session = await json<{ access_token: string; refresh_token: string }>(login)
      made.access = `Bearer ${session.access_token}`
      made.refresh = session.refresh_token
      browser = await consoleSession(primary.url, 'admin', ADMIN_PASSWORD)
      made.link = await newLink(made.access)
      assert.ok(await offersForm(made.link))
      const token = await json<{ value: string }>(send(made.access, '/auth/tokens', { name: 'ci', scopes: ['*'] }))
      made.token = `Bearer ${token.value}`
      assert.equal((await send(made.token, '/edge-nodes', { name: 'lisbon' })).status, 201)
      await until(async () => (await lastUseMs(made.access)) > realNow() + YEARS - DAY)
      wrongMs = 0
      admin = await signIn(primary.url)
      await primary.idle?.()
    })
    after(() => mock.restoreAll())

    it('a session from a clock that was ahead ends, and cannot be refreshed', async () => {
      await until(async () => (await send(made.access, '/edge-nodes')).status === 401)
      assert.equal((await send('', '/auth/refresh', { refresh_token: made.refresh })).status, 401)
    })

    it('a console session from a clock that was ahead ends', async () => {
      await until(async () => (await browser.get('/admin/account')).location.startsWith('/admin/login'))
    })

    it('a password link from a clock that was ahead is refused, and a new one works', async () => {
      assert.deepEqual([await offersForm(made.link), await offersForm(await newLink(admin))], [false, true])
    })

    it("a token's last use in the future gives way to its next use", async () => {
      assert.equal((await send(made.token, '/edge-nodes')).status, 200)
      await until(async () => (await lastUseMs(admin)) <= Date.now())
    })

    it('the doctor names the API tokens and join tokens from a clock that was ahead', async () => {
      const { findings } = doctorShape.parse(await json(send(admin, '/doctor')))
      const named = findings.filter(({ text }) => / token .* was made /.test(text))
      assert.deepEqual(
        named.map(({ text }) => text.split(' was made')[0]),
        ['The token ci of admin', 'The join token of lisbon'],
      )
    })
  })
})
