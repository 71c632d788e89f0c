/** Tables that the real LevelDB has written, with and without flipped bits. */
import assert from 'node:assert/strict'
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { LevelDatabase } from '../../node/disk/level-database.js'
import { markDamagedBlocks } from '../../node/disk/level-tables.js'

const KEYS = Array.from({ length: 3000 }, (_, i) => `version/package-${String(i).padStart(5, '0')}`)
const textOf = (key: string) => `{"name":"${key}","about":"${key.repeat(key.charCodeAt(key.length - 1) % 7)}"}`

describe('the tables of LevelDB', () => {
  let dir: string
  let whole: string
  let name: string
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-tables-'))
    whole = join(dir, 'whole')
    const written = await LevelDatabase.open(whole)
    await written.batch(KEYS.map((key) => ({ type: 'put', key, value: textOf(key) })))
    await written.close()
    // Opening turns the log into a table.
    await (await LevelDatabase.open(whole)).close()
    name = (await readdir(whole)).find((one) => one.endsWith('.ldb')) ?? assert.fail()
  })
  after(() => rm(dir, { recursive: true, force: true }))

  it('an intact table stays as it is', async () => {
    const bytes = await readFile(join(whole, name))
    assert.equal(await markDamagedBlocks(whole), 0)
    assert.deepEqual(await readFile(join(whole, name)), bytes)
  })

  it('a flipped bit makes the reads of its block fail, and gives no wrong value', async () => {
    for (let twelfth = 0; twelfth < 10; twelfth++) {
      const copy = join(dir, `copy-${twelfth}`)
      await cp(whole, copy, { recursive: true })
      const bytes = await readFile(join(copy, name))
      const at = 20 + Math.floor((twelfth * bytes.length) / 12)
      bytes.writeUInt8(bytes.readUInt8(at) ^ 4, at)
      await writeFile(join(copy, name), bytes)
      const database = await LevelDatabase.open(copy)
      const failed = KEYS.filter((key) => {
        let value: string | undefined
        try {
          value = database.getSync(key)
        } catch {
          return true
        }
        assert.equal(value, textOf(key))
        return false
      })
      await database.close()
      assert.ok(failed.length > 0 && failed.length < 100, `${failed.length} keys after a flip at ${at}`)
    }
  })
})
