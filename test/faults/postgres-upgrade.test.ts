/** The embedded Postgres in a new major version, on data that an older one wrote. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { binariesOf } from '../../primary/database/postgres/binaries.js'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import { Book } from '../support/book.js'
import { contentsOf } from '../support/database-contents.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { Part, type ProcessFleet } from '../support/processes.js'
import { mixedFleet } from './mixed-fleet.js'

const older = [17, 16, 15, 14].flatMap((major) => {
  const binaries = binariesOf(major)
  return binaries ? [{ major, binaries }] : []
})[0]

describe('data of an older Postgres', { skip: older ? false : 'no older Postgres is installed' }, () => {
  let dir: string
  let home: string
  let fleet: ProcessFleet
  let primary: Part
  let book: Book
  let contents: Map<string, string>
  const majorOf = async (): Promise<number> => Number(await readFile(join(home, 'data', 'PG_VERSION'), 'utf8'))

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-major-'))
    const data = join(dir, 'primary')
    home = join(data, 'postgres')
    const server = await openEmbedded(home, older)
    fleet = await mixedFleet({ primary: { data, databaseUrl: server.url } })
    book = await Book.open(fleet.api, fleet.admin)
    for (const version of ['1.0.0', '1.1.0']) await book.publish(fleet.primary.url, 'old', version)
    await fleet.primary.kill('SIGTERM')
    contents = await contentsOf(server.url)
    await server.stop()
    primary = new Part('primary', { ...fleet.primary.settings, databaseUrl: undefined })
  })
  after(async () => {
    await primary.kill()
    await fleet.close()
    await stopEmbedded(join(home, 'upgrade'), { immediate: true })
    await rm(dir, { recursive: true, force: true })
  })

  it('stays as it is when the copy is interrupted', async () => {
    const start = primary.start().catch((error: Error) => error)
    await untilDespiteErrors(async () => (await readdir(join(home, 'upgrade'))).includes('data')).finally(() =>
      primary.kill(),
    )
    assert.match(String(await start), /ended before it was ready/)
    assert.equal(await majorOf(), older?.major)
    const server = await openEmbedded(home, older)
    assert.deepEqual(await contentsOf(server.url), contents)
    await server.stop()
  })

  it('the first start copies the data of an older Postgres, and the primary has all of it', async () => {
    await primary.start()
    assert.ok((await majorOf()) > (older?.major ?? 0))
    assert.equal(book.acknowledged().length, 2)
    await book.check(primary.url)
    assert.equal((await book.publish(primary.url, 'new', '1.0.0')).outcome, 'acknowledged')
    assert.deepEqual(
      (await readdir(home)).filter((name) => name.startsWith('data') || name === 'upgrade'),
      ['data'],
    )
  })
})
