import assert from 'node:assert/strict'
import { appendFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { LogTail } from '../../primary/database/log/tail.js'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import { leafOf } from '../../protocol/contract/log/entry.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

describe('the tail of the log on the primary’s disk', () => {
  let dir: string
  let ledger: MemoryLedger
  let log: SignedLog

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-log-tail-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
  })
  afterEach(() => rm(dir, { recursive: true }))

  const add = async (tail: LogTail, key: string) => {
    const steps = [{ kind: 'repository' as const, key, record: repositoryRecord(key) }]
    await ledger.commit({ scope: FLEET, steps, by: 'admin' })
    const { items, note } = log.batch()
    await tail.add(
      { checkpoint: parseNote(note) ?? assert.fail(), note, frontier: log.frontier() },
      { items, beginnings: [] },
    )
  }
  const numbersAfter = async (tail: LogTail, number: number) => {
    const numbers: number[] = []
    for await (const { items } of tail.after(number)) numbers.push(...items.map((item) => item.number))
    return numbers
  }

  it('survives a restart, without a truncated last line', async () => {
    const first = await LogTail.open(dir, log.fleet)
    for (const key of ['a', 'b']) await add(first, key)
    await appendFile(join(dir, 'tail.jsonl'), '{"note":"cairn/')
    const second = await LogTail.open(dir, log.fleet)
    assert.equal(second.end?.checkpoint.number, 2)
    assert.deepEqual(second.end?.frontier.root(), log.frontier().root())
    await add(second, 'c')
    const leaves: string[] = []
    for await (const { items } of (await LogTail.open(dir, log.fleet)).after(0))
      leaves.push(...items.map((item) => Buffer.from(leafOf(item)).toString('hex')))
    assert.deepEqual(
      leaves,
      log.items.map((item) => Buffer.from(leafOf(item)).toString('hex')),
    )
    assert.deepEqual(await numbersAfter(second, 1), [2, 3])
  })

  it('gives back entries of megabytes and hidden entries byte for byte', async () => {
    const tail = await LogTail.open(dir, log.fleet)
    await add(tail, 'a')
    const salt = Buffer.alloc(16, 7)
    const items = [
      { number: 2, salt, body: Buffer.alloc(2_000_002, 'seven b').subarray(1) },
      { number: 3, leaf: Buffer.alloc(32, 9) },
      { number: 4, salt, body: Buffer.alloc(3 * 1024 * 1024, 'five.') },
    ]
    await tail.add(tail.end ?? assert.fail(), { items, beginnings: ['a "note"\n'] })
    const parts = []
    for await (const part of (await LogTail.open(dir, log.fleet)).after(0)) parts.push(part)
    assert.deepEqual(parts[1], { note: tail.end?.note, beginnings: ['a "note"\n'], items })
  })

  it('keeps the newest entries when it is full', async () => {
    const tail = await LogTail.open(dir, log.fleet, 1)
    for (const key of ['a', 'b', 'c']) await add(tail, key)
    assert.deepEqual(await numbersAfter(tail, 0), [2, 3])
  })

  it('ignores entries of another fleet', async () => {
    await add(await LogTail.open(dir, log.fleet), 'a')
    assert.equal((await LogTail.open(dir, 'other')).end, undefined)
  })
})
