import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { deflateRawSync } from 'node:zlib'
import { readDirectory, type ZipLimits } from '../../../formats/archive/zip.js'
import { readEntries, readEntry } from '../../../formats/archive/zip-content.js'
import { copyEntries } from '../../../formats/archive/zip-copy.js'
import { inZipTurn } from '../../../formats/archive/zip-turns.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Random } from '../../support/random.js'
import { type ZipDraft, zip } from '../../support/zip-writer.js'

const LIMITS: ZipLimits = {
  directory: 1024 * 1024,
  entries: 1000,
  name: 200,
  bytes: 64 * 1024 * 1024,
  ratio: 100,
  ratioFrom: 1024 * 1024,
}
const noise = new Random(3).bytes(300_000)

/** Yields 1000 bytes at a time from one buffer, which is overwritten each time. */
function bytesOf(archive: Buffer): Bytes {
  return {
    size: archive.length,
    source: 'cache',
    async *read({ start, end } = { start: 0, end: archive.length }) {
      const buffer = Buffer.alloc(1000)
      for (let at = start; at < end; at += buffer.length) {
        const length = archive.copy(buffer, 0, at, Math.min(end, at + buffer.length))
        yield buffer.subarray(0, length)
        buffer.fill(0xff)
      }
    },
  }
}

async function contents(archive: Buffer, limits = LIMITS): Promise<Map<string, Buffer>> {
  const bytes = bytesOf(archive)
  const found = new Map<string, Buffer>()
  let current = ''
  await readEntries(bytes, await readDirectory(bytes, limits), {
    begin: ({ name }) => {
      current = name
      found.set(name, Buffer.alloc(0))
    },
    content: (chunk) => void found.set(current, Buffer.concat([found.get(current) ?? Buffer.alloc(0), chunk])),
    end: ({ name }) => assert.equal(name, current),
  })
  return found
}

describe('reading zip archives', () => {
  const entries: ZipDraft[] = [
    { name: 'a/' },
    { name: 'a/short.txt', content: 'short' },
    { name: 'a/stored.bin', content: noise, stored: true },
    { name: 'a/large.bin', content: noise },
    { name: 'a/zeros.bin', content: Buffer.alloc(3_000_000) },
    { name: 'a/empty', content: '' },
    { name: 'a/später.txt', content: 'described behind', described: true },
  ]
  for (const [what, archive] of Object.entries({
    plain: zip(entries),
    'with a comment': zip(entries, { comment: '0123456789abcdef' }),
    'with a 64-bit end': zip(entries, { wide: true }),
    'whose end says that only the 64-bit end knows': zip(entries, {
      wide: true,
      patchEnd: (end) => end.fill(0xff, 8, 20),
    }),
    'with bytes between its entries and its directory': zip(entries, { gap: Buffer.from('signature') }),
  })) {
    it(`reads an archive: ${what}`, async () => {
      const found = await contents(archive)
      assert.deepEqual(
        [...found.keys()],
        entries.map(({ name }) => name),
      )
      for (const { name, content = '' } of entries)
        assert.ok(found.get(String(name))?.equals(Buffer.from(content as string)), String(name))
    })
  }

  it('tells folders from files by the slash at the end of the name, whatever their modes say', async () => {
    for (const mode of [0o177777, 0o100644, 0o040755, 0o000644]) {
      const archive = zip([
        { name: 'a/', mode },
        { name: 'a/b', content: 'b', mode },
      ])
      const kinds = (await readDirectory(bytesOf(archive), LIMITS)).map(({ isFolder }) => isFolder)
      assert.deepEqual(kinds, [true, false], mode.toString(8))
    }
  })

  it('reads a single entry, up to a limit', async () => {
    const bytes = bytesOf(zip(entries))
    const entry = (await readDirectory(bytes, LIMITS)).find(({ name }) => name === 'a/large.bin')
    assert.ok(entry)
    assert.ok((await readEntry(bytes, entry, noise.length)).equals(noise))
    await assert.rejects(readEntry(bytes, entry, noise.length - 1), /more than 299999 bytes/)
  })

  it('reads an empty archive', async () => assert.equal((await contents(zip([]))).size, 0))
})

