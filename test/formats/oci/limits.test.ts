/** Manifests, image archives and signatures that are small, but would take long to read. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { digestOf } from '../../../formats/oci/digest.js'
import { entryOf } from '../../../formats/oci/entry.js'
import { readImageArchive } from '../../../formats/oci/image-archive.js'
import { INDEX, listingRefusal, parseManifest } from '../../../formats/oci/manifest.js'
import { goodSignatureOf } from '../../../primary/packages/openpgp/verify.js'
import { readEnvelope } from '../../../primary/protection/signatures/notation-envelope.js'
import { verifySigstore } from '../../../primary/protection/signatures/sigstore.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { type Entry, tar } from '../../support/tar-writer.js'

const json = (value: unknown) => Buffer.from(JSON.stringify(value))

function archiveOf(entries: Entry[]) {
  const whole = tar(entries)
  const read = ({ start, end } = { start: 0, end: whole.length }) => singleChunk(whole.subarray(start, end))
  return readImageArchive({ size: whole.length, source: 'cache', read }, new AbortController().signal)
}

it('a manifest with too many values or annotations is refused, naming the limit', () => {
  const annotations = Object.fromEntries(Array.from({ length: 10_001 }, (_, i) => [i, '']))
  for (const [more, message] of [
    [{ other: Array(80_000).fill(1) }, /more than 80,000 values/],
    [{ annotations }, /more than 10000 annotations/],
  ] as const)
    assert.throws(() => parseManifest(json({ schemaVersion: 2, manifests: [], ...more }), INDEX), {
      code: 'MANIFEST_INVALID',
      message,
    })
})

it('only a manifest with a subject is refused for the size of its annotations', () => {
  const document = { schemaVersion: 2, manifests: [], annotations: { note: 'a'.repeat(300_000) } }
  const subject = { mediaType: INDEX, digest: digestOf(json({})), size: 2 }
  const refusal = (more: object) => listingRefusal(parseManifest(json({ ...document, ...more }), INDEX))
  assert.equal(refusal({}), undefined)
  assert.match(String(refusal({ subject })), /256 KiB of annotation bytes/)
})

it('an overlong artifactType is refused in a push, and stays out of the record of an upstream’s manifest', () => {
  const manifest = parseManifest(json({ schemaVersion: 2, manifests: [], artifactType: 'a'.repeat(100_000) }), INDEX)
  assert.match(String(listingRefusal(manifest)), /artifactType has more than 255 characters/)
  assert.ok(entryOf(manifest, 1).length < 1000)
})

it('an image archive whose indexes list each other many times over is refused', async () => {
  const entries: Entry[] = []
  let content = json({ schemaVersion: 2, manifests: [] })
  for (let level = 0; level < 4; level++) {
    entries.push({ name: `blobs/${level}`, content })
    const part = { mediaType: INDEX, digest: digestOf(content), size: content.length }
    content = json({ schemaVersion: 2, manifests: Array(12).fill(part) })
  }
  await assert.rejects(archiveOf([...entries, { name: 'index.json', content }]), /more than 10,000 manifests/)
})

it('an archive of docker save counts the layers of an image once for each tag', async () => {
  const content = json([{ Config: 'a', Layers: Array(1000).fill('a'), RepoTags: Array(201).fill('a:1') }])
  await assert.rejects(archiveOf([{ name: 'a' }, { name: 'manifest.json', content }]), /more than 200,000 references/)
})

it('signatures with far more proofs or bytes than real ones are refused before they are parsed', async () => {
  const subject = { digests: {}, isName: () => true }
  const sigstore = (verificationMaterial: object) => () =>
    verifySigstore({ scheme: 'sigstore', bundle: { verificationMaterial }, subject }, [], undefined)
  assert.throws(sigstore({ tlogEntries: Array(17).fill({}) }), /more than 16 proofs/)
  assert.throws(sigstore({ certificate: { rawBytes: 'A'.repeat(140_000) } }), /more than 128 KiB/)
  const large = Buffer.alloc(140_000, 0x80)
  assert.throws(
    () => readEnvelope({ scheme: 'notation', encoding: 'cose', envelope: large, subject }),
    /more than 128 KiB/,
  )
  await assert.rejects(
    goodSignatureOf([], () => singleChunk(large), large, 'binary', 0),
    /more than 64 KiB/,
  )
})
