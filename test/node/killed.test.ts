/** Kills a node with SIGKILL at random moments, again and again, while it applies a log, fills its cache, and LevelDB compacts. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Replica } from '../../node/replica/replica.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { hashBody } from '../../protocol/stores/blobs/hashing.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { Random } from '../support/random.js'
import { SignedLog } from '../support/signed-log.js'
import { blobOf } from './blob-of.js'

const KILLS = 12
/** Several times more than LevelDB keeps in memory. */
const PUBLISHES = 1000
const META_BYTES = 6000
const AT_ONCE = 4

test('a node that is killed while writing restarts with everything that it reported, and no wrong byte', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-killed-'))
  const { log, length } = await written(join(dir, 'log'))
  const random = new Random(1)
  let said = 0
  for (let kill = 0; kill < KILLS && said < length; kill++) said = await killed(dir, said, random.below(60))
  assert.ok(said > 0)
  const replica = await Replica.open({
    dir: join(dir, 'replica'),
    fleet: log.fleet,
    publicKey: log.publicKey,
    onAlarm: assert.fail,
  })
  assert.ok(replica.head.number >= said)
  replica.start()
  await replica.checked()
  for (const path of [0, said - 2].map((at) => `p${at}`))
    assert.equal((await replica.state.file(repositoryRecord('repo').scope, path))?.size, 100)
  await replica.close()
  const cache = await Cache.open(join(dir, 'cache'), { limit: 1e9 })
  assert.deepEqual(await readdir(join(dir, 'cache', 'incoming')), [])
  let kept = 0
  for (let number = 1; number <= said; number++) {
    const bytes = blobOf(number)
    const { stored } = await hashBody(singleChunk(bytes), { limit: bytes.length })
    const found = await cache.open(stored, 's')
    if (!found) continue
    kept++
    assert.equal(Buffer.compare(await collect(found.read()), bytes), 0)
  }
  assert.ok(kept > 0)
  await cache.close()
  await rm(dir, { recursive: true })
})

/** Kills the process some time after its first output, and returns its last position. */
async function killed(dir: string, said: number, afterMs: number): Promise<number> {
  const program = fileURLToPath(new URL('./killed-node.js', import.meta.url))
  const child = spawn(process.execPath, [program, dir, join(dir, 'log'), String(said)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()))
  let [words, errors] = ['', '']
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errors += text
  })
  const first = new Promise<void>((resolve) =>
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      words += text
      resolve()
    }),
  )
  await Promise.race([first, ended])
  await setTimeout(afterMs)
  child.kill('SIGKILL')
  await ended
  assert.equal(errors, '')
  const lines = words.split('\n').slice(0, -1)
  return Number(lines.at(-1) ?? said)
}

async function written(path: string): Promise<{ log: SignedLog; length: number }> {
  const ledger = await MemoryLedger.open()
  const log = new SignedLog(ledger)
  const record = repositoryRecord('repo')
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
  const frames: Uint8Array[] = []
  for (let at = 0; at < PUBLISHES; at++) {
    const step = publish(`p${at}`, '1', [`p${at}`])
    if (step.kind === 'publish') step.manifest.meta = JSON.stringify(randomBytes(META_BYTES).toString('base64'))
    await ledger.commit({ scope: record.scope, steps: [step], by: 'x' })
    if (at % AT_ONCE !== 0) continue
    const { items, note } = log.batch()
    frames.push(...items.map((item) => encodeFrame({ type: 'item', item })), encodeFrame({ type: 'checkpoint', note }))
  }
  await writeFile(path, Buffer.concat(frames))
  const publicKey = Buffer.from(log.publicKey).toString('base64url')
  await writeFile(`${path}.key`, JSON.stringify({ fleet: log.fleet, publicKey }))
  return { log, length: log.items.length }
}
