/** A right that is revoked while a node is cut off: the node cannot know, so only the staleness bound of the repository ends it there. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { Replica } from '../../node/replica/replica.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { newToken } from '../../protocol/registry/access/token.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { access, grant, user } from '../support/memory-fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

const BOUND_SECONDS = 60

it('a node serves nothing private to someone whose right was revoked longer ago than the staleness bound', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-revoked-'))
  let nowMs = Date.parse('2026-01-01T00:00:00Z')
  const ledger = await MemoryLedger.open()
  const log = new SignedLog(ledger)
  const { fleet, publicKey } = log
  const clock = { wallMs: () => nowMs, steadyMs: () => nowMs }
  const replica = await Replica.open({ dir, fleet, publicKey, clock, onAlarm: assert.fail })
  t.after(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })
  const passwords = { verify: async () => false }
  const gate = new Gate(replica.state, passwords, { stale: (repository) => replica.stale(repository) })
  const commit = (...steps: Step[]) => ledger.commit({ scope: FLEET, steps, by: 'admin' })
  const hear = async () => {
    const { items, note } = log.batch(new Date(nowMs).toISOString())
    assert.equal(await replica.receive(items, note, true), 'applied')
  }
  const record = repositoryRecord('inner', { public: false, maxStalenessSeconds: BOUND_SECONDS })
  const bob = { name: 'bob', user: user('bob'), token: undefined }
  const decide = () => gate.decide(bob, 'read', record, 'file')

  const right = grant('bob', 'inner', { actions: ['read'] })
  assert.ok(right.kind === 'access')
  await commit({ kind: 'repository', key: 'inner', record }, access(bob.user), right)
  await hear()
  await commit({ ...right, record: null })
  nowMs += BOUND_SECONDS * 1000
  assert.equal(decide().allowed, true)
  nowMs += 1
  assert.deepEqual([decide().allowed, decide().stale], [false, true])

  await hear()
  assert.deepEqual([decide().allowed, decide().stale], [false, undefined])
})

it('after a restart with the clock set back, valid tokens are accepted and the staleness bound applies', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-set-back-'))
  const startMs = Date.parse('2026-01-01T00:00:00Z')
  let nowMs = startMs
  const ledger = await MemoryLedger.open()
  const log = new SignedLog(ledger)
  const { fleet, publicKey } = log
  const open = () =>
    Replica.open({ dir, fleet, publicKey, clock: { wallMs: () => nowMs, steadyMs: () => nowMs }, onAlarm: assert.fail })
  const record = repositoryRecord('inner', { public: false, maxStalenessSeconds: BOUND_SECONDS })
  const { value, id, hash } = newToken()
  const token = { id, hash, name: 'ci', user: 'bob', scopes: ['*'], createdAt: '', use: 'api' as const }
  const steps: Step[] = [
    { kind: 'repository', key: 'inner', record },
    access(user('bob')),
    grant('bob', 'inner', { actions: ['read'] }),
    {
      kind: 'access',
      subject: 'token',
      id,
      record: { ...token, expiresAt: new Date(startMs + 3_600_000).toISOString() },
    },
  ]
  await ledger.commit({ scope: FLEET, steps, by: 'admin' })
  const first = await open()
  const { items, note } = log.batch(new Date(startMs).toISOString())
  await first.receive(items, note, true)
  await first.close()

  nowMs -= 120_000
  const replica = await open()
  t.after(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })
  const gate = new Gate(
    replica.state,
    { verify: async () => false },
    {
      nowMs: () => replica.nowMs,
      isTimeKnown: () => replica.isTimeKnown,
      stale: (repository) => replica.stale(repository),
    },
  )
  const bob = await gate.authenticate(`Bearer ${value}`)
  assert.equal(bob.name, 'bob')
  assert.deepEqual([gate.decide(bob, 'read', record).allowed, gate.decide(bob, 'read', record).stale], [false, true])
  assert.equal(gate.decide(bob, 'read', repositoryRecord('inner', { public: false })).allowed, true)
  nowMs = startMs + 3_600_000
  assert.throws(() => gate.authenticate(`Bearer ${value}`), { kind: 'unavailable' })
  await replica.receive([], log.batch(new Date(startMs + 1000).toISOString()).note, true)
  assert.equal((await gate.authenticate(`Bearer ${value}`)).name, 'bob')
})
