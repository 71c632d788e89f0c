/** What the sources make of the layouts that formats describe, also for a format that they have never heard of. */

import assert from 'node:assert/strict'
import { it } from 'node:test'
import { conda } from '../../formats/conda.js'
import { recognizeArchive } from '../../primary/import/sources/folder/archives.js'
import { type FormatWithImports, loadImports, ProductFormats } from '../../primary/import/sources/known-formats.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'
import { collectionTgz } from '../support/ansible-package.js'
import { tgz } from '../support/tar-writer.js'

const moss: FormatWithImports = {
  format: { name: 'moss', alias: 'lichen', routes: [], hashes: [] },
  imports: {
    products: { nexus: { names: ['moss2'] } },
    folders: { signs: [{ in: ['tar'], name: /^MOSS\.json$/ }] },
  },
}

it("a format is found by its own names in other products, and has Artifactory's usual addresses", async () => {
  const formats = new ProductFormats([...(await loadImports()), moss])
  assert.deepEqual(
    ['moss2', 'lichen', 'apk', 'fern'].map((name) => formats.ownName('nexus', name)),
    ['moss', 'moss', 'alpine', 'fern'],
  )
  assert.equal(formats.ownName('artifactory', 'moss2'), 'moss2')
  assert.deepEqual(formats.artifactoryRoots('moss', 'old'), ['api/lichen/old/', 'old/'])
})

it('the sign with the least doubt decides the format of an archive, wherever it stands', async () => {
  const known = [...(await loadImports()), moss]
  const formatOf = async (name: string, ...files: string[]) => {
    const packed = tgz(files.map((file) => ({ name: file, content: '' })))
    const bytes: Bytes = {
      size: packed.length,
      source: 'upstream',
      read: (range) => singleChunk(packed.subarray(range?.start, range?.end)),
    }
    return (await recognizeArchive(known, 'tar', { name, bytes }))?.format
  }
  assert.equal(await formatOf('a.tgz', 'a/main.tf', 'a/package.json', 'MOSS.json'), 'moss')
  assert.equal(await formatOf('a.tgz', 'a/main.tf', 'a/package.json'), 'npm')
  assert.equal(await formatOf('a.tar.gz', 'a/package.json', 'a/main.tf'), 'terraform')
  assert.equal(await formatOf('a.tgz', 'a/README'), undefined)
})

it("conda's indexes are passed over in every compression, whichever source lists them", async () => {
  const { place, products } = (await conda.imports?.()) ?? {}
  const isPassedOver = (path: string) => [place?.({ path }) === undefined, products?.generated?.test(path)]
  for (const ending of ['', '.bz2', '.gz', '.xz', '.zst'])
    assert.deepEqual(isPassedOver(`noarch/repodata.json${ending}`), [true, true], ending)
  assert.deepEqual(isPassedOver('noarch/moss-1.0-0.conda'), [false, false])
})

it('a module whose import support fails to load does not stop the imports of other formats', async () => {
  const broken = { name: 'broken', hashes: [], routes: [], imports: () => Promise.reject(new Error('no such file')) }
  const working = { name: 'working', hashes: [], routes: [], imports: async () => ({ products: {} }) }
  const loaded = await loadImports([broken, working])
  assert.deepEqual(
    loaded.map(({ imports }) => imports),
    [{}, { products: {} }],
  )
})

it('every format whose packages are plain archives says how to find them in a folder', async () => {
  const unfound = (await loadImports()).filter(({ format, imports: { folders } }) => {
    const isArchive = format.bareFiles?.endings.some((ending) => /^\.(zip|tar|tar\.gz|tgz)$/.test(ending))
    return isArchive && !(folders?.signs ?? folders?.pathOfZip ?? folders?.reader)
  })
  assert.deepEqual(
    unfound.map(({ format }) => format.name),
    [],
    'Give `imports` the member `folders.signs`',
  )
})

it('an archive with a MANIFEST.json at its top is a collection of Ansible', async () => {
  const bytes = new BufferedBytes(collectionTgz('acme.moss', '1.0.0'), 'cache')
  const found = await recognizeArchive(await loadImports(), 'tar', { name: 'acme-moss-1.0.0.tar.gz', bytes })
  assert.deepEqual(found, { format: 'ansible' })
})
