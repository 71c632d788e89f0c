/**
 * The primary's own Postgres dies under it, by a signal or for want of space: the primary starts it again, and nothing acknowledged is
 * lost.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { readPostmaster } from '../../primary/database/postgres/postmaster.js'
import { BOOK_REPOSITORIES, Book } from '../support/book.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import { type ProcessFleet, processFleet } from '../support/processes.js'
import { mountable, smallDisk } from '../support/small-disk.js'

const WRITERS = 4
const KILLS = 3
const MIB = 1024 * 1024
/** A server that was killed reads its log before it answers. */
const RECOVERY_MS = 120_000

async function readiness({ primary }: ProcessFleet): Promise<{ status: number; detail: string }> {
  const reply = await fetch(`${primary.url}/ready`)
  const { detail = '' } = (await reply.json()) as { detail?: string }
  return { status: reply.status, detail }
}

describe('the embedded Postgres killed during publishes', () => {
  let fleet: ProcessFleet
  let book: Book

  before(async () => {
    fleet = await processFleet()
    book = await Book.open(fleet.api, fleet.admin)
  })
  after(() => fleet.close())

  it('a killed embedded Postgres is restarted by the same primary, and nothing acknowledged is lost', async () => {
    const stop = new AbortController()
    const writers = Array.from({ length: WRITERS }, (_, writer) => write(`writer-${writer}`, stop.signal))
    for (let kill = 0; kill < KILLS; kill++) {
      await acknowledged(book.acknowledged().length + 20)
      process.kill(await postmaster(), 'SIGKILL')
      await acknowledged(book.acknowledged().length + 20)
    }
    stop.abort()
    await Promise.all(writers)
    assert.equal(fleet.primary.exit, undefined, fleet.primary.output)
    await book.check(fleet.primary.url)
  })

  async function postmaster(): Promise<number> {
    const found = await readPostmaster(join(fleet.primary.settings.data, 'postgres', 'data'))
    assert.ok(found)
    return found.pid
  }

  async function write(name: string, signal: AbortSignal): Promise<void> {
    for (let n = 0; !signal.aborted; n++) {
      const { outcome } = await book.publish(fleet.primary.url, name, `1.${n}.0`)
      if (outcome !== 'acknowledged')
        await untilDespiteErrors(async () => signal.aborted || (await readiness(fleet)).status === 200, RECOVERY_MS)
    }
  }

  async function acknowledged(count: number): Promise<void> {
    await until(async () => book.acknowledged().length >= count, RECOVERY_MS)
  }
})

describe('the disk of the primary full', {
  skip: mountable() ? false : 'only root can make a small file system',
}, () => {
  let dir: string
  let data: string
  let fleet: ProcessFleet
  let book: Book

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-full-pg-'))
    data = join(dir, 'primary')
    await mkdir(data)
    await smallDisk(data, 200 * MIB)
    fleet = await processFleet({ primary: { data } })
    book = await Book.open(fleet.api, fleet.admin)
  })
  after(async () => {
    await fleet.close()
    execFileSync('umount', [data])
    await rm(dir, { recursive: true, force: true })
  })

  it('a full primary disk is named in refusals and /ready, files are still served, and writes resume once there is space', async () => {
    assert.equal((await book.publish(fleet.primary.url, 'before', '1.0.0')).outcome, 'acknowledged')
    const path = `/repository/${BOOK_REPOSITORIES.npm}/before`
    const packument = await (await fetch(fleet.primary.url + path)).text()
    await fill(join(data, 'filler'))
    await exhaustLog()

    await untilDespiteErrors(async () => /disk .* full/i.test((await readiness(fleet)).detail))
    const refused = await fetch(`${fleet.primary.url}/repository/${BOOK_REPOSITORIES.generic}/refused`, {
      method: 'PUT',
      body: 'x',
      headers: { authorization: fleet.admin },
    })
    assert.equal(refused.status, 503)
    assert.match(((await refused.json()) as { detail: string }).detail, /disk .*full/i)
    const held = await fetch(fleet.primary.url + path)
    assert.equal(held.status, 200)
    assert.equal(await held.text(), packument)

    await rm(join(data, 'filler'))
    await untilDespiteErrors(async () => (await readiness(fleet)).status === 200, RECOVERY_MS)
    assert.equal((await book.publish(fleet.primary.url, 'after', '1.0.0')).outcome, 'acknowledged')
    assert.equal(fleet.primary.exit, undefined)
    await book.check(fleet.primary.url)
  })

  async function fill(path: string): Promise<void> {
    await assert.rejects(writeFile(path, Buffer.alloc(200 * MIB)), { code: 'ENOSPC' })
  }

  /** Makes the server ask for new segments of its log until it cannot have one, which ends it. */
  async function exhaustLog(): Promise<void> {
    const client = new pg.Client({ connectionString: (await openEmbedded(join(data, 'postgres'))).url })
    client.on('error', () => undefined)
    await client.connect()
    await assert.rejects(async () => {
      for (;;)
        await client.query("select pg_logical_emit_message(false, 'filler', repeat('x', 1000000)), pg_switch_wal()")
    })
    await client.end().catch(() => undefined)
  }
})
