/** Looking into archives: what they contain, the beginning of an entry, and limits that hostile ones meet. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { archiveReader } from '../../formats/contents.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { ArchiveFile } from '../../protocol/format/archives.js'
import { folderOf, textOf } from '../../protocol/rest/api/contents.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { debOf } from '../support/debian-package.js'
import { gemOf } from '../support/gem.js'
import { xz, zstd } from '../support/packing.js'
import { assembled, rpmHeader } from '../support/rpm-package.js'
import { type Entry, tar, tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'

/** A busy machine must not end a list before the limit that is tested. */
const UNHURRIED_MS = 600_000
const { signal } = new AbortController()
const FILES: Entry[] = [
  { name: './package/index.js', content: 'let x\n' },
  { name: 'package/lib/a.js', content: 'a' },
  { name: 'package/lib/', type: '5' },
]
const PATHS = ['package/index.js 6', 'package/lib/a.js 1']

describe('an archive', () => {
  const cpio = cpioOf([
    ['./usr/bin/tool', 'run'],
    ['./usr/share/a', ''],
  ])
  const archives: [kind: string, name: string, bytes: Buffer, paths: string[]][] = [
    ['npm, Cargo, Helm: .tgz', 'a-1.tgz', tgz(FILES), PATHS],
    ['.tar', 'a.tar', tar(FILES), PATHS],
    ['.tar.xz', 'a.tar.xz', xz(tar(FILES)), PATHS],
    ['.tar.zst', 'a.tar.zst', zstd(tar(FILES)), PATHS],
    [
      'Java, Python, NuGet: .zip',
      'a.jar',
      zip([
        { name: 'package/index.js', content: 'let x\n' },
        { name: 'package/lib/a.js', content: 'a' },
      ]),
      PATHS,
    ],
    [
      'RubyGems',
      'a-1.gem',
      gemOf({ name: 'a', version: '1' }, FILES),
      ['metadata 727', ...PATHS.map((path) => `data/${path}`), 'checksums.yaml 468'],
    ],
    [
      'Debian',
      'a.deb',
      debOf({ package: 'a', content: 'text' }),
      ['debian-binary 4', 'control/control 98', 'data/usr/share/doc/a 4'],
    ],
    ['RPM', 'a.rpm', assembled(rpmHeader([[1000, ['a']]]), cpio), ['usr/bin/tool 3', 'usr/share/a 0']],
    ['a single compressed file', 'notes.txt.gz', gzipSync('a note'), ['notes.txt 6']],
  ]
  for (const [kind, name, bytes, expected] of archives)
    it(`lists and reads its entries: ${kind}`, async () => {
      const reader = archiveReader(UNHURRIED_MS)
      const file = fileOf(name, bytes)
      const listing = (await reader.list(file, signal)) ?? assert.fail('no archive')
      const files = listing.entries.filter(({ isFile }) => isFile)
      assert.deepEqual(
        files.map(({ path, size }) => `${path} ${size}`),
        expected,
      )
      assert.equal(listing.isComplete, true)
      for (const { path, size } of files) {
        const read = await reader.read(file, path, 4, signal)
        assert.deepEqual([read?.size, read?.bytes.length], [size, Math.min(4, size)], path)
      }
      assert.equal(await reader.read(file, 'no/such/entry', 4, signal), undefined)
    })

  it('an archive may contain devices and links to any path, as image layers do', async () => {
    const layer = tgz([
      { name: 'dev/null', type: '3' },
      { name: 'lib', type: '2', target: '/usr/lib' },
      { name: 'lib/systemd/a\\x2db', content: 'x' },
    ])
    const { entries } = (await archiveReader(UNHURRIED_MS).list(fileOf('layer', layer), signal)) ?? assert.fail()
    assert.deepEqual(
      entries.map(({ path, isFile }) => [path, isFile]),
      [
        ['dev/null', false],
        ['lib', false],
        ['lib/systemd/a\\x2db', true],
      ],
    )
  })

  it('an archive that unpacks to hundreds of times its size is refused', async () => {
    const bomb = fileOf('bomb.gz', gzipSync(Buffer.alloc(100 * 1024 * 1024)))
    // On a busy machine, the reader's time may be up first. Then the list is incomplete.
    const listWhole = async () => {
      while ((await archiveReader(UNHURRIED_MS).list(bomb, signal))?.isComplete === false);
    }
    await assert.rejects(listWhole(), { code: 'archive_too_large' })
  })

  it('a truncated archive is refused', async () => {
    const whole = tgz([{ name: 'a', content: Buffer.from(Array.from({ length: 5000 }, (_, i) => (i * 7919) % 251)) }])
    for (const end of [20, whole.length >> 1, whole.length - 9])
      await assert.rejects(archiveReader(UNHURRIED_MS).list(fileOf('a.tgz', whole.subarray(0, end)), signal), {
        kind: 'invalid',
      })
  })

  it('a file is recognised as an archive by its first bytes, not by its name', async () => {
    for (const text of ['', 'plain', 'x'.repeat(2000)])
      assert.equal(await archiveReader(UNHURRIED_MS).list(fileOf('a.tgz', Buffer.from(text)), signal), undefined)
  })

  it('the list of an archive ends after 50,000 entries, and says that it is incomplete', async () => {
    const one = tar([{ name: 'a' }], Buffer.alloc(0))
    const many = Buffer.concat([...Array.from({ length: 50_001 }, () => one), Buffer.alloc(1024)])
    const { entries, isComplete } =
      (await archiveReader(UNHURRIED_MS).list(fileOf('a.tar', many), signal)) ?? assert.fail()
    assert.deepEqual([entries.length, isComplete], [50_000, false])
    await assert.rejects(archiveReader(UNHURRIED_MS).read(fileOf('a.tar', many), 'none', 10, signal), {
      kind: 'too_large',
    })
  })

  it('the list of an archive also ends after eight million characters of paths', async () => {
    const one = tar([{ name: 'x', type: 'L', content: 'a'.repeat(4000) }, { name: 'a' }], Buffer.alloc(0))
    const many = Buffer.concat([...Array.from({ length: 2001 }, () => one), Buffer.alloc(1024)])
    const { entries, isComplete } =
      (await archiveReader(UNHURRIED_MS).list(fileOf('a.tar', many), signal)) ?? assert.fail()
    assert.deepEqual([entries.length, isComplete], [2000, false])
  })

  it('a client that looks into many archives does not keep others waiting', async () => {
    const reader = archiveReader(UNHURRIED_MS)
    const stuck = { ...fileOf('a.tar', tar(FILES)), client: 'greedy', open: () => new Promise<Bytes>(() => {}) }
    for (let i = 0; i < 6; i++) void reader.read(stuck, 'none', 10, signal)
    const file = { ...fileOf('a.tar', tar(FILES)), client: 'modest' }
    assert.equal(String((await reader.read(file, 'package/lib/a.js', 10, signal))?.bytes), 'a')
  })
})

