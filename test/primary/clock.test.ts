import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { newestFirst } from '../../primary/backups/vault.js'
import { PrimaryClock } from '../../primary/database/log/clock.js'
import { checkLeaps } from '../../primary/database/log/clock-checks.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { PrimarySettings, RunningPart } from '../../protocol/process/settings.js'
import { OriginChecks } from '../../protocol/registry/kinds/checks.js'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { nodeAt, primaryAt, signIn, until } from '../support/fleet.js'
import { startNode, startPrimary } from '../support/parts.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const YEARS = 3650 * DAY

describe('the clock of the primary', () => {
  let dir: string
  let clock: PrimaryClock
  let realMs: number
  let wrongMs: number
  let alarms: number[]
  const start = async (lastMs?: number) => {
    clock = new PrimaryClock({ wallMs: () => realMs + wrongMs, steadyMs: () => realMs })
    const onLeap = (leapMs: number) => alarms.push(leapMs)
    await clock.resume({ file: join(dir, 'clock.json'), lastMs, onLeap, onError: assert.ifError })
  }
  const restart = async (offMs: number, thenWrongMs: number) => {
    const lastMs = clock.dateMs()
    await clock.close()
    realMs += offMs
    wrongMs = thenWrongMs
    await start(lastMs)
  }
  const state = () => ({ errorMs: clock.dateMs() - realMs, mayDelete: clock.mayDelete })

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-clock-'))
    realMs = Date.parse('2026-03-01T12:00:00Z')
    wrongMs = 0
    alarms = []
    await start()
  })
  afterEach(async () => {
    await clock.close()
    await rm(dir, { recursive: true })
  })

  for (const leapMs of [3 * HOUR, YEARS, -3 * HOUR, -YEARS])
    it(`a leap of ${leapMs / HOUR} hours raises an alarm, is not followed, and leaves no trace`, () => {
      wrongMs = leapMs
      assert.deepEqual(state(), { errorMs: 0, mayDelete: false })
      assert.ok(clock.nowMs() <= realMs)
      // The nodes keep the leap from being accepted with time.
      realMs += 2 * DAY
      clock.hear('lisbon', realMs)
      assert.deepEqual(state(), { errorMs: 0, mayDelete: false })
      wrongMs = 0
      assert.deepEqual(state(), { errorMs: 0, mayDelete: true })
      assert.deepEqual(alarms, [leapMs])
    })

  it('a leap is accepted when most nodes have the new time, and deletions wait for a day', () => {
    clock.hear('lisbon', realMs)
    wrongMs = 30 * DAY
    assert.equal(clock.leapMs, wrongMs)
    clock.hear('hamburg', realMs + wrongMs)
    assert.equal(clock.leapMs, wrongMs)
    clock.hear('lisbon', realMs + wrongMs)
    assert.deepEqual(state(), { errorMs: wrongMs, mayDelete: false })
    realMs += DAY
    assert.equal(clock.mayDelete, true)
  })

  it('accepts a leap forwards after an hour if there are no nodes, and a long leap backwards only from an administrator', () => {
    wrongMs = -YEARS
    assert.equal(clock.leapMs, -YEARS)
    realMs += 2 * DAY
    assert.equal(clock.leapMs, -YEARS)
    clock.confirm()
    assert.deepEqual(state(), { errorMs: -YEARS, mayDelete: true })
    wrongMs = 0
    assert.equal(clock.leapMs, YEARS)
    realMs += HOUR
    assert.equal(state().errorMs, 0)
  })

  it('a primary that was off for months has the time at once, and deletes after a day, however often it restarts', async () => {
    await restart(200 * DAY, 0)
    await restart(HOUR, 0)
    assert.deepEqual(state(), { errorMs: 0, mayDelete: false })
    realMs += DAY
    assert.deepEqual([clock.mayDelete, alarms], [true, []])
  })

  for (const leapMs of [3 * HOUR, YEARS])
    it(`a start with the clock ${leapMs / HOUR} hours ahead is taken back by the start with the right time`, async () => {
      await restart(0, leapMs)
      await restart(HOUR / 2, leapMs)
      await restart(0, 0)
      assert.deepEqual([state(), alarms], [{ errorMs: 0, mayDelete: true }, []])
    })

  it('nothing is deleted while the nodes dispute the time with which the primary started', async () => {
    await restart(0, YEARS)
    realMs += 2 * DAY
    clock.hear('lisbon', realMs)
    assert.deepEqual([clock.disputedMs, clock.mayDelete], [YEARS, false])
    clock.confirm()
    assert.equal(clock.mayDelete, true)
  })

  it('a start with the clock far behind goes on from the last signed time', async () => {
    await restart(0, -YEARS)
    assert.deepEqual([state(), alarms], [{ errorMs: 0, mayDelete: false }, [-YEARS]])
  })
})

