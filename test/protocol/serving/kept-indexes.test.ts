/** The file of rendered indexes is used again after a restart, and only if everything that its records depend on is as it was. */
import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { IndexFile } from '../../../protocol/http/index-file.js'
import { preparedOf } from '../../../protocol/http/prepared.js'
import { openKeptIndexes } from '../../../protocol/registry/serving/kept-indexes.js'

interface Circumstances {
  folder: string
  program: string | undefined
  epoch: number
  /** The hashes of the log's entries. */
  log: string[]
  maxBytes: number
}

interface Started {
  file: IndexFile
  write(name: string, text?: string): Promise<void>
  read(name: string): Promise<string | undefined>
  /** What happens every minute. */
  save(): Promise<unknown>
  replaceRecords(): void
  stop(): Promise<unknown>
}

describe('rendered indexes across a restart', () => {
  let root: string
  const running = new Set<Started>()
  const table = () => join(root, 'data', 'rendered-indexes.table')
  const ring = () => join(root, 'data', 'rendered-indexes')

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'cairn-kept-'))
    await mkdir(join(root, 'data'))
  })
  afterEach(async () => {
    for (const one of running) await one.stop()
    await rm(root, { recursive: true })
  })

  async function start(changed: Partial<Circumstances> = {}): Promise<Started> {
    const usual = { folder: 'data', program: 'one', epoch: 1, log: ['a', 'b'], maxBytes: 100_000 }
    const { folder, program, epoch, log, maxBytes }: Circumstances = { ...usual, ...changed }
    const hooks = { stop: async (): Promise<unknown> => 0, save: async (): Promise<unknown> => 0, replaceRecords() {} }
    const file = await openKeptIndexes({
      data: join(root, folder),
      maxBytes,
      program,
      log: {
        state: {
          head: { epoch, number: log.length },
          onReplaced: (replaceRecords) => Object.assign(hooks, { replaceRecords }),
        },
        hashAt: async (number) => Buffer.from(log[number - 1] || assert.fail('the database is away')),
      },
      life: { onClose: (stop) => Object.assign(hooks, { stop }), regularly: (save) => Object.assign(hooks, { save }) },
    })
    assert.ok(file)
    const started: Started = {
      ...hooks,
      file,
      write: (name, text = name) => file.write(file.era + name, preparedOf({}, Buffer.from(text), undefined)),
      read: async (name) => (await file.read(file.era + name))?.reply.body.toString(),
      stop: async () => running.delete(started) && hooks.stop(),
    }
    running.add(started)
    return started
  }

  async function renderAndStop(changed: Partial<Circumstances> = {}): Promise<void> {
    const started = await start(changed)
    await started.write('stone')
    await started.stop()
  }

  async function afterStart(changed: Partial<Circumstances> = {}): Promise<string | undefined> {
    const started = await start(changed)
    return started.read('stone').finally(started.stop)
  }

  /** The folder `killed` then holds what a kill at this moment would leave. */
  const kill = () => cp(join(root, 'data'), join(root, 'killed'), { recursive: true })

  it('are kept while the log only grows, and new ones do not overwrite them', async () => {
    await renderAndStop()
    const second = await start({ log: ['a', 'b', 'c'] })
    await second.write('pebble')
    await second.stop()
    const third = await start({ log: ['a', 'b', 'c', 'd'] })
    assert.deepEqual([await third.read('stone'), await third.read('pebble')], ['stone', 'pebble'])
  })

  const DOUBTS: Record<string, Partial<Circumstances>> = {
    'another build': { program: 'two' },
    'an unknown build': { program: undefined },
    'a new epoch': { epoch: 2 },
    'a log that has lost its end': { log: ['a'] },
    'a log that went on differently': { log: ['a', 'x', 'y'] },
    'a log that cannot be read': { log: ['a', ''] },
  }
  for (const [doubt, changed] of Object.entries(DOUBTS))
    it(`are given up for good, with their room on the disk, after a start with ${doubt}`, async () => {
      await renderAndStop()
      assert.equal(await afterStart(changed), undefined)
      assert.equal((await stat(ring())).size, 0)
      assert.equal(await afterStart(), undefined)
    })

  it('are not kept by a build that cannot be told from others', async () => {
    await renderAndStop({ program: undefined })
    assert.equal(await afterStart({ program: undefined }), undefined)
  })

  it('survive a kill as far as the last table names them, unless they were overwritten since', async () => {
    const first = await start({ maxBytes: 256 })
    for (const name of ['pebble', 'stone']) await first.write(name)
    await first.save()
    for (const name of ['rock', 'flint', 'slate']) await first.write(name)
    await kill()
    const second = await start({ folder: 'killed' })
    assert.deepEqual(await Promise.all(['pebble', 'stone', 'rock'].map(second.read)), [undefined, 'stone', undefined])
  })

  it('are not taken from a file that another build has written, although the old table is back', async () => {
    await renderAndStop()
    const old = await readFile(table())
    const other = await start({ program: 'two' })
    await other.write('stone', 'STONE')
    await other.stop()
    await writeFile(table(), old)
    assert.equal(await afterStart(), undefined)
  })

  it('are given up when the records are replaced, also the ones that were being rendered', async () => {
    const first = await start()
    await first.write('stone')
    await first.save()
    const late = first.write('stone')
    first.replaceRecords()
    await late
    assert.equal(await first.read('stone'), undefined)
    await first.stop()
    assert.equal(await afterStart(), undefined)
  })

  it('are given up if the table has a flipped bit or is cut off, wherever that is', async () => {
    await renderAndStop()
    const [sound, records] = [await readFile(table()), await readFile(ring())]
    const withTable = async (bytes: Buffer) => {
      await Promise.all([writeFile(table(), bytes), writeFile(ring(), records)])
      return afterStart()
    }
    for (const [at, byte] of sound.entries()) {
      assert.equal(await withTable(Buffer.from(sound).fill(byte ^ 1, at, at + 1)), undefined, `byte ${at}`)
      assert.equal(await withTable(sound.subarray(0, at)), undefined, `${at} bytes`)
    }
    assert.equal(await withTable(sound), 'stone')
  })

  it('are absent if their file was cut off or removed', async () => {
    for (const damage of [() => truncate(ring(), 20), () => rm(ring())]) {
      await renderAndStop()
      await damage()
      assert.equal(await afterStart(), undefined)
    }
  })

  it('give back room at the start if the limit is lower than it was', async () => {
    const first = await start()
    for (const name of ['stone', 'pebble']) await first.write(name, name.repeat(500))
    await first.stop()
    const second = await start({ maxBytes: 3000 })
    assert.equal((await stat(ring())).size, 3000)
    await second.write('rock')
    assert.deepEqual([await second.read('pebble'), await second.read('rock')], [undefined, 'rock'])
  })
})
