/** Postgres shut down or killed and started again under a load of publishes: acknowledged writes are there, and everything goes on by itself. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type EmbeddedPostgres, openEmbedded } from '../../primary/database/postgres/embedded.js'
import { isAlive } from '../../primary/database/postgres/process.js'
import { BOOK_REPOSITORIES, Book } from '../support/book.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import type { ProcessFleet } from '../support/processes.js'
import { mixedFleet } from './mixed-fleet.js'

const WRITERS = 4
/** A fast shutdown, an immediate one, and none. */
const ENDS = ['SIGINT', 'SIGQUIT', 'SIGKILL'] as const

describe('Postgres ended in every way under load', () => {
  let dir: string
  let database: EmbeddedPostgres
  let fleet: ProcessFleet
  let book: Book
  const ready = async (): Promise<boolean> => (await fetch(`${fleet.primary.url}/ready`)).status === 200

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-killed-pg-'))
    database = await openEmbedded(dir)
    fleet = await mixedFleet({ nodes: 1, primary: { databaseUrl: database.url }, spawned: ['primary'] })
    book = await Book.open(fleet.api, fleet.admin)
  })
  after(async () => {
    await fleet.close()
    await database.stop()
    await rm(dir, { recursive: true, force: true })
  })

  it('loses nothing that was acknowledged, and the pool connects again each time', async () => {
    const stop = new AbortController()
    const writers = Array.from({ length: WRITERS }, (_, writer) => write(`writer-${writer}`, stop.signal))
    for (const signal of ENDS) {
      await acknowledged(book.acknowledged().length + 20)
      // A publish is acknowledged before the node has heard of it.
      await untilDespiteErrors(async () => (await firstPackageAtNode()) === 200)
      process.kill(database.pid, signal)
      await untilDespiteErrors(async () => !(await ready()) && !isAlive(database.pid))
      await awayIsTold()
      database = await openEmbedded(dir)
      await untilDespiteErrors(ready)
      await acknowledged(book.acknowledged().length + 20)
    }
    stop.abort()
    await Promise.all(writers)
    assert.deepEqual(
      book.attempts.filter(({ outcome }) => outcome !== 'acknowledged' && outcome !== 'unknown' && outcome !== 503),
      [],
    )
    await book.check(fleet.primary.url)
  })

  it('the node has everything, too, and the log has no gap', async () => {
    const number = async (url: string | undefined) =>
      ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
    await until(async () => (await number(fleet.nodes[0]?.url)) === (await number(fleet.primary.url)))
    for (const node of fleet.nodes) await book.check(node.url)
  })

  it('the process is the same one all the time', () =>
    assert.equal(fleet.primary.exit, undefined, fleet.primary.output))

  async function write(name: string, signal: AbortSignal): Promise<void> {
    for (let n = 0; !signal.aborted; n++) {
      const { outcome } =
        n % 2 === 0
          ? await book.publish(fleet.primary.url, name, `1.${n}.0`)
          : await book.put(fleet.primary.url, `${name}/${n}`, randomBytes(500))
      if (outcome !== 'acknowledged') await untilDespiteErrors(async () => signal.aborted || (await ready()))
    }
  }

  async function acknowledged(count: number): Promise<void> {
    await until(async () => book.acknowledged().length >= count)
  }

  /** What a client hears meanwhile: a sentence and when to try again at the primary, the usual at a node. */
  async function awayIsTold(): Promise<void> {
    const reply = await fetch(`${fleet.primary.url}/repository/${BOOK_REPOSITORIES.generic}/never`, {
      method: 'PUT',
      body: 'x',
      headers: { authorization: fleet.admin },
    })
    assert.equal(reply.status, 503)
    assert.ok(Number(reply.headers.get('retry-after')) > 0)
    assert.match(((await reply.json()) as { detail: string }).detail, /database/)
    assert.equal(await firstPackageAtNode(), 200)
  }

  async function firstPackageAtNode(): Promise<number> {
    const known = book.acknowledged().find(({ kind }) => kind === 'npm')
    const at = await fetch(`${fleet.nodes[0]?.url}/repository/${BOOK_REPOSITORIES.npm}/${known?.name}`)
    await at.arrayBuffer()
    return at.status
  }
})