describe('dates from a clock that was ahead', () => {
  it('a backup with such a date is not taken for the newest', () => {
    const [old, ahead, fresh] = ['20260301T020000Z-10', '20360301T020000Z-20', '20260303T020000Z-30']
    const nowMs = Date.parse('2026-03-04T00:00:00Z')
    assert.deepEqual(newestFirst([old, ahead, fresh], nowMs), [fresh, ahead, old])
    assert.deepEqual(newestFirst([old, ahead], nowMs), [ahead, old])
    // A clock that is behind must not change the order.
    assert.deepEqual(newestFirst([old, fresh], 0), [fresh, old])
  })

  it('the doctor names a lease that was closed at such a date, until it is replaced or would have ended', () => {
    const clock = new PrimaryClock({ wallMs: () => 0, steadyMs: () => 0 })
    const at = (ms: number) => new Date(ms).toISOString()
    const [createdAt, until] = [at(-DAY), at(7 * DAY)]
    const open: LeaseRecord = { id: 'a', node: 'n', scope: 's', prefixes: ['ship'], createdAt, until, promised: until }
    const closed = { ...open, closed: { at: at(YEARS), by: 'node:n' } }
    const found = (...leases: LeaseRecord[]) =>
      checkLeaps(clock, { accessAll: (subject: string) => (subject === 'lease' ? leases : []) as never })
    assert.match(JSON.stringify(found(closed, { ...open, prefixes: ['other'] })), /lease a was closed.*lease create/)
    assert.deepEqual(found(closed, open), [])
    assert.deepEqual(found({ ...closed, until: at(-HOUR) }), [])
    assert.deepEqual(found({ ...open, closed: { at: at(0), by: 'ann' } }), [])
  })

  it('an answer of an upstream with such a date is not fresh', async () => {
    let [nowMs, asked] = [YEARS, 0]
    const checks = new OriginChecks({ nowMs: () => nowMs, ttlMs: HOUR, absentMs: HOUR, remembered: 10 })
    checks.heard('name', { known: false, stale: false })
    const ask = async () => ({ known: ++asked > 0, stale: false })
    const look = () => checks.known('name', () => ({ ask, kept: async () => 'nothing' }))
    await look()
    assert.equal(asked, 0)
    nowMs = DAY
    await look()
    assert.equal(asked, 1)
  })
})

