/** The roots that a node keeps of its log, in a real LevelDB. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { Database } from '../../node/disk/disk.js'
import { machineDisk } from '../../node/disk/machine-disk.js'
import { LogStore } from '../../node/replica/log-store.js'
import { STORED_RUN, storedTree } from '../../node/replica/stored-tree.js'
import { rootOf } from '../../protocol/contract/log/merkle.js'

const LENGTH = 2 * STORED_RUN + 700

describe('the stored tree of a node', () => {
  let dir: string
  let db: Database
  let leaves: Buffer[]
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-tree-'))
    db = await machineDisk.database(dir)
    await writeLog('first')
  })
  afterEach(async () => {
    await db.close()
    await rm(dir, { recursive: true, force: true })
  })

  async function writeLog(name: string): Promise<void> {
    leaves = Array.from({ length: LENGTH }, (_, i) => createHash('sha256').update(`${name} ${i}`).digest())
    const items = leaves.map((leaf, i) => ({ number: i + 1, leaf }))
    await db.batch(new LogStore(db).operations(items, []))
  }
  const started = (epoch = 1) => storedTree(() => ({ db, epoch }))
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
  const rootOfLeaves = (length: number) => hex(rootOf(Buffer.concat(leaves.slice(0, length))))

  it('gives the root of all leaves while the log grows, and after a restart', async () => {
    for (const tree of [started(), started()])
      for (const length of [300, 5000, STORED_RUN, STORED_RUN + 600, LENGTH])
        assert.equal(hex(await tree.root(length)), rootOfLeaves(length), `${length}`)
  })

  it('does not read the entries again whose roots were stored before a restart', async () => {
    await started().prepare(LENGTH)
    await db.clear({ gt: 'log\0', lte: `log\0${(2 * STORED_RUN).toString(16).padStart(16, '0')}` })
    assert.equal(hex(await started().root(LENGTH)), rootOfLeaves(LENGTH))
  })

  it('computes the roots again in a new epoch, whose entries may be others', async () => {
    await started().prepare(LENGTH)
    await writeLog('second')
    assert.equal(hex(await started(2).root(LENGTH)), rootOfLeaves(LENGTH))
  })

  it('computes damaged roots again', async () => {
    await started().prepare(LENGTH)
    const key = 'tiles\u00000'
    const text = (await db.get(key)) ?? assert.fail()
    await db.batch([
      { type: 'put', key, value: `${text.slice(0, 20)}${text[20] === 'A' ? 'B' : 'A'}${text.slice(21)}` },
    ])
    assert.equal(hex(await started().root(LENGTH)), rootOfLeaves(LENGTH))
  })
})
