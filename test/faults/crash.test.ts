/**
 * Kills the primary or a node (`kill -9`) at every step of a publish. No acknowledged publish may be lost or half-visible, and no temporary
 * file may stay.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { withDatabase } from '../../primary/backups/database.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import {
  BACKUP_STEPS,
  FAILPOINTS,
  type Failpoint,
  PACK_UPKEEP_STEPS,
  RESTORE_STEPS,
  TASK_STEPS,
} from '../../protocol/runtime/failpoint.js'
import { Book, sha256 } from '../support/book.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { storedBytes } from '../support/stored-blobs.js'
import { mixedFleet } from './mixed-fleet.js'

/** Steps of a node that applies a publish which it forwarded. */
const AT_NODE: Failpoint[] = ['before-apply', 'applied']
/** Tested by lease-copies.test.ts. */
const ON_LEASE: Failpoint[] = ['copied', 'taken']
/** Tested by backup.test.ts and interrupted-restore.test.ts. */
const IN_BACKUPS: readonly Failpoint[] = [...BACKUP_STEPS, ...RESTORE_STEPS]
/** Tested by packs.test.ts. */
const IN_UPKEEP: readonly Failpoint[] = PACK_UPKEEP_STEPS
/** Tested by workers.test.ts. */
const IN_TASKS: readonly Failpoint[] = [...TASK_STEPS.primary, ...TASK_STEPS.worker]
const ELSEWHERE = [...AT_NODE, ...ON_LEASE, ...IN_BACKUPS, ...IN_UPKEEP, ...IN_TASKS]
const AT_PRIMARY = FAILPOINTS.filter((name) => !ELSEWHERE.includes(name))
/** Steps of a node that stores the bytes of a download in its cache. */
const IN_CACHE: Failpoint[] = ['pack-created', 'pack-written', 'bytes-synced', 'blob-renamed', 'names-synced']
const LARGE = 300_000

describe('every acknowledged publish is readable, byte for byte, after any single crash', () => {
  let fleet: ProcessFleet
  let book: Book
  let round = 0
  const node = (): Part => {
    const [first] = fleet.nodes
    assert.ok(first)
    return first
  }
  before(async () => {
    fleet = await mixedFleet({ nodes: 1 })
    book = await Book.open(fleet.api, fleet.admin)
    await book.publish(fleet.primary.url, 'grown', '1.0.0')
    await book.put(fleet.primary.url, 'first', randomBytes(1000))
    assert.equal(book.acknowledged().length, 2)
  })
  after(() => fleet.close())

  /** Publishes of all sizes at the same time, so that the others are at any step when one reaches the fatal one. */
  const load = async (url: string): Promise<void> => {
    const version = `1.${++round}.0`
    await Promise.all([
      book.publish(url, 'grown', version),
      book.publish(url, `new-${round}`, '1.0.0', LARGE),
      book.put(url, `small-${round}`, randomBytes(1000)),
      book.put(url, `large-${round}`, randomBytes(LARGE)),
    ])
  }

  for (const step of AT_PRIMARY)
    it(`a primary that is killed at the step "${step}" loses no acknowledged publish`, async () => {
      await fleet.primary.kill()
      await fleet.primary.start(step)
      await load(fleet.primary.url)
      await fleet.primary.ended()
      assert.equal(fleet.primary.exit, 'SIGKILL')
      await fleet.primary.start()
      assert.deepEqual(await temporary(fleet.primary), [])
      await book.check(fleet.primary.url)
    })

  it('after the crashes of the primary, the node has everything that it committed', () => settled(fleet, book))

  for (const step of AT_NODE)
    it(`a node that is killed at the step "${step}" of a publish loses no acknowledged publish`, async () => {
      await node().kill()
      await node().start(step)
      await load(node().url)
      await node().ended()
      assert.equal(node().exit, 'SIGKILL')
      await node().start()
      // It may be writing one.
      await untilDespiteErrors(async () => (await temporary(node())).length === 0)
      await settled(fleet, book)
    })

  for (const step of IN_CACHE)
    it(`a node that is killed at the step "${step}" of a download serves the right bytes afterwards`, async () => {
      await load(fleet.primary.url)
      await settled(fleet, book, false)
      await node().kill()
      await node().start(step)
      await assert.rejects(book.check(node().url))
      await node().ended()
      assert.equal(node().exit, 'SIGKILL')
      await node().start()
      // It may be writing one.
      await untilDespiteErrors(async () => (await temporary(node())).length === 0)
      await settled(fleet, book)
    })

  it('after the crashes, primary and node accept writes, and no temporary file is left', async () => {
    const before = book.acknowledged().length
    for (const { url } of [fleet.primary, node()]) await load(url)
    assert.equal(book.acknowledged().length, before + 8)
    await book.check(fleet.primary.url)
    await settled(fleet, book)
    await untilDespiteErrors(
      async () => (await Promise.all([fleet.primary, node()].map(temporary))).flat().length === 0,
    )
    const outcomes = new Set(book.attempts.map(({ outcome }) => outcome))
    assert.ok(outcomes.has('unknown'))
    assert.deepEqual(
      [...outcomes].filter((outcome) => typeof outcome === 'number' && outcome < 500),
      [],
    )
  })

  it('a current record refers only to blobs that exist with the recorded size and digest', async () => {
    const { data, databaseUrl } = fleet.primary.settings as PrimarySettings
    const recorded = await withDatabase({ data, databaseUrl }, currentFiles)
    assert.ok(recorded.length >= book.acknowledged().length)
    for (const { path, digest, size } of recorded) {
      const bytes = await storedBytes(join(data, 'store'), digest)
      assert.deepEqual({ path, digest: sha256(bytes), size: bytes.length }, { path, digest, size })
    }
  })
})

interface CurrentFile {
  path: string
  digest: string
  size: number
}

async function currentFiles(url: string): Promise<CurrentFile[]> {
  const client = new pg.Client({ connectionString: url })
  await client.connect()
  try {
    const { rows } = await client.query<{ value: string }>(
      "select value from record where kind = 'file' and until is null",
    )
    return rows.map(({ value }) => JSON.parse(value) as CurrentFile)
  } finally {
    await client.end()
  }
}

/** The node has applied what the primary has, and shows what the book says. */
async function settled(fleet: ProcessFleet, book: Book, read = true): Promise<void> {
  await until(async () => (await number(fleet.nodes[0]?.url)) === (await number(fleet.primary.url)))
  if (read) for (const part of fleet.nodes) await book.check(part.url)
}

async function number(url: string | undefined): Promise<number> {
  return ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
}

/** Files below the part's data that are there only while something is written. */
async function temporary({ settings }: Part): Promise<string[]> {
  const all = await readdir(settings.data, { recursive: true })
  return all.filter(
    (path) => /(^|\/)(store|cache)\/(incoming|uploads)\/.|\.new$/.test(path) && !path.startsWith(join('postgres', '')),
  )
}
