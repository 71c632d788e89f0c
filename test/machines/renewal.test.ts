/** The lifetimes of a machine's tokens, and of the log-ins that wait for a browser, on a clock that the tests move. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { pollPauseMs } from '../../deploy/login/by-browser.js'
import { Directory, putToken } from '../../primary/people/accounts/directory.js'
import { Tokens } from '../../primary/people/accounts/tokens.js'
import { Machines } from '../../primary/people/machines/machines.js'
import { PublishRights } from '../../primary/people/machines/publishing.js'
import { type LoginRequest, WaitingLogins } from '../../primary/people/machines/waiting-logins.js'
import type { TokenRecord, UserRecord } from '../../protocol/contract/records/people.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { MemoryLedger } from '../support/memory-ledger.js'

const DAY_MS = 86_400_000
const START_MS = Date.parse('2030-01-01T00:00:00Z')
const LAPTOP = { name: 'laptop', system: 'Linux' }

async function registry() {
  const clock = { day: 0 }
  const nowMs = () => START_MS + clock.day * DAY_MS
  const ledger = await MemoryLedger.open()
  const directory = new Directory(ledger.state, ledger)
  const createdAt = new Date(START_MS).toISOString()
  const user: UserRecord = { id: 'ann', name: 'ann', email: '', admin: false, disabled: false, groups: [], createdAt }
  await directory.touch(user)
  const lifetime = { days: 90, mostDays: 365 }
  const apiTokens = new Tokens(directory, lifetime, nowMs)
  const publishing = new PublishRights(ledger.state, new Gate(ledger.state, { verify: async () => false }, { nowMs }))
  const machines = new Machines({ accounts: { directory, apiTokens, loginDays: 90 }, publishing, lifetime, nowMs })
  const holding = (token?: TokenRecord) => ({ name: 'ann', user, token })
  const logIn = async (days?: number) =>
    (await machines.logIn(holding(), { ...LAPTOP, days }, { scopes: ['*'], role: 'login' })).token
  /** Renews on each of the days, and returns the days on which the login and its client's token then end. */
  const endsAfter = async (login: TokenRecord, days: number[]) => {
    const [client] = await machines.setTokens(holding(login), [{ publishes: [] }])
    for (clock.day of days) await machines.renew(holding(login))
    return [login.id, client?.token.id ?? ''].map(
      (id) => (Date.parse(directory.token(id)?.expiresAt ?? '') - START_MS) / DAY_MS,
    )
  }
  return { clock, directory, apiTokens, machines, holding, logIn, endsAfter }
}

describe("the lifetimes of a machine's tokens", () => {
  it('a login that is in use extends itself and its clients, up to the longest lifetime of the registry', async () => {
    const [early, late] = [await registry(), await registry()]
    assert.deepEqual(await early.endsAfter(await early.logIn(), [80]), [170, 170])
    assert.deepEqual(await late.endsAfter(await late.logIn(), [80, 160, 240, 320, 360]), [365, 365])
  })

  it('a login with a chosen lifetime, or one that was an ordinary token, never gets a longer one', async () => {
    const [chosen, older] = [await registry(), await registry()]
    assert.deepEqual(await chosen.endsAfter(await chosen.logIn(30), [20]), [30, 30])
    const { token } = await older.apiTokens.create(older.holding(), { name: 'old', scopes: ['*'], expiresInDays: 40 })
    assert.deepEqual(await older.endsAfter(await older.machines.adopt(older.holding(token), LAPTOP), [20]), [40, 40])
  })

  it('the clients of a login that never ends get the usual lifetime', async () => {
    const { directory, holding, machines, logIn, endsAfter } = await registry()
    const { expiresAt: _, machine: __, ...endless } = await logIn()
    await directory.commit([putToken(endless)], 'ann')
    assert.deepEqual(await endsAfter(await machines.adopt(holding(endless), LAPTOP), [50]), [Number.NaN, 140])
  })

  it('a request that is under way when its machine is revoked leaves no token behind', async () => {
    const { apiTokens, holding, machines, logIn } = await registry()
    const login = await logIn()
    await Promise.allSettled([
      machines.revoke(login.machine?.id ?? '', 'ann', 'ann'),
      apiTokens.create(holding(login), { name: 'late', scopes: ['*'] }),
      machines.setTokens(holding(login), [{ publishes: [] }]),
      machines.renew(holding(login)),
    ])
    assert.deepEqual(apiTokens.list('ann'), [])
  })

  it('a login that was rotated cannot renew itself, and its successor stays with the machine', async () => {
    const { apiTokens, holding, machines, logIn } = await registry()
    const login = await logIn()
    await apiTokens.rotate(holding(login), login.id, { overlapMinutes: 60 })
    await assert.rejects(machines.renew(holding(login)), /Only the log-in/)
    assert.equal((await machines.revoke(login.machine?.id ?? '', 'ann', 'ann')).length, 2)
  })

  it('logging out with a login that was rotated still ends the tokens of the clients', async () => {
    const { apiTokens, holding, machines, logIn } = await registry()
    const login = await logIn()
    await machines.setTokens(holding(login), [{ publishes: [] }])
    const { token: successor } = await apiTokens.rotate(holding(login), login.id, { overlapMinutes: 60 })
    await apiTokens.revoke(holding(login), login.id, false)
    assert.deepEqual(apiTokens.list('ann'), [successor])
  })

  it('former logins count towards the most tokens of a user, until they have ended', async () => {
    const { clock, directory, holding, machines, logIn } = await registry()
    const login = await logIn()
    const former = { ...login, replacedBy: login.id, expiresAt: new Date(START_MS + DAY_MS).toISOString() }
    const many = Array.from({ length: 999 }, (_, i) => putToken({ ...former, id: String(i).padStart(32, '0') }))
    await directory.commit(many, 'ann')
    const again = () =>
      machines.logIn(holding(), { ...LAPTOP, id: login.machine?.id }, { scopes: ['*'], role: 'login', overlaps: true })
    await assert.rejects(again(), /1000 tokens already/)
    clock.day = 2
    await again()
  })
})

describe('log-ins that wait for a browser', () => {
  const from = (remote: string): LoginRequest => ({
    machine: LAPTOP,
    role: 'login',
    remote,
    asksEverything: false,
    publishes: [],
  })

  it('a code ends after a quarter of an hour, and a package client cannot collect the login of a command', () => {
    let nowMs = START_MS
    const waiting = new WaitingLogins(() => nowMs)
    const { code, secret } = waiting.add(from('192.0.2.1'))
    assert.equal(waiting.collect(secret, 'login'), undefined)
    assert.throws(() => waiting.collect(secret, 'client'), /expired/)
    nowMs += 15 * 60_000
    assert.throws(() => waiting.find(code, 'ann'), /No machine waits/)
    assert.throws(() => waiting.collect(secret, 'login'), /expired/)
  })

  it('500 laptops that have waited for a minute stay within half of the default rate limit of their address', () => {
    assert.equal(pollPauseMs(1, 0), 1000)
    assert.ok(500 * (60_000 / pollPauseMs(1, 60_000)) <= 3000)
  })

  it('a flood from one address displaces only its own log-ins', () => {
    const waiting = new WaitingLogins(() => START_MS)
    const [honest, first] = [waiting.add(from('192.0.2.1')), waiting.add(from('192.0.2.66'))]
    for (let i = 0; i < 12_000; i++) waiting.add(from('192.0.2.66'))
    assert.equal(waiting.find(honest.code, 'ann').secret, honest.secret)
    assert.throws(() => waiting.find(first.code, 'ann'), /No machine waits/)
  })
})
