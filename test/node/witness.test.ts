/** What a witness node cosigns, and what it refuses. */
import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Witnessing } from '../../node/heartbeat/witness.js'
import { Replica } from '../../node/replica/replica.js'
import { isWitnessed } from '../../protocol/contract/log/cosignature.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

describe('a witness', () => {
  let dir: string
  let log: SignedLog
  let ledger: MemoryLedger
  let replica: Replica
  let witnessing: Witnessing
  const key = generateKeyPairSync('ed25519').privateKey
  const self = { name: 'w', publicKey: rawPublicKey(createPublicKey(key)) }
  const commit = async (...keys: string[]) => {
    for (const each of keys)
      await ledger.commit({
        scope: FLEET,
        steps: [{ kind: 'repository', key: each, record: repositoryRecord(each) }],
        by: 'admin',
      })
  }
  const cosigns = async (note: string) => {
    await witnessing.consider(note)
    return isWitnessed(note + (witnessing.cosignature ?? ''), self)
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-witness-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    const { fleet, publicKey } = log
    replica = await Replica.open({ dir, fleet, publicKey, onAlarm: () => undefined })
    witnessing = new Witnessing({ replica, self, key, nowMs: Date.now })
    await commit('one', 'two', 'three')
  })
  afterEach(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })

  it('cosigns a checkpoint of the log that it holds, but none that it has not reached', async () => {
    const first = log.batch()
    assert.equal(await cosigns(first.note), false)
    await replica.receive(first.items, first.note)
    assert.equal(await cosigns(first.note), true)
    await commit('four')
    const second = log.batch()
    assert.equal(await cosigns(second.note), false)
    await replica.receive(second.items, second.note)
    assert.equal(await cosigns(second.note), true)
    // A shorter checkpoint is never cosigned after a longer one, even if it is genuine.
    assert.equal(await cosigns(first.note), false)
  })

  it('does not cosign a forked log, keeps it as evidence, and cosigns nothing afterwards', async () => {
    const { items, note } = log.batch()
    await replica.receive(items, note)
    const fork = new SignedLog(ledger)
    fork.batch()
    const forged = log.sign(fork.frontier())
    await assert.rejects(cosigns(forged), { code: 'log_contradiction' })
    assert.equal(witnessing.cosignature, undefined)
    assert.deepEqual(replica.contradiction?.notes, [note, forged])
    await assert.rejects(cosigns(note), { code: 'log_contradiction' })
  })

  it('does not cosign an earlier checkpoint that it lacks the hashes to check', async () => {
    const fork = new SignedLog(ledger)
    fork.batch()
    await commit('four')
    await replica.receive([], log.batch().note)
    await replica.adopt({ epoch: 1, frontier: log.frontier() }, [])
    assert.equal(await cosigns(log.sign(fork.frontier(), '2026-01-01T00:00:00.000Z')), false)
    assert.equal(await cosigns(log.sign(log.frontier())), true)
  })

  it('does not cosign a checkpoint that another key signed', async () => {
    const { items, note } = log.batch()
    await replica.receive(items, note)
    const stranger = log.sign(log.frontier(), undefined, generateKeyPairSync('ed25519').privateKey)
    await assert.rejects(cosigns(stranger), /not signed by the primary/)
    assert.equal(witnessing.cosignature, undefined)
  })
})
