import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { it } from 'node:test'
import { constants, gzipSync } from 'node:zlib'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { readFrames, writeFrames } from '../../../protocol/stores/deltas/codec/frames.js'
import { damagedPatch, type SeekableFile } from '../../../protocol/stores/deltas/codec/symbols.js'
import { applyPatch, makePatch } from '../../../protocol/stores/deltas/patches.js'
import { edited, inMemory, sourceText } from '../../support/builds.js'
import { Random } from '../../support/random.js'
import { tar } from '../../support/tar-writer.js'
import { zip } from '../../support/zip-writer.js'

const TEXT = sourceText(1, 1_200_000)
/** The ends of a base and of a new file, with the patch between them. */
const FIRST_FORMAT = [
  'H4sIAAAAAAAAA0WQQQ4DMQgD733FPiEQIORBvbaH7f9VaRWGE8gyxvb9+37e13jdz5Qz7cxdeJxF/SyzECtO1FGWigx0FcwMTdQ38uirg2XxphrfccoPM7Asnmvd+iq94EeALXiL20Rv82NHZ8OMDByKYFs6iygBZXZq6yq8+4kuLbrJRbuS1r3N+ANmnTlxwAEAAA==',
  'Q0FJUk5QMQpFAAAAAADsEQ0MEgMgLRQHO2NgaGhgaWhwaGjgaGhoYAQAY2BgYJKWYzNkZGMAAGNgYGBglWZUYGAAAGtoYGloYPkzmZFFi5uDhZkZAEsGAHXHoQEAIBCAwEP339ngF4MUYO8/Ky9RKqVZmb6eboEDS1TISy1XyMnMS+VKVTA0MjGxNLCwtDQzNDA0NDQ0MjQ2MTUzNDPPurngzEwABcGxDQAADMOgoQr+/+PCAUNIJQ9raMAGGhsBATYAyf9QMdvvFXlCTAglz+mQoVKVDnfSfb9SG8wEMgbbBFceXmhpaoi0xjEdMbQob4SZrsPY7WwiNiA=',
  'H4sIAAAAAAAAA0VQMQ4DMQjb7xV5QkwIJc/pkKFSlQ530n2/UhvMBDIG25zXZ81Sj/NXsavuOgK33UjfTQtEg2Ox5HEF9X/3Wda8y/u15jELhGNVnqfQoBKlpBPz4DVRGqHpGjFUiXnwOjec08GNYWmaRFTqATSBdAahXbTMoBmsZ1qjGCxf9ODb4JpfaPYFatmgzJkBAAA=',
]
const { signal } = new AbortController()

const seekable = (bytes: Buffer): SeekableFile => ({
  size: bytes.length,
  read: (into, position) => void bytes.copy(into, 0, position),
})
const patchOf = (base: Buffer, file: Buffer, gapBytes?: number) =>
  Buffer.concat([...writeFrames(seekable(base), seekable(file), gapBytes)])

function partsOf(base: Buffer, patch: Buffer, size: number): (Buffer | number)[] {
  let at = 0
  const fill = (into: Uint8Array) => {
    if (at + into.length > patch.length) throw damagedPatch('it ends too early')
    at += patch.copy(into, 0, at)
  }
  return Array.from(readFrames(seekable(base), fill, size), (part) =>
    typeof part === 'number' ? part : Buffer.from(part),
  )
}

/** Returns the patch's share of the file, after checking that it gives the file. */
function roundTrip(base: Buffer, file: Buffer): number {
  const patch = patchOf(base, file)
  assert.ok(Buffer.concat(partsOf(base, patch, file.length) as Buffer[]).equals(file))
  return patch.length / file.length
}

function members(text: Buffer): { name: string; content: string }[] {
  return text
    .toString('latin1')
    .split(' zz')
    .map((content, at) => ({ name: `file-${at}`, content }))
}

