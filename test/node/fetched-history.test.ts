/** The old part of the log, which a node fetches after it has begun with a baseline, in a real LevelDB. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { Level } from 'level'
import { repairLog } from '../../node/news/log-repair.js'
import { RangeFetch } from '../../node/news/range-fetch.js'
import { Replica } from '../../node/replica/replica.js'
import { leafOf } from '../../protocol/contract/log/entry.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { RangeAnswerer } from '../../protocol/stores/proofs/ranges.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { counted } from '../support/range-sources.js'
import { heldLog, SignedLog } from '../support/signed-log.js'

const LENGTH = 2300

it('fetched history has checkpoints, so that a rescue gets it in pages, and the records can be rebuilt from it', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-history-'))
  const [ledger, record] = [await MemoryLedger.open(), repositoryRecord('own')]
  const log = new SignedLog(ledger)
  const open = () => Replica.open({ dir, fleet: log.fleet, publicKey: log.publicKey, onAlarm: () => undefined })
  let replica = await open()
  t.after(() => replica.close().then(() => rm(dir, { recursive: true })))
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'admin' })
  for (let number = 2; number <= LENGTH; number++)
    await ledger.commit({ scope: record.scope, steps: [publish(`p${number}`, '1', [`${number}`])], by: 'x' })
  const { items, note } = log.batch()
  await replica.receive(items, note)
  await replica.close()
  const db = new Level<string, string>(join(dir, 'records'))
  await db.clear({ gt: 'log\0', lt: 'log\u0001' })
  await db.close()
  replica = await open()

  const answerer = new RangeAnswerer({
    epoch: log.epoch,
    length: () => log.items.length,
    async *items(start, end) {
      for (const item of log.items.slice(start, end)) yield { item }
    },
    tree: heldLog(log.items, '').tree,
    note: async (_, end) => log.sign(log.frontier(end - 10)),
  })
  const primary = counted('primary', async function* (ask) {
    yield await answerer.answer(ask, (item) => item)
  })
  const held = (start: number, end: number) => replica.entries(start, end)
  const ranges = new RangeFetch({ sources: () => [primary], held, blame: assert.fail, log: assert.fail })
  assert.equal(await repairLog({ replica, ranges, bytesPerSecond: 1e12 }, t.signal), LENGTH)

  assert.deepEqual((await replica.tail(0, 500))?.items.map(leafOf), log.items.slice(0, 1014).map(leafOf))
  await replica.reinterpret()
  assert.equal((await replica.state.files(record.scope, { limit: LENGTH })).length, LENGTH - 1)
})
