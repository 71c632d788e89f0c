/** Credentials that were made or used while the primary's clock was wrong. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { PrimaryClock } from '../../primary/database/log/clock.js'
import { doctorShape } from '../../protocol/api/shapes/doctor.js'
import type { PrimarySettings, RunningPart } from '../../protocol/settings.js'
import { primaryAt, signIn, until } from '../support/fleet.js'
import { startPrimary } from '../support/parts.js'

const DAY = 86_400_000
const YEARS = 3650 * DAY

describe("credentials and a leap of the primary's clock", () => {
  let dir: string
  let settings: PrimarySettings
  let primary: RunningPart
  let wrongMs = 0
  const start = async () => {
    const clocks = { wallMs: () => Date.now() + wrongMs, steadyMs: () => performance.now() }
    const logTo = { write: () => undefined }
    primary = await startPrimary(settings, { version: 'test', logTo, root: packageRoot(), passwordCost: 1024, clocks })
  }
  const send = (authorization: string, path: string, body?: object) =>
    fetch(`${primary.url}/api/v1${path}`, {
      headers: { authorization, 'content-type': 'application/json' },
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

  it('a correction ends the sessions from the wrong time, and the doctor names the join tokens', async () => {
    await primary.close()
    wrongMs = YEARS
    await start()
    const early = await signIn(primary.url)
    assert.equal((await send(early, '/edge-nodes', { name: 'lisbon' })).status, 201)
    wrongMs = 0
    const admin = await signIn(primary.url)
    await until(async () => (await send(early, '/edge-nodes')).status === 401)
    const { findings } = doctorShape.parse(await (await send(admin, '/doctor')).json())
    const named = findings.filter(({ text }) => text.includes('while the clock was wrong'))
    assert.match(named.map(({ text }) => text).join(), /^The join token of lisbon [^,]*, and is valid for too long$/)
  })
})
