/** A node while the log's signing key is replaced: what it trusts before, during and after the change, and what a stolen key is worth. */
import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Replica } from '../../node/replica/replica.js'
import { cosign } from '../../protocol/contract/log/checkpoint.js'
import { LogKeys, signSuccession } from '../../protocol/contract/log/keys.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { issueCertificate, verifyCertificate } from '../../protocol/contract/trust/certificate.js'
import { publicKeyObject, rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

const record = repositoryRecord('repo')
const DAY_MS = 86_400_000

describe('a key of the log that was replaced', () => {
  let dir: string
  let log: SignedLog
  let ledger: MemoryLedger
  let replica: Replica
  let old: KeyObject
  let alarms: string[]
  const newKey = () => generateKeyPairSync('ed25519').privateKey
  const publicOf = (key: KeyObject) => rawPublicKey(createPublicKey(key))
  const publishAll = async (...names: string[]) => {
    for (const each of names)
      await ledger.commit({ scope: record.scope, steps: [publish(each, '1', [each])], by: 'somebody' })
  }
  const reopen = async () => {
    const { fleet } = log
    const onAlarm = (sentence: string) => alarms.push(sentence)
    replica = await Replica.open({ dir, fleet, publicKey: publicOf(old), onAlarm })
  }
  /** The log names a new key, and is signed with it from then on. */
  const replace = async (days = 30) => {
    const [from, to] = [log.key, newKey()]
    const span = { fleet: log.fleet, time: at(0), until: at(days) }
    const note = signSuccession(span, from, to)
    const id = Buffer.from(publicOf(from)).toString('base64url')
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'succession', id, record: { id, note } }],
      by: 'admin',
    })
    Object.assign(log, { key: to, publicKey: publicOf(to) })
    return note
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-log-keys-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    old = log.key
    alarms = []
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    await publishAll('one')
    const { items, note } = log.batch()
    await reopen()
    await replica.receive(items, note)
  })
  afterEach(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })

  it('a node learns the new key from the log alone, while the old one still signs', async () => {
    await replace()
    const { items, note } = log.batch()
    assert.equal(await replica.receive(items, cosign(note, log.fleet, old)), 'applied')
    await publishAll('after')
    const next = log.batch()
    assert.equal(await replica.receive(next.items, next.note), 'applied')
    await replica.close()
    await reopen()
    await publishAll('later')
    const last = log.batch()
    assert.equal(await replica.receive(last.items, last.note), 'applied')
  })

  it('a node that was off during two key replacements still catches up', async () => {
    const successions = [await replace(0), await replace(0)]
    await publishAll('after')
    const { items, note } = log.batch()
    await assert.rejects(replica.receive(items, note, true), /not signed by the primary/)
    assert.equal(await replica.receive(items, note, true, successions.reverse()), 'applied')
    assert.deepEqual(replica.beginnings, successions.reverse())
  })

  it('a replaced key can neither extend the log nor accuse the primary', async () => {
    const succession = await replace(0)
    const { items, note } = log.batch()
    await replica.receive(items, note, true, [succession])
    const { head } = replica
    const knownMs = replica.nowMs
    // A thief of the key has the log as well.
    await publishAll('forged')
    const forged = log.batch(at(1))
    await assert.rejects(replica.receive(forged.items, log.sign(log.frontier(), at(1), old)), {
      code: 'log_key_replaced',
    })
    const shorter = log.sign(log.frontier(2), at(20), old)
    assert.equal(await replica.receive([], shorter), 'known')
    assert.deepEqual([replica.head, replica.contradiction], [head, undefined])
    assert.ok(replica.nowMs - knownMs < DAY_MS, 'nor does it say what time it is')
  })

  it('a replaced key cannot name another successor', async () => {
    const succession = await replace(0)
    const { items, note } = log.batch()
    await replica.receive(items, note, true, [succession])
    const thief = newKey()
    const other = signSuccession({ fleet: log.fleet, time: at(1), until: at(2) }, old, thief)
    const forged = log.sign(log.frontier(), at(1), thief)
    await assert.rejects(replica.receive([], forged, true, [other]), { code: 'log_key_replaced' })
    assert.match(alarms.at(-1) ?? '', /names another successor/)
    await publishAll('after')
    const next = log.batch()
    assert.equal(await replica.receive(next.items, next.note), 'applied')
  })

  it('certificates by a replaced key are valid until its time is over', () => {
    const [first, second, third] = [newKey(), newKey(), newKey()]
    const name = (from: KeyObject, to: KeyObject, until: string) =>
      signSuccession({ fleet: 'f', time: at(0), until }, from, to)
    const keys = new LogKeys('f', publicOf(third), [name(first, second, at(30)), name(second, third, at(10))])
    const good = (time: string) =>
      keys
        .at(new Date(time))
        .map((key) => [third, second, first].findIndex((one) => Buffer.compare(publicOf(one), key) === 0))
    assert.deepEqual([good(at(5)), good(at(11)), good(at(31))], [[0, 1, 2], [0], [0]])
  })

  it("a peer may connect until the time of its certificate's key is over, but not with an expired certificate", async () => {
    const [first, second] = [newKey(), newKey()]
    const span = { fleet: 'f', time: at(0), until: at(30) }
    const keys = new LogKeys('f', publicOf(second), [signSuccession(span, first, second)])
    const seconds = (days: number) => Math.floor(Date.parse(at(days)) / 1000)
    const claims = {
      fleet: 'f',
      sub: 'n',
      name: 'n',
      peer: 'p',
      repositories: ['*'],
      iat: seconds(0),
      exp: seconds(40),
    }
    const judged = async (signer: KeyObject, days: number, exp = claims.exp) => {
      const now = new Date(at(days))
      const keyring = { fleet: 'f', keys: keys.at(now).map(publicKeyObject) }
      return verifyCertificate(await issueCertificate(signer, { ...claims, exp }), keyring, now)
    }
    assert.equal((await judged(first, 29)).sub, 'n')
    await assert.rejects(judged(first, 31), /the primary did not sign it/)
    assert.equal((await judged(second, 31)).sub, 'n')
    await assert.rejects(judged(second, 31, seconds(30)), /it has expired/)
  })
})

function at(days: number): string {
  return new Date(Date.now() + days * DAY_MS).toISOString()
}