describe('readDirectory: invalid archives', () => {
  const a: ZipDraft = { name: 'a', content: 'content' }
  const b: ZipDraft = { name: 'b', content: 'more' }
  const bad: Record<string, { archive: Buffer; sentence: RegExp; limits?: Partial<ZipLimits> }> = {
    'that is empty': { archive: Buffer.alloc(0), sentence: /no directory/ },
    'that is something else': { archive: Buffer.alloc(5000, 'x'), sentence: /no directory/ },
    'that is cut': { archive: zip([a, b]).subarray(0, -1), sentence: /no directory/ },
    'whose comment is cut': {
      archive: zip([a, b], { comment: 'comment' }).subarray(0, -1),
      sentence: /does not end with its comment/,
    },
    'whose beginning is cut': { archive: zip([a, b]).subarray(4), sentence: /not where it should be/ },
    'that has something in front': {
      archive: Buffer.concat([Buffer.from('#!/bin/sh\n'), zip([a])]),
      sentence: /not where it should be/,
    },
    'that goes on behind its end': {
      archive: Buffer.concat([zip([a]), Buffer.from('x')]),
      sentence: /does not end with its comment/,
    },
    'with an end in its comment': {
      archive: zip([a], { comment: `PK\x05\x06${'x'.repeat(30)}` }),
      sentence: /comment/,
    },
    'of several parts': {
      archive: zip([a], { patchEnd: (end) => end.writeUInt16LE(1, 4) }),
      sentence: /more than one part/,
    },
    'with fewer entries than it says': {
      archive: zip([a], {
        patchEnd: (end) => {
          end.writeUInt16LE(2, 8)
          end.writeUInt16LE(2, 10)
        },
      }),
      sentence: /less in its directory/,
    },
    'with more entries than it says': {
      archive: zip([a, b], {
        patchEnd: (end) => {
          end.writeUInt16LE(1, 8)
          end.writeUInt16LE(1, 10)
        },
      }),
      sentence: /more in its directory/,
    },
    'whose two ends differ': {
      archive: zip([a], { wide: true, patchEnd: (end) => end.writeUInt32LE(1, 12) }),
      sentence: /contradict/,
    },
    'with two files of one name': {
      archive: zip([a, { ...a, content: 'other' }]),
      sentence: /two entries of one name/,
    },
    'with a link': { archive: zip([{ ...a, mode: 0o120777 }]), sentence: /neither file nor folder/ },
    'with a device': { archive: zip([{ ...a, mode: 0o020666 }]), sentence: /neither file nor folder/ },
    'with a folder that has content': {
      archive: zip([{ name: 'a/', content: 'x', stored: true }]),
      sentence: /folder with content/,
    },
    'with a path above the top folder': { archive: zip([{ name: 'a/../../b' }]), sentence: /unpacked elsewhere/ },
    'with an absolute path': { archive: zip([{ name: '/a' }]), sentence: /unpacked elsewhere/ },
    'with a backslash': { archive: zip([{ name: 'a\\b' }]), sentence: /unpacked elsewhere/ },
    'with a name that is not UTF-8': { archive: zip([{ name: Buffer.from([0x61, 0xff]) }]), sentence: /not UTF-8/ },
    'with two names for one entry': {
      archive: zip([{ ...a, extra: Buffer.from([0x75, 0x70, 6, 0, 1, 0, 0, 0, 0, 0x62]) }]),
      sentence: /two names/,
    },
    'with a broken extra field': {
      archive: zip([{ ...a, extra: Buffer.from([1, 0, 9, 0, 1]) }]),
      sentence: /broken extra/,
    },
    'with an encrypted entry': {
      archive: zip([{ ...a, patchDirectory: (header) => header.writeUInt16LE(1, 8) }]),
      sentence: /encrypted/,
    },
    'packed with something else': {
      archive: zip([{ ...a, patchDirectory: (header) => header.writeUInt16LE(12, 10) }]),
      sentence: /another way than deflate/,
    },
    'whose entries overlap': {
      archive: zip([a, { ...b, patchDirectory: (header) => header.writeUInt32LE(0, 42) }]),
      sentence: /overlap/,
    },
    'whose entry reaches into the directory': {
      archive: zip([{ ...a, patchDirectory: (header) => header.writeUInt32LE(header.readUInt32LE(20) + 1, 20) }]),
      sentence: /overlap/,
    },
    'whose entry has another name at its place': {
      archive: zip([{ ...a, patchLocal: (header) => header.writeUInt16LE(2, 26) }]),
      sentence: /overlap|another one in the directory/,
    },
    'whose entry has no header at its place': {
      archive: zip([{ ...a, patchLocal: (header) => header.writeUInt16LE(0, 0) }]),
      sentence: /no entry where its directory says/,
    },
    'whose entry has another size at its place': {
      archive: zip([{ ...a, patchLocal: (header) => header.writeUInt32LE(1, 22) }]),
      sentence: /another size in the directory/,
    },
    'whose entry has another checksum': {
      archive: zip([{ ...a, described: true, patchDirectory: (header) => header.writeUInt32LE(1, 16) }]),
      sentence: /another size or checksum/,
    },
    'whose entry is longer than it says': {
      archive: zip([{ ...a, described: true, patchDirectory: (header) => header.writeUInt32LE(6, 24) }]),
      sentence: /another size or checksum/,
    },
    'whose entry is shorter than it says': {
      archive: zip([{ ...a, described: true, patchDirectory: (header) => header.writeUInt32LE(8, 24) }]),
      sentence: /another size or checksum/,
    },
    'whose large entry is longer than it says': {
      archive: zip([{ ...a, content: noise, described: true, patchDirectory: (h) => h.writeUInt32LE(299_999, 24) }]),
      sentence: /another size or checksum/,
    },
    'whose entry goes on behind its end': {
      archive: zip([{ ...a, packed: Buffer.concat([deflateRawSync('content'), Buffer.from('more')]) }]),
      sentence: /goes on behind its end/,
    },
    'whose large entry goes on behind its end': {
      archive: zip([
        { name: 'a', content: noise, packed: Buffer.concat([deflateRawSync(noise), Buffer.alloc(100_000)]) },
      ]),
      sentence: /goes on behind its end/,
    },
    'whose entry is not deflated': {
      archive: zip([{ ...a, packed: Buffer.from('\xff\xff\xff') }]),
      sentence: /cannot be unpacked/,
    },
    'whose entry is cut': {
      archive: zip([{ ...a, packed: deflateRawSync('content').subarray(0, 4) }]),
      sentence: /cannot be unpacked/,
    },
    'whose large entry is cut': {
      archive: zip([{ name: 'a', content: noise, packed: deflateRawSync(noise).subarray(0, 200_000) }]),
      sentence: /cannot be unpacked|another size/,
    },
    'with too many entries': { archive: zip([a, b]), limits: { entries: 1 }, sentence: /more than 1 entries/ },
    'with too large a directory': {
      archive: zip([a, b]),
      limits: { directory: 80 },
      sentence: /directory of more than 80/,
    },
    'with too long a name': { archive: zip([{ name: 'x'.repeat(201) }]), sentence: /name is too long/ },
    'that unpacks to too much': {
      archive: zip([a, b]),
      limits: { bytes: 10 },
      sentence: /unpacks to more than 10 bytes/,
    },
    'that unpacks to a hundred times its size': {
      archive: zip([{ name: 'a', content: Buffer.alloc(5_000_000) }]),
      sentence: /more than 100 times its size/,
    },
  }
  for (const [what, { archive, sentence, limits }] of Object.entries(bad))
    it(`refuses an archive ${what}`, async () => {
      await assert.rejects(contents(archive, { ...LIMITS, ...limits }), (error) => {
        assert.ok(error instanceof RegistryError)
        assert.equal(error.kind, 'invalid')
        assert.match(error.message, sentence)
        return true
      })
    })
})

