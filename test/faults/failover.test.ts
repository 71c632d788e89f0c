/** The database is replaced by one that lacks the newest commits: a standby, while clients publish, or a backup. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cp, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { cairn } from '../deploy/scripted.js'
import { BOOK_REPOSITORIES, Book } from '../support/book.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import type { ProcessFleet } from '../support/processes.js'
import { Relay } from '../support/relay.js'
import { runRescue } from '../support/rescuing.js'
import { ReplicatedDatabase } from '../support/standby.js'
import { mixedFleet } from './mixed-fleet.js'

const PUBLISHED = 10

const health = async (url: string | undefined) =>
  (await (await fetch(`${url}/health`)).json()) as { number: number; database_behind?: boolean }

/** Resolves when the node has what the primary has. */
const followed = ({ primary, nodes }: ProcessFleet) =>
  until(async () => (await health(nodes[0]?.url)).number === (await health(primary.url)).number)

describe('a failover that loses commits', () => {
  let dir: string
  let database: ReplicatedDatabase
  let relay: Relay
  let fleet: ProcessFleet
  let book: Book

  const acknowledged = (more: number) => {
    const least = book.acknowledged().length + more
    return until(async () => book.acknowledged().length >= least)
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-failover-'))
    database = await ReplicatedDatabase.start(dir)
    relay = await Relay.before(database.ports[0])
    const databaseUrl = database.url.replace(`:${database.ports[0]}/`, `:${relay.port}/`)
    fleet = await mixedFleet({ nodes: 1, primary: { databaseUrl }, spawned: ['primary'] })
    book = await Book.open(fleet.api, fleet.admin)
  })
  after(async () => {
    await fleet?.close()
    await relay?.close()
    await database?.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('leaves every acknowledged publish readable, at the primary and at its nodes', async () => {
    const stop = new AbortController()
    const writing = write(stop.signal)
    await acknowledged(PUBLISHED)
    await database.caughtUp()
    await database.cutOff()
    await acknowledged(PUBLISHED)
    // The address leads to the standby before that takes writes.
    relay.target = database.ports[1]
    relay.up = false
    relay.up = true
    await untilDespiteErrors(async () =>
      /takes no writes/.test(await (await fetch(`${fleet.primary.url}/ready`)).text()),
    )
    await database.failOver()
    await acknowledged(PUBLISHED)
    stop.abort()
    await writing
    await followed(fleet)
    await book.check(fleet.primary.url)
    await book.check(fleet.nodes[0]?.url ?? '')
    assert.match(fleet.primary.output, /the database had lost its last changes/)
  })

  async function write(signal: AbortSignal): Promise<void> {
    for (let n = 0; !signal.aborted; n++) {
      const { outcome } =
        n % 2 === 0
          ? await book.publish(fleet.primary.url, 'left', `1.${n}.0`)
          : await book.put(fleet.primary.url, `file-${n}`, randomBytes(500))
      if (outcome !== 'acknowledged')
        await untilDespiteErrors(
          async () => signal.aborted || (await fetch(`${fleet.primary.url}/ready`)).status === 200,
        )
    }
  }
})

describe('a database that lacks more than the primary keeps of its log', () => {
  let fleet: ProcessFleet
  let book: Book
  let keyFile: string

  before(async () => {
    fleet = await mixedFleet({ nodes: 1, primary: { databaseUrl: undefined } })
    keyFile = join(fleet.dir, 'recovery.key')
    const environment = { CAIRN_URL: fleet.primary.url, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    const made = await cairn(['recovery', 'create', '--out', keyFile], { folder: fleet.dir, environment })
    assert.equal(made.code, 0, made.err)
    book = await Book.open(fleet.api, fleet.admin)
    await book.put(fleet.primary.url, 'old', randomBytes(100))
    const [database, backup] = ['postgres', 'backup'].map((name) => join(fleet.primary.settings.data, name)) as [
      string,
      string,
    ]
    await fleet.primary.kill('SIGTERM')
    await cp(database, backup, { recursive: true })
    await fleet.primary.start()
    await book.publish(fleet.primary.url, 'left', '1.0.0')
    await book.put(fleet.primary.url, 'new', randomBytes(100))
    await followed(fleet)
    await book.check(fleet.nodes[0]?.url ?? '')
    await fleet.primary.kill('SIGTERM')
    await rm(database, { recursive: true })
    await rename(backup, database)
    // The primary keeps a limited part: here nothing but where the log ended.
    const tail = join(fleet.primary.settings.data, 'log', 'tail.jsonl')
    const [last = ''] = (await readFile(tail, 'utf8')).trim().split('\n').slice(-1)
    await writeFile(tail, `${JSON.stringify({ ...JSON.parse(last), items: [] })}\n`)
    await fleet.primary.start()
  })
  after(() => fleet?.close())

  it('takes no writes, says what to do, and is read as before', async () => {
    const ready = await fetch(`${fleet.primary.url}/ready`)
    assert.equal(ready.status, 503)
    assert.match(((await ready.json()) as { detail: string }).detail, /lacks later ones.*cairn rescue --restored$/)
    assert.equal((await book.put(fleet.primary.url, 'refused', randomBytes(100))).outcome, 503)
    assert.equal((await health(fleet.primary.url)).database_behind, true)
    const metrics = await (await fetch(`${fleet.primary.url}/metrics`)).text()
    assert.match(metrics, /^cairn_database_behind\{part="primary"\} 1$/m)
    const old = await fetch(`${fleet.primary.url}/repository/${BOOK_REPOSITORIES.generic}/old`)
    assert.equal(old.status, 200)
    await book.check(fleet.nodes[0]?.url ?? '')
  })

  it('gets back from the nodes what it lacks by cairn rescue --restored, and goes on', async () => {
    await fleet.primary.kill('SIGTERM')
    // As the program itself marks a folder that it runs a primary on.
    await writeFile(join(fleet.primary.settings.data, 'version'), 'cairn primary 1\n')
    const { code, err } = await runRescue(fleet.primary, keyFile, fleet.nodes, '--restored')
    assert.equal(code, 0, err)
    await fleet.primary.start()
    await untilDespiteErrors(async () => (await fetch(`${fleet.primary.url}/ready`)).status === 200)
    assert.equal((await book.put(fleet.primary.url, 'after', randomBytes(100))).outcome, 'acknowledged')
    await followed(fleet)
    await book.check(fleet.primary.url)
    await book.check(fleet.nodes[0]?.url ?? '')
  })
})
