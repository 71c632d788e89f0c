/** What the signer signs and when it announces it. Its clock stands still unless a test moves it, so commits follow without a pause. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { loadKeys } from '../../primary/database/log/keys.js'
import { provableLog } from '../../primary/database/log/postgres-log.js'
import { Signer } from '../../primary/database/log/signer.js'
import { SigningKeys } from '../../primary/database/log/signing.js'
import { LogTail } from '../../primary/database/log/tail.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('the signer while packages pour in', () => {
  const record = repositoryRecord('busy')
  let dir: string
  let database: TestDatabase
  let ledger: PostgresLedger
  let tail: LogTail
  let signer: Signer
  let newSigner: () => Signer
  let elapsedMs = 0
  let wrongMs = 0
  /** The numbers of the entries in each announcement. */
  let announced: number[][] = []

  const create = (record: RepositoryRecord) =>
    ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'x' })
  const announcement = (number: number) => until(async () => signer.latest.checkpoint.number >= number)
  /** Returns the number of the change, once the primary has it on its own disk. */
  async function published(name: string): Promise<number> {
    const { number } = await ledger.commit({ scope: record.scope, steps: [publish(name, '1', [name])], by: 'x' })
    await until(async () => tail.end?.checkpoint.number === number)
    return number
  }

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-signer-'))
    const { pool } = database
    const metadata = await MetadataState.open(new PostgresRows(pool), { epoch: 1, number: 0 })
    const now = () => new Date(Date.now() + wrongMs).toISOString()
    ledger = new PostgresLedger(pool, metadata, now)
    const { fleet, logPublic } = await loadKeys(join(dir, 'keys'), new Date())
    const keys = SigningKeys.open({ dir: join(dir, 'keys'), fleet, first: logPublic, metadata })
    tail = await LogTail.open(join(dir, 'log'), fleet)
    newSigner = () =>
      new Signer({ pool, keys, tail, metadata, now, elapsedMs: () => elapsedMs, onError: assert.ifError })
    signer = newSigner()
    await signer.start(ledger)
    signer.onBatch(({ items }) => items.length > 0 && announced.push(items.map(({ item }) => item.number)))
    await announcement((await create(record)).number)
  })
  beforeEach(() => {
    announced = []
  })
  after(async () => {
    await signer.close()
    await ledger.close()
    await database.close()
    await rm(dir, { recursive: true })
  })

  it('keeps each publish on its own disk, and announces them together after 200 ms', async () => {
    const numbers = [await published('a'), await published('b'), await published('c')]
    assert.deepEqual(announced, [])
    elapsedMs += 200
    await announcement(Math.max(...numbers))
    assert.deepEqual(announced, [numbers])
  })

  it('does not put off a change of settings', async () => {
    const waiting = await published('d')
    const { number } = await create(repositoryRecord('other'))
    await announcement(number)
    assert.deepEqual(announced.flat(), [waiting, number])
  })

  it('does not put off a change whose proof is requested', async () => {
    const number = await published('e')
    await provableLog(database.pool, signer).newest(number)
    await announcement(number)
    assert.deepEqual(announced, [[number]])
  })

  it('signs each change once if it starts by correcting the time, also on a slow disk', async (t) => {
    await signer.close()
    const { number } = await create(repositoryRecord('unsigned'))
    const add = tail.add.bind(tail)
    const adding = t.mock.method(tail, 'add', async (...batch: Parameters<LogTail['add']>) => {
      await delay(50)
      await add(...batch)
    })
    wrongMs = -3_600_000
    signer = newSigner()
    await signer.start(ledger)
    await signer.close()
    const signed = adding.mock.calls.flatMap(({ arguments: [, { items }] }) => items.map((item) => item.number))
    assert.deepEqual(signed, [number, number + 1])
    assert.equal(tail.end?.checkpoint.number, number + 1)
  })
})