describe('copying entries into a new zip archive', () => {
  async function copied(archive: Buffer, names: (name: string) => string | undefined): Promise<Buffer> {
    const bytes = bytesOf(archive)
    const entries = await readDirectory(bytes, { ...LIMITS, entries: 70_000, directory: archive.length })
    const copies = entries.flatMap((entry) => {
      const name = names(entry.name)
      return name === undefined ? [] : [{ name, entry }]
    })
    return collect(copyEntries(bytes, copies))
  }

  it('keeps their content, under the given names and in the given order, and nothing else', async () => {
    const drafts: ZipDraft[] = [
      { name: 'a/' },
      { name: 'a/b', content: noise },
      { name: 'a/c', content: 'left out' },
      { name: 'a/d', content: 'stored', stored: true },
      { name: 'a/e', content: 'described', described: true },
    ]
    const wanted: Record<string, string> = { 'a/b': 'x/später', 'a/d': 'y', 'a/e': 'z' }
    const archive = await copied(zip(drafts, { comment: 'comment' }), (name) => wanted[name])
    const found = await contents(archive)
    assert.deepEqual([...found.keys()], ['x/später', 'y', 'z'])
    assert.deepEqual([...found.values()], [noise, Buffer.from('stored'), Buffer.from('described')].map(Buffer.from))
    assert.ok(!archive.includes('comment'))
  })

  it('can copy an entry that is stored before the previous one', async () => {
    const bytes = bytesOf(zip(['a', 'b', 'c'].map((name) => ({ name, content: name }))))
    const entries = (await readDirectory(bytes, LIMITS)).reverse()
    const archive = await collect(
      copyEntries(
        bytes,
        entries.map((entry) => ({ name: entry.name, entry })),
      ),
    )
    assert.deepEqual([...(await contents(archive))].join(), 'c,c,b,b,a,a')
  })

  it('writes a 64-bit end record for more entries than 16 bits can count', async () => {
    const many = Array.from({ length: 66_000 }, (_, i) => ({ name: `${i}`, stored: true }))
    const archive = await copied(zip(many, { wide: true, patchEnd: (end) => end.fill(0xff, 8, 12) }), (name) => name)
    const limits = { ...LIMITS, entries: 70_000, directory: archive.length }
    assert.equal((await readDirectory(bytesOf(archive), limits)).length, many.length)
  })
})

