/** Backups in a folder, as a script makes and restores them: nobody is there who knows a secret. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Vault } from '../../primary/backups/vault.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import { cairn } from '../deploy/scripted.js'
import { BOOK_REPOSITORIES, Book } from '../support/book.js'
import { ADMIN_PASSWORD, until, untilDespiteErrors } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { freePort } from '../support/ports.js'
import { damageBlob } from '../support/stored-blobs.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))
const ARMED = new URL('../support/armed.js', import.meta.url).href
const START_MS = 120_000
const WRITERS = 3
/** The exit code for a backup that is undamaged, but lacks the file that was damaged at the primary. */
const INCOMPLETE = 3

interface RunningPrimary {
  url: string
  admin: string
  stop(): Promise<void>
}

describe('a backup in a folder', () => {
  let dir: string
  let original: RunningPrimary
  let book: Book
  const running = new Set<ChildProcess>()
  const at = (name: string): string => join(dir, name)
  const run = (...args: string[]) => cairn(['backup', ...args], { folder: dir })

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-backup-'))
    original = await start('original')
    book = await Book.open((method, path, body) => call(original, method, path, body), original.admin)
    await book.put(original.url, 'large', randomBytes(3_000_000))
  })
  after(async () => {
    for (const child of running) child.kill('SIGKILL')
    for (const name of await readdir(dir)) await stopEmbedded(join(dir, name, 'postgres'), { immediate: true })
    await rm(dir, { recursive: true, force: true })
  })

  async function start(name: string): Promise<RunningPrimary> {
    const [port, fleetPort] = [await freePort(), await freePort()]
    const args = ['primary', '--data', at(name), '--port', `${port}`, '--fleet-port', `${fleetPort}`]
    keepSecrets({ password: ADMIN_PASSWORD })
    const environment = { ...process.env, CAIRN_ADMIN_PASSWORD: ADMIN_PASSWORD }
    const child = spawn(process.execPath, [PROGRAM, ...args], { stdio: 'ignore', env: environment })
    running.add(child)
    const ended = once(child, 'exit').then(() => running.delete(child))
    const url = `http://127.0.0.1:${port}`
    await untilDespiteErrors(async () => (await fetch(`${url}/ready`)).status === 200, START_MS)
    const stop = async () => {
      child.kill('SIGTERM')
      await ended
    }
    return { url, admin: `Bearer ${await readFile(join(at(name), 'local-admin-token'), 'utf8')}`, stop }
  }

  async function call({ url, admin }: RunningPrimary, method: string, path: string, body: unknown): Promise<unknown> {
    const headers = { authorization: admin, 'content-type': 'application/json' }
    const reply = await fetch(url + path, { method, headers, body: JSON.stringify(body) })
    assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
    return await reply.json()
  }

  it('a backup that a script makes during publishes restores a lost primary without any key', async () => {
    await call(original, 'POST', '/api/v1/caches', { key: 'builds' })
    await call(original, 'POST', '/api/v1/caches/builds/purge', { account: 'stolen' })
    const stop = new AbortController()
    const writers = Array.from({ length: WRITERS }, async (_, writer) => {
      for (let n = 0; !stop.signal.aborted; n++) await book.publish(original.url, `writer-${writer}`, `1.${n}.0`)
    })
    await until(async () => book.acknowledged().length > 30)
    const known = new Book(original.admin)
    known.attempts.push(...book.acknowledged())
    const made = await run('create', 'backup', '--data', at('original'))
    stop.abort()
    await Promise.all(writers)
    assert.equal(made.code, 0, made.err)
    assert.match(made.out, /keep that folder as safe as the primary/)
    await original.stop()

    const refused = await run('restore', 'backup', '--data', at('original'))
    assert.deepEqual([refused.code, /holds the data of a primary/.test(refused.err)], [5, true])
    const restoring = spawn(process.execPath, [PROGRAM, 'backup', 'restore', at('backup'), '--data', at('copy')])
    running.add(restoring)
    const killed = once(restoring, 'exit').then(() => running.delete(restoring))
    await untilDespiteErrors(async () => (await readdir(at('copy'))).includes('postgres'))
    restoring.kill('SIGKILL')
    await killed
    const started = await cairn(['primary', '--data', at('copy'), '--port', '0'], { folder: dir })
    assert.match(started.err, /A restore into .* was interrupted; run it again/)

    const restored = await run('restore', 'backup', '--data', at('copy'))
    assert.equal(restored.code, 0, restored.err)
    const copy = await start('copy')
    await known.check(copy.url)
    assert.equal(Object(await call(copy, 'GET', '/api/v1/caches/builds', undefined)).removals[0].name, 'stolen')
    assert.equal((await known.publish(copy.url, 'goes-on', '1.0.0')).outcome, 'acknowledged')
    await copy.stop()
  })

  it('a further backup adds what is new, and names blobs that are damaged at the primary', async () => {
    original = await start('original')
    const { digest } = await book.put(original.url, 'later', randomBytes(5000))
    await damageBlob(join(at('original'), 'store'), digest)
    const made = await run('create', 'backup', '--data', at('original'), '--json')
    assert.equal(made.code, 7, made.err)
    const { blobs, damaged } = JSON.parse(made.out) as { blobs: { count: number; added: number }; damaged: string[] }
    assert.deepEqual([damaged, blobs.added < blobs.count], [[digest], true])
    assert.equal((await run('verify', 'backup')).code, INCOMPLETE)
    const back = await run('restore', 'backup', '--data', at('back'), '--to-number', '9')
    assert.deepEqual([back.code, /name it with --recovery-key-file/.test(back.err)], [2, true])
  })

  async function killedAt(step: Failpoint, ...args: string[]): Promise<void> {
    const child = spawn(process.execPath, ['--import', ARMED, PROGRAM, 'backup', ...args], {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, CAIRN_FAILPOINT: `${step}:crash` },
    })
    assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL'], step)
  }

  it('a backup that is killed while it writes packs does not count, and the next one has its files', async () => {
    const vault = await Vault.open(at('backup'), [])
    const before = await vault.ids()
    // The first of the two packs of these files is complete at the kill.
    for (let n = 0; n < 20; n++) await book.put(original.url, `interrupted-${n}`, randomBytes(250_000))
    await killedAt('backup-pack-written', 'create', at('backup'), '--data', at('original'))
    assert.deepEqual(await vault.ids(), before)
    const made = await run('create', 'backup', '--data', at('original'), '--json')
    assert.ok((JSON.parse(made.out) as { added: number }).added < 20, made.out)
    const [newest, base] = (await vault.listing(2)).backups.map(({ manifest }) => manifest.blobs)
    assert.ok(newest && base)
    assert.deepEqual([newest.count - base.count, newest.bytes - base.bytes], [20, 20 * 250_000])
    assert.equal((await run('verify', 'backup')).code, INCOMPLETE)
  })

  it('pruning that is killed while it replaces a pack loses nothing, and the next run completes it', async () => {
    const vault = await Vault.open(at('backup'), [])
    const { manifest } = await vault.choose(undefined)
    // A backup of a later year needs every second blob of the others.
    const all = (await Promise.all(manifest.blobs.lists.map((list) => vault.list(list)))).flat()
    const lists = [await vault.addList(all.filter((_, index) => index % 2 === 0))]
    const later = new Date(Date.now() + 400 * 86_400_000).toISOString()
    const earlier = await vault.ids()
    await vault.add({ ...manifest, at: later, blobs: { ...manifest.blobs, lists } })
    for (const id of earlier) await rm(join(at('backup'), 'backups', `${id}.json`))
    const prune = async () => JSON.parse((await run('prune', 'backup', '--json')).out) as { files: number }
    for (const step of ['backup-pack-written', 'backup-pack-replaced'] as const) {
      await killedAt(step, 'prune', at('backup'))
      assert.equal((await run('verify', 'backup')).code, INCOMPLETE, step)
    }
    assert.deepEqual([(await prune()).files > 0, (await prune()).files], [true, 0])
    assert.equal((await run('verify', 'backup')).code, INCOMPLETE)
  })

  it('a restore without keys and blobs needs the keys, and reports missing blobs', async () => {
    await run('create', 'small', '--no-keys', '--no-blobs', '--data', at('original'))
    const refused = await run('restore', 'small', '--data', at('bare'))
    assert.deepEqual([refused.code, refused.err.includes('--keys')], [2, true])
    const keys = join(at('original'), 'keys')
    const restored = await run('restore', 'small', '--data', at('bare'), '--keys', keys, '--json')
    assert.equal(restored.code, 3, restored.err)
    const { blobs } = JSON.parse(restored.out) as { blobs: { missing: { at: { repository: string }[] }[] } }
    assert.ok(blobs.missing.some(({ at: places }) => places[0]?.repository === BOOK_REPOSITORIES.generic))
  })
})