const PACKINGS: Record<string, (text: Buffer) => Buffer> = {
  'an uncompressed file': (text) => text,
  'a file of zlib': (text) => gzipSync(text),
  'a file of GNU gzip': (input) => execFileSync('gzip', ['-9'], { input }),
  'a file with stored blocks': (text) => gzipSync(text, { level: 0 }),
  'a file with fixed codes': (text) => gzipSync(text, { strategy: constants.Z_FIXED }),
  'a file without matches': (text) => gzipSync(text, { strategy: constants.Z_HUFFMAN_ONLY }),
  'several gzip members': (text) => Buffer.concat([gzipSync(text.subarray(0, 9999)), gzipSync(text.subarray(9999))]),
  'a gzip file in a tar': (text) => tar([{ name: 'layer', content: gzipSync(text) }]),
  'a zip with sizes behind its members': (text) => zip(members(text).map((one) => ({ ...one, described: true }))),
  'a jar in a jar': (content) => zip([{ name: 'a.jar', stored: true, content: zip([{ name: 'a', content }]) }]),
}
for (const [name, pack] of Object.entries(PACKINGS))
  it(`a patch rebuilds ${name} bit for bit, from less than a tenth of its size`, () => {
    const share = roundTrip(pack(TEXT), pack(edited(TEXT)))
    assert.ok(share < 0.1, String(share))
  })

it('a patch finds content that has moved far', () => {
  const [first, second] = [randomBytes(4_000_000), randomBytes(4_000_000)]
  assert.ok(roundTrip(Buffer.concat([first, second]), Buffer.concat([second, first])) < 0.1)
})

it('a patch rebuilds empty, truncated and damaged archives', () => {
  const random = new Random(2)
  const text = TEXT.subarray(0, 20_000)
  const sound = Buffer.concat([
    gzipSync(text, { memLevel: 1 }),
    zip([{ name: 'a', content: text }]),
    gzipSync('a', { level: 0 }),
  ])
  roundTrip(Buffer.alloc(0), sound)
  roundTrip(sound, Buffer.alloc(0))
  for (let round = 0; round < 60; round++) {
    const file = Buffer.from(sound.subarray(0, sound.length - random.below(round % 2 ? 40 : 15_000)))
    file[random.below(round % 3 ? file.length : 60)] = random.below(256)
    assert.ok(roundTrip(file, file) < 0.2)
    roundTrip(sound, file)
  }
})

it('a patch leaves out the whole pieces for which its base is no help', () => {
  const file = Buffer.concat([TEXT, randomBytes(1_000_000), TEXT])
  let [at, gaps] = [0, 0]
  for (const part of partsOf(TEXT, patchOf(TEXT, file, 100_000), file.length)) {
    if (typeof part === 'number') {
      assert.deepEqual([at % 100_000, part % 100_000], [0, 0])
      gaps += part
    } else assert.ok(file.subarray(at, at + part.length).equals(part))
    at += typeof part === 'number' ? part : part.length
  }
  assert.ok(gaps >= 500_000 && gaps <= 1_000_000, String(gaps))
  assert.ok(patchOf(TEXT, randomBytes(1_000_000), 100_000).length < 50)
})

it('a damaged patch is refused in words, or gives as many bytes as the file has', () => {
  const random = new Random(3)
  const [base, file] = [gzipSync(TEXT.subarray(0, 30_000)), gzipSync(edited(TEXT.subarray(0, 30_000)))]
  const sound = patchOf(base, file)
  for (let round = 0; round < 100; round++) {
    const patch = Buffer.from(sound)
    patch[random.below(round % 2 ? 100 : patch.length)] = random.below(256)
    try {
      const lengths = partsOf(base, patch, file.length).map((part) => (typeof part === 'number' ? part : part.length))
      assert.equal(
        lengths.reduce((sum, length) => sum + length),
        file.length,
      )
    } catch (error) {
      assert.ok(error instanceof RegistryError && error.kind === 'corrupt', String(error))
    }
  }
})

it('a patch of the first format, as exports carry it, still applies', () => {
  const [base, patch, file] = FIRST_FORMAT.map((text) => Buffer.from(text, 'base64')) as [Buffer, Buffer, Buffer]
  const before = TEXT.subarray(0, 150_000)
  const parts = partsOf(Buffer.concat([before, base]), patch, before.length + file.length)
  assert.ok(Buffer.concat(parts as Buffer[]).equals(Buffer.concat([before, file])))
})

it('the threads for patches pass on a failing input, a short patch and an abort', async () => {
  const failing = { size: 9, read: () => assert.fail('the disk is gone') }
  await assert.rejects(collect(makePatch(failing, inMemory(TEXT), { signal })), /the disk is gone/)
  const short = singleChunk(patchOf(TEXT, TEXT).subarray(0, 20))
  await assert.rejects(applyPatch(inMemory(TEXT), short, { size: TEXT.length, signal }).next(), /ends too early/)
  const stop = new AbortController()
  const making = makePatch(inMemory(TEXT), inMemory(TEXT), stop)
  await making.next()
  stop.abort(new Error('enough'))
  await assert.rejects(collect(making), /enough/)
})
