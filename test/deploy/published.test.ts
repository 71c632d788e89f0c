/** Versions of a lock file count as published only by proofs, not by the word of the registry. */
import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import { judgePublished, type LockProofs } from '../../deploy/lock/published.js'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { LockedVersion } from '../../protocol/format/lock-file.js'
import { Prover } from '../../protocol/stores/proofs/prover.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { heldLog, SignedLog } from '../support/signed-log.js'

const WRONG = `sha256:${'0'.repeat(64)}`
type Said = LockProofs['items'][number]['files'][number]

describe('verifying a version of a lock file', () => {
  const record = repositoryRecord('repo')
  let log: SignedLog
  let whole: LockProofs
  /** Published files by path. */
  const sums: Record<string, string> = {}

  before(async () => {
    const ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    const manifest = publish('left', '1', ['left/linux', 'left/mac'])
    await ledger.commit({ scope: record.scope, steps: [manifest], by: 'ann' })
    const { items, note } = log.batch()
    const keys = new LogKeys(log.fleet, log.publicKey)
    const prover = new Prover({ log: heldLog(items, note), metadata: ledger.state, keys })
    const bundle = await prover.bundle({})
    const files: Said[] = []
    for (const path of ['left/linux', 'left/mac']) {
      sums[path] = `sha256:${(await ledger.state.file(record.scope, path))?.digest}`
      const entries = (await bundle.add(record.scope, path)) ?? assert.fail()
      files.push({ name: path, path, sums: [sums[path] ?? ''], state: 'recorded', entries })
    }
    const item = { package: 'left', version: '1', files }
    whole = { checkpoint: bundle.note, entries: await bundle.entries(), items: [item] }
  })

  const locked = (...hashes: (string | undefined)[]): LockedVersion[] => [
    { package: 'left', version: '1', files: hashes.map((hash) => ({ sums: hash === undefined ? [] : [hash] })) },
  ]
  const judge = async (
    lock: LockedVersion[],
    { change = (said: Said[]) => said, isPartial = false, any = false } = {},
  ) => {
    const items = whole.items.map((item) => ({ ...item, files: change(item.files) }))
    const { exceptions } = await judgePublished(lock, { ...whole, items }, log, { format: 'pypi', any, isPartial })
    return exceptions.map(({ kind }) => kind)
  }
  const both = () => locked(sums['left/linux'], sums['left/mac'])

  it('a version is published if proved files have all of its hashes', async () => {
    assert.deepEqual(await judge(both()), [])
    assert.deepEqual(await judge(locked()), [], 'or when it names none, and something is')
  })

  it('a version differs if a file has none of its hashes, even if one file is enough', async () => {
    assert.deepEqual(await judge(locked(sums['left/linux'], WRONG)), ['differs'])
    const linux = { change: (said: Said[]) => said.slice(0, 1), isPartial: true }
    assert.deepEqual(await judge(both(), linux), [])
    assert.deepEqual(await judge(locked(WRONG, sums['left/mac']), linux), ['differs'])
  })

  it('the registry’s word without a proof does not make a version published', async () => {
    const word = (said: Said[]) => said.map(({ entries: _, ...rest }) => rest)
    assert.deepEqual(await judge(both(), { change: word }), ['unproved', 'unproved'])
    // Leaving out the hashes of a file does not help the registry either.
    const silent = (said: Said[]) => said.map((one) => ({ ...one, sums: [] }))
    assert.deepEqual(await judge(locked(WRONG), { change: silent }), ['missing'])
    assert.deepEqual(await judge(locked(WRONG), { change: silent, isPartial: true }), ['missing'])
  })

  it('one correct file is enough if that was requested, but not together with a wrong one', async () => {
    const gone = (said: Said[]): Said[] => [said[0] ?? assert.fail(), { name: 'left/mac', state: 'missing' }]
    assert.deepEqual(await judge(both(), { change: gone }), ['missing'])
    assert.deepEqual(await judge(both(), { change: gone, any: true }), [])
    assert.deepEqual(await judge(locked(sums['left/linux'], WRONG), { any: true }), ['differs'])
  })
})