it('a folder of an archive lists each file and folder once, over all pages', () => {
  const entries = ['b/1', 'a', 'b/2/3', 'b/2/4'].map((path) => ({ path, size: 1, modified: 0, isFile: true }))
  const names = (entry: string, limit = 10, after?: string) => {
    const { items, next } = folderOf({ entries, isComplete: true }, { entry, limit, after })
    return [...items.map(({ name }) => name), next]
  }
  assert.deepEqual(names(''), ['a', 'b/', null])
  assert.deepEqual(names('b/'), ['1', '2/', null])
  assert.deepEqual(names('b/', 1), ['1', '1'])
  assert.deepEqual(names('b/', 1, '1'), ['2/', null])
  assert.throws(() => names('c/'), { kind: 'missing' })
})

it('text is distinguished from binary data, even if it is cut within a character', () => {
  const euro = Buffer.from('5 €')
  assert.equal(textOf(euro, false), '5 €')
  assert.equal(textOf(euro.subarray(0, 4), true), '5 ')
  assert.equal(textOf(Buffer.from('caf\xe9', 'latin1'), false), 'café')
  assert.equal(textOf(Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a]), false), undefined)
  assert.equal(textOf(Buffer.from('a\0b'), false), undefined)
})

function fileOf(name: string, content: Buffer): ArchiveFile {
  const digest = createHash('sha256').update(content).digest('hex') as Digest
  const bytes: Bytes = {
    size: content.length,
    source: 'cache',
    async *read({ start, end } = { start: 0, end: content.length }) {
      // Buffers are used again, as a store does.
      const chunk = Buffer.alloc(1000)
      for (let at = start; at < end; at += chunk.length) {
        const part = content.subarray(at, Math.min(end, at + chunk.length))
        chunk.set(part)
        yield chunk.subarray(0, part.length)
      }
    },
  }
  return { digest, name, open: async () => bytes }
}

/** The form "newc": fields of eight hexadecimal digits; name and content are padded to four bytes. */
function cpioOf(files: [name: string, content: string][]): string {
  const padded = (text: string) => text.padEnd(Math.ceil(text.length / 4) * 4, '\0')
  const hex = (value: number) => value.toString(16).padStart(8, '0')
  const entry = ([name, content]: [string, string], mode: number) => {
    const fields = [1, mode, 0, 0, 1, 0, content.length, 0, 0, 0, 0, name.length + 1, 0]
    return padded(`070701${fields.map(hex).join('')}${name}\0`) + padded(content)
  }
  const all = [
    entry(['./usr', ''], 0o040755),
    ...files.map((file) => entry(file, 0o100644)),
    entry(['TRAILER!!!', ''], 0),
  ]
  return all.join('')
}
