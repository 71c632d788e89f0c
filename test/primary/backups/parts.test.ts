/** What a backup is made of: sealed files, chunks of rows, and the choice of backups that are kept. */
import assert from 'node:assert/strict'
import { createHash, createPrivateKey, randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { parseManifest } from '../../../primary/backups/contents/manifest.js'
import { compressRows, decompressRows, nameOfRows } from '../../../primary/backups/contents/row-compression.js'
import {
  checkSealedFile,
  contentsSize,
  FileSealer,
  openSealedFile,
} from '../../../primary/backups/contents/sealed-file.js'
import { cutRows } from '../../../primary/backups/contents/table-rows.js'
import { keptOf } from '../../../primary/backups/prune.js'
import { newRecoveryKey, parseRecoveryKey, publicHalves } from '../../../protocol/contract/recovery/key.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'

const MIB = 1024 * 1024
const recovery = parseRecoveryKey(newRecoveryKey(randomBytes(32)))
const sealer = new FileSealer(Buffer.from(publicHalves(recovery).sealing, 'base64url'))

async function all(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const found: Uint8Array[] = []
  for await (const chunk of chunks) found.push(chunk)
  return Buffer.concat(found)
}

/** In chunks that do not fit the frames. */
async function* uneven(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  for (let at = 0; at < bytes.length; at += 700_001) yield bytes.subarray(at, at + 700_001)
}

describe('a sealed file', () => {
  for (const size of [0, 1, MIB - 1, MIB, MIB + 1, 2 * MIB])
    it(`of ${size} bytes comes back for the holder of the recovery key`, async () => {
      const bytes = randomBytes(size)
      const sealed = await all(sealer.seal('one', uneven(bytes), size))
      assert.ok((await all(openSealedFile(recovery.sealing, 'one', uneven(sealed), size))).equals(bytes))
      await checkSealedFile('one', uneven(sealed), size)
      assert.equal(contentsSize(sealed.length), size)
    })

  it('a sealed file is not written if the contents have another size than expected', async () => {
    for (const size of [MIB - 1, MIB + 1])
      await assert.rejects(all(sealer.seal('one', uneven(randomBytes(MIB)), size)), { kind: 'corrupt' })
  })

  it('a sealed file is refused if it is damaged, cut, renamed or opened with another key', async () => {
    const sealed = await all(sealer.seal('one', uneven(randomBytes(2 * MIB)), 2 * MIB))
    const flipped = Buffer.from(sealed)
    flipped.writeUInt8(flipped.readUInt8(MIB) ^ 1, MIB)
    const without = Buffer.concat([sealed.subarray(0, 48), sealed.subarray(48 + MIB + 16)])
    for (const [name, bytes] of [
      ['one', flipped],
      ['one', sealed.subarray(0, -1)],
      ['one', sealed.subarray(0, 48 + MIB + 16 + 32)],
      ['one', without],
      ['one', Buffer.alloc(0)],
      ['other', sealed],
    ] as const) {
      await assert.rejects(all(openSealedFile(recovery.sealing, name, uneven(bytes), 2 * MIB)), { kind: 'corrupt' })
      await assert.rejects(checkSealedFile(name, uneven(bytes), 2 * MIB), { kind: 'corrupt' })
    }
    const other = parseRecoveryKey(newRecoveryKey(randomBytes(32)))
    await assert.rejects(all(openSealedFile(other.sealing, 'one', uneven(sealed), 2 * MIB)), { kind: 'corrupt' })
  })
})

describe('a sealed file of an earlier release', () => {
  const key = createPrivateKey({
    key: Buffer.concat([Buffer.from('302e020100300506032b656e04220420', 'hex'), Buffer.alloc(32, 7)]),
    format: 'der',
    type: 'pkcs8',
  })
  const file = Buffer.from(
    'Rbshv7xH4mNZy4Li_vF7EEGkOYP_XgnsmskbW1uNPhMaomcDBcKUTEnzSlhJM8lUFHva2zHUDAdax0Jx0pvVSSPw--CSaDNvfyYmQzkX9tcdJV2tUj-DZmzjVNwOZQ7R95ZsxQkQ3cvQHFJ_u5Tw8hvQqW41',
    'base64url',
  )

  it('a sealed file of an earlier release is opened and checked', async () => {
    const size = contentsSize(file.length)
    assert.equal(String(await all(openSealedFile(key, 'one', uneven(file), size))), 'of an earlier release')
    await checkSealedFile('one', uneven(file), size)
    file.writeUInt8(file.readUInt8(60) ^ 1, 60)
    await assert.rejects(checkSealedFile('one', uneven(file), size), { kind: 'corrupt' })
  })
})

describe('the rows of a table', () => {
  const rows = Array.from({ length: 50_000 }, (_, i) => `${i}\tname-${i}\t${i * 7919}\n`)
  const chunksOf = async (lines: readonly string[], arriving: typeof uneven = singleChunk) => {
    const chunks: Uint8Array[] = []
    for await (const chunk of cutRows(arriving(Buffer.from(lines.join(''))))) chunks.push(chunk)
    return chunks.map((chunk) => Buffer.from(chunk).toString())
  }

  it('rows are cut at the same lines however they arrive, also around a line that is longer than a chunk', async () => {
    const lines = rows.with(20_000, `${'x'.repeat(5_000_000)}\n`)
    const chunks = await chunksOf(lines, uneven)
    assert.equal(chunks.join(''), lines.join(''))
    assert.ok(chunks.every((chunk) => chunk.endsWith('\n')))
    assert.deepEqual(chunks, await chunksOf(lines))
  })

  it('rows come back from either compression, and have another name in each', async () => {
    const text = Buffer.from(rows.join(''))
    for (const compression of ['gzip', 'brotli'] as const)
      assert.ok((await decompressRows(compressRows(text, compression))).equals(text), compression)
    assert.equal(nameOfRows(text, 'gzip'), createHash('sha256').update(text).digest('hex'))
    assert.notEqual(nameOfRows(text, 'brotli'), nameOfRows(text, 'gzip'))
  })

  it('rows are cut into chunks so that a changed, added or removed row changes one or two chunks', async () => {
    const before = await chunksOf(rows)
    assert.equal(before.join(''), rows.join(''))
    assert.ok(before.length > 10)
    for (const changed of [
      rows.with(20_000, 'changed\n'),
      rows.toSpliced(20_000, 1),
      rows.toSpliced(20_000, 0, 'new\n'),
    ]) {
      const after = await chunksOf(changed)
      assert.equal(after.join(''), changed.join(''))
      assert.ok(after.filter((chunk) => !before.includes(chunk)).length <= 2)
    }
  })
})

describe('of several backups', () => {
  const ats = [
    '2026-03-02T20',
    '2026-03-02T08',
    '2026-03-01T08',
    '2026-02-28T08',
    '2026-02-10T08',
    '2026-01-05T08',
  ].map((hour) => `${hour}:00:00Z`)
  const cases: [days: number, weeks: number, months: number, kept: number[]][] = [
    [0, 0, 0, [0]],
    [2, 0, 0, [0, 2]],
    // 2 March 2026 is a Monday.
    [0, 3, 0, [0, 2, 4]],
    [1, 1, 3, [0, 3, 5]],
    [9, 9, 9, [0, 2, 3, 4, 5]],
  ]
  for (const [days, weeks, months, kept] of cases)
    it(`the newest of ${days} days, ${weeks} weeks and ${months} months are kept`, () => {
      const backups = ats.map((at) => ({ at, epoch: 1, reason: 'schedule' as const }))
      assert.deepEqual([...keptOf(backups, { days, weeks, months })].sort(), kept)
    })

  it('the newest backup of an epoch that a restore ended is kept as long as another one of its day, week and month', () => {
    const backups = ats.map((at, i) => ({ at, epoch: i === 0 ? 2 : 1, reason: 'schedule' as const }))
    const kept = (days: number, weeks: number, months: number) => [...keptOf(backups, { days, weeks, months })].sort()
    assert.deepEqual([kept(1, 0, 0), kept(0, 1, 0), kept(0, 0, 1), kept(0, 0, 0)], [[0, 1], [0, 1], [0, 1], [0]])
  })

  it('backups that somebody asked for are all kept for a week', () => {
    const backups = ats.map((at) => ({ at, epoch: 1, reason: 'request' as const }))
    assert.deepEqual([...keptOf(backups, { days: 1, weeks: 0, months: 0 })], [0, 1, 2, 3])
  })

  it('a backup of an earlier release, which does not say why it was made, outlasts a scheduled one of the same day', () => {
    const at = '2026-03-02T09:00:00.000Z'
    const manifest = {
      layout: 2,
      cairn: '0.1.0',
      fleet: 'fleet',
      key: '0'.repeat(16),
      at,
      fullAt: at,
      epoch: 1,
      number: 0,
      leaf: '',
      reached: { checkpoint: { epoch: 1, number: 0 }, audit: 0 },
      migrations: [],
      tables: [],
      keys: '0'.repeat(64),
      blobs: { count: 0, bytes: 0, lists: [] },
    }
    const sha256 = createHash('sha256').update(JSON.stringify(manifest)).digest('hex')
    const earlier = parseManifest(JSON.stringify({ sha256, manifest }), 'manifest')
    const scheduled = { at: '2026-03-02T23:00:00.000Z', epoch: 1, reason: 'schedule' as const }
    assert.deepEqual([...keptOf([scheduled, earlier], { days: 7, weeks: 4, months: 12 })], [0, 1])
  })
})
