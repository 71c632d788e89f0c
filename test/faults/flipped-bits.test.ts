/** Flips bits on the disks of a primary and its nodes. Damaged bytes are never served, and are replaced by correct ones from elsewhere. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, it } from 'node:test'
import { BlobLayout } from '../../protocol/stores/blobs/layout.js'
import { BOOK_REPOSITORIES, Book, sha256 } from '../support/book.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { damageBlob, isStored, storedBytes } from '../support/stored-blobs.js'

const SIZES = { small: 10_000, middling: 300_000, large: 3_000_000 }
const PLACES = ['first', 'middle', 'last'] as const
/** Paths that were served with wrong bytes. They are collected because `until` would swallow a failed assertion. */
const wronglyServed: string[] = []

describe('no download of a whole file is completed whose digest was not verified against a committed record', () => {
  let fleet: TestFleet
  let book: Book
  const files = new Map<string, Buffer>()

  before(async () => {
    fleet = await testFleet({ nodes: 2, primary: { reverifySeconds: 0 }, node: { reverifySeconds: 0 } })
    book = await Book.open(fleet.api, fleet.admin)
    for (const [name, size] of Object.entries(SIZES)) files.set(name, randomBytes(size))
    for (const [path, bytes] of files) await book.put(fleet.primaryUrl, path, bytes)
    for (let n = 0; n < 30; n++) await book.publish(fleet.primaryUrl, `package-${n % 10}`, `1.${n}.0`)
    assert.equal(book.acknowledged().length, files.size + 30)
  })
  after(() => fleet.close())
  afterEach(() => assert.deepEqual(wronglyServed.splice(0), []))

  /** The test fails if a complete reply with status 200 has wrong bytes. */
  const read = async (url: string | undefined, path: string): Promise<'right' | 'refused'> => {
    try {
      const reply = await fetch(`${url}/repository/${BOOK_REPOSITORIES.generic}/${path}`)
      const body = Buffer.from(await reply.arrayBuffer())
      if (reply.status !== 200) return 'refused'
      if (!files.get(path)?.equals(body)) wronglyServed.push(path)
      return 'right'
    } catch {
      return 'refused'
    }
  }
  const bytesOf = (path: string): Buffer => files.get(path) ?? assert.fail()
  const storeOf = (part: string): string => join(fleet.dir, part, part === 'primary' ? 'store' : 'cache')
  const isAt = (part: string, path: string) => isStored(storeOf(part), sha256(bytesOf(path)))
  const isIntact = async (part: string, path: string) =>
    (await storedBytes(storeOf(part), sha256(bytesOf(path)))).equals(bytesOf(path))
  /** Resolves when the first node serves the file and has also written the right bytes to its disk. */
  const repaired = (path: string) =>
    untilDespiteErrors(async () => (await read(fleet.nodeUrls[0], path)) === 'right' && isIntact('node-1', path))
  const flip = (part: string, path: string, place: (typeof PLACES)[number]) => {
    const { length } = bytesOf(path)
    return damageBlob(storeOf(part), sha256(bytesOf(path)), { first: 0, middle: length >> 1, last: length - 1 }[place])
  }
  /** The file of a blob that is too large for a pack. */
  const cached = (part: string, path: string): string => new BlobLayout(storeOf(part)).blob(sha256(bytesOf(path)))

  for (const place of PLACES)
    it(`a node repairs a cached file whose ${place} byte was damaged`, async () => {
      for (const path of files.keys()) {
        await untilDespiteErrors(
          async () => (await read(fleet.nodeUrls[0], path)) === 'right' && (await isAt('node-1', path)),
        )
        await flip('node-1', path, place)
        assert.equal(await read(fleet.nodeUrls[0], path), 'right', path)
        await untilDespiteErrors(() => isIntact('node-1', path))
      }
    })

  it('a node finds files that were damaged, truncated or extended while it was stopped', async () => {
    await fleet.stopNode(0)
    await flip('node-1', 'small', 'middle')
    await writeFile(cached('node-1', 'middling'), (files.get('middling') ?? Buffer.alloc(0)).subarray(0, 200_000))
    await writeFile(cached('node-1', 'large'), Buffer.concat([files.get('large') ?? Buffer.alloc(0), Buffer.alloc(10)]))
    await fleet.startNode(0)
    for (const path of files.keys()) assert.equal(await read(fleet.nodeUrls[0], path), 'right', path)
  })

  it('cached files that were swapped are not served under the name of the other', async () => {
    const [one, other] = [cached('node-1', 'large'), cached('node-1', 'middling')]
    for (const path of ['large', 'middling']) await untilDespiteErrors(() => isAt('node-1', path))
    await rename(one, `${one}.aside`)
    await rename(other, one)
    await rename(`${one}.aside`, other)
    for (const path of ['large', 'middling'])
      await untilDespiteErrors(async () => (await read(fleet.nodeUrls[0], path)) === 'right')
  })

  it('the primary repairs a damaged file with the bytes of a node', async () => {
    for (const path of files.keys()) await repaired(path)
    for (const path of files.keys())
      for (const place of PLACES) {
        await flip('primary', path, place)
        // The primary refuses the read if no node answers within two seconds.
        await untilDespiteErrors(async () => (await read(fleet.primaryUrl, path)) === 'right')
        await untilDespiteErrors(() => isIntact('primary', path))
      }
    await book.check(fleet.primaryUrl)
  })

  it('a damaged file that only the primary has is refused by the primary and by nodes', async () => {
    const alone = Object.entries(SIZES).map(([name, size]) => [`${name}-alone`, randomBytes(size)] as const)
    for (const [path, bytes] of alone) {
      files.set(path, bytes)
      await book.put(fleet.primaryUrl, path, bytes)
      for (const place of PLACES) {
        const flipBack = await flip('primary', path, place)
        assert.equal(await read(fleet.primaryUrl, path), 'refused', path)
        // A node goes on looking for the rest of a large file for ten seconds.
        if (place === 'last') assert.equal(await read(fleet.nodeUrls[1], path), 'refused', path)
        await flipBack()
        assert.equal(await read(fleet.primaryUrl, path), 'right', path)
      }
      files.delete(path)
    }
    await book.check(fleet.primaryUrl)
  })

  it('a node repairs a damaged file with the bytes of a peer while the primary is away', async () => {
    for (const path of files.keys())
      for (const url of fleet.nodeUrls) await untilDespiteErrors(async () => (await read(url, path)) === 'right')
    for (const path of files.keys()) await untilDespiteErrors(() => isAt('node-2', path))
    await fleet.stopPrimary()
    for (const path of files.keys()) {
      await flip('node-1', path, 'middle')
      await repaired(path)
    }
  })

  it('a damaged file is refused while no correct copy can be reached, and repaired afterwards', async () => {
    await fleet.stopNode(1)
    for (const path of files.keys()) {
      await flip('node-1', path, 'last')
      assert.equal(await read(fleet.nodeUrls[0], path), 'refused', path)
    }
    await fleet.startPrimary()
    await fleet.startNode(1)
    for (const path of files.keys())
      await untilDespiteErrors(async () => (await read(fleet.nodeUrls[0], path)) === 'right')
  })

  describe('damaged records of a node', () => {
    const records = (): string => join(fleet.dir, 'node-1', 'replica', 'records')
    const checkpoint = (): string => join(fleet.dir, 'node-1', 'replica', 'checkpoint')
    const damages: [name: string, damage: () => Promise<void>][] = [
      ['a flipped bit in every 4 KiB of tables and logs', () => each(/\.(ldb|log)$/, (bytes) => scatter(bytes, 4096))],
      [
        'a flipped bit in every 512 bytes of tables and logs',
        () => each(/\.(ldb|log)$/, (bytes) => scatter(bytes, 512)),
      ],
      ['flipped bits in the manifest', () => each(/^MANIFEST/, (bytes) => scatter(bytes, 16))],
      ['no file CURRENT', () => rm(join(records(), 'CURRENT'))],
      [
        'flipped bits in the highest checkpoint',
        async () => writeFile(checkpoint(), scatter(await readFile(checkpoint()), 40)),
      ],
      ['every log truncated to its first half', () => each(/\.log$/, (bytes) => bytes.subarray(0, bytes.length / 2))],
    ]
    const each = async (names: RegExp, change: (bytes: Buffer) => Buffer): Promise<void> => {
      for (const name of (await readdir(records())).filter((name) => names.test(name))) {
        const path = join(records(), name)
        await writeFile(path, change(await readFile(path)))
      }
    }

    for (const [name, damage] of damages)
      it(`a node serves nothing wrong and recovers everything after damage to its records: ${name}`, async () => {
        await fleet.stopNode(0)
        await damage()
        await fleet.startNode(0)
        await untilDespiteErrors(() => whole(book, fleet.nodeUrls[0] ?? ''))
        await book.check(fleet.nodeUrls[0] ?? '')
      })
  })
})

/** Whether the node serves every acknowledged file. The test fails if it serves wrong bytes for one. */
async function whole(book: Book, url: string): Promise<boolean> {
  let missing = 0
  for (const { kind, name, version, digest } of book.acknowledged()) {
    const path =
      kind === 'npm'
        ? `${BOOK_REPOSITORIES.npm}/${name}/-/${name}-${version}.tgz`
        : `${BOOK_REPOSITORIES.generic}/${name}`
    const reply = await fetch(`${url}/repository/${path}`)
    const body = Buffer.from(await reply.arrayBuffer())
    if (reply.status !== 200) missing++
    else if (sha256(body) !== digest) wronglyServed.push(path)
  }
  return missing === 0
}

function scatter(bytes: Buffer, step: number): Buffer {
  for (let at = step >> 1; at < bytes.length; at += step) bytes.writeUInt8(bytes.readUInt8(at) ^ 0x04, at)
  return bytes
}