describe('a fleet whose primary had a wrong clock', () => {
  let dir: string
  let settings: PrimarySettings
  let primary: RunningPart
  let node: RunningPart
  let admin: string
  let wrongMs = 0
  const program = { version: 'test', logTo: { write: () => undefined } }
  const start = async () => {
    const clocks = { wallMs: () => Date.now() + wrongMs, steadyMs: () => performance.now() }
    primary = await startPrimary(settings, { ...program, root: packageRoot(), passwordCost: 1024, clocks })
    admin = await signIn(primary.url)
  }
  const api = async (method: string, path: string, body?: object) => {
    const headers = { authorization: admin, 'content-type': 'application/json' }
    const reply = await fetch(`${primary.url}/api/v1${path}`, {
      method,
      headers,
      body: body ? JSON.stringify(body) : null,
    })
    assert.ok(reply.ok, `${path}: ${reply.status}`)
    return (await reply.json()) as Record<string, string>
  }
  const newToken = async () => (await api('POST', '/auth/tokens', { name: 'new' })).value
  const statusAtNode = async (token: string | undefined) =>
    (await fetch(`${node.url}/repository/files/absent`, { headers: { authorization: `Bearer ${token}` } })).status
  const health = async () => (await (await fetch(`${node.url}/health`)).json()) as { log_time: string; alarm: unknown }
  const findings = async () =>
    doctorShape.parse(await api('GET', '/doctor')).findings.filter(({ check }) => check === 'time')

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-clock-'))
    settings = await primaryAt(dir, { upstreamAllow: ['127.0.0.1'] })
    await start()
    await api('POST', '/repositories', { key: 'files', format: 'generic' })
    const { join_token = '' } = await api('POST', '/edge-nodes', { name: 'lisbon' })
    node = await startNode(await nodeAt(dir, 0, join_token), program)
  })
  after(async () => {
    await node.close()
    await primary.close()
    await rm(dir, { recursive: true })
  })

  it('a leap while the primary runs reaches neither tokens nor nodes, and the doctor names the command', async () => {
    const earlier = await newToken()
    wrongMs = YEARS
    const token = await newToken()
    await until(async () => (await statusAtNode(token)) === 404)
    assert.equal(await statusAtNode(earlier), 404)
    const [{ state, remedy } = {}] = await findings()
    assert.equal(state, 'failure')
    assert.match(remedy ?? '', /cairn log confirm-clock/)
    wrongMs = 0
    assert.deepEqual(await findings(), [])
  })

  it('nodes return from a signed time in the future without accusing the primary, also if an older release signed it', async () => {
    const token = await newToken()
    await until(async () => (await statusAtNode(token)) === 404)
    await primary.close()
    wrongMs = YEARS
    await start()
    await until(async () => (await statusAtNode(token)) === 401)
    await primary.close()
    await rm(join(settings.data, 'log', 'clock.json'))
    wrongMs = 0
    await start()
    await until(async () => (await statusAtNode(token)) === 404)
    const { alarm, log_time } = await health()
    assert.equal(alarm, null)
    assert.ok(Math.abs(Date.parse(log_time) - Date.now()) < HOUR)
  })

  it('undated versions that were first seen at a wrong time in the future count their minimum age from the correction', async (t) => {
    const upstream = await scriptedUpstream()
    t.after(() => upstream.close())
    const tarball = 'fern/-/fern-1.0.0.tgz'
    const versions = { '1.0.0': { name: 'fern', version: '1.0.0', dist: { tarball: upstream.url + tarball } } }
    upstream.answer('/fern', bytes(Buffer.from(JSON.stringify({ name: 'fern', versions, 'dist-tags': {} }))))
    for (const path of [tarball, 'plain']) upstream.answer(`/${path}`, bytes(Buffer.from(path)))
    const mirror = { repo_type: 'remote', upstream_url: upstream.url, is_public: true, minimum_age_days: 7 }
    for (const format of ['npm', 'generic'])
      await api('POST', '/repositories', { key: `far-${format}`, format, ...mirror })
    const areSeenAfter = async (timeMs: number) => {
      const answers = []
      for (const path of [`far-npm/${tarball}`, 'far-generic/plain']) {
        const text = await (await fetch(`${primary.url}/repository/${path}`)).text()
        answers.push(Date.parse(/first seen here at (\S+Z)/.exec(text)?.[1] ?? assert.fail(text)) > timeMs)
      }
      return answers
    }
    await primary.close()
    wrongMs = YEARS
    await start()
    assert.deepEqual(await areSeenAfter(Date.now() + DAY), [true, true])
    await primary.close()
    wrongMs = 0
    await start()
    await until(async () => !(await areSeenAfter(Date.now() + DAY)).includes(true))
    assert.deepEqual(await areSeenAfter(Date.now() - HOUR), [true, true])
  })

  it('an administrator confirms a leap that the node contradicts', async () => {
    wrongMs = 10 * 60_000
    assert.equal((await findings()).length, 1)
    const { time = '' } = await api('POST', '/log/confirm-clock')
    assert.ok(Date.parse(time) > Date.now() + wrongMs / 2)
    assert.deepEqual(await findings(), [])
  })
})