it('a zip archive with any flipped bit is read unchanged or refused', async () => {
  const archive = zip([
    { name: 'a', content: 'content '.repeat(50) },
    { name: 'b/c', content: 'other', described: true },
  ])
  const random = new Random(7)
  for (let i = 0; i < 500; i++) {
    const spoiled = Buffer.from(archive)
    const at = random.below(spoiled.length)
    spoiled.writeUInt8(spoiled.readUInt8(at) ^ (1 << random.below(8)), at)
    try {
      for (const content of (await contents(spoiled)).values())
        assert.ok(['content '.repeat(50), 'other'].includes(String(content)))
    } catch (error) {
      assert.ok(error instanceof RegistryError, `${error} at ${at}`)
    }
  }
})

it('zip archives with large directories are examined one after another, and others do not wait for them', async () => {
  const archiveOf = (entries: number) =>
    bytesOf(zip(Array.from({ length: entries }, (_, i) => ({ name: `${i}`.padEnd(60_000, 'x'), stored: true }))))
  const [large, small] = [archiveOf(80), archiveOf(50)]
  const steps: string[] = []
  const examine = (name: string, bytes: Bytes, work?: () => Promise<unknown>) =>
    inZipTurn(bytes, { client: name }, async () => {
      await work?.()
      steps.push(name)
    })
  let second: Promise<void> | undefined
  await examine('first', large, async () => {
    second = examine('second', large)
    await examine('small', small)
    await setImmediate()
  })
  await second
  assert.deepEqual(steps, ['small', 'first', 'second'])
})
