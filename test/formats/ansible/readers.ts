/** The readers of Ansible's documents, with valid inputs for the fuzzer. */
import { gzipSync } from 'node:zlib'
import { CollectionArchive } from '../../../formats/ansible/archive.js'
import { parseManifest } from '../../../formats/ansible/manifest.js'
import { decodedPart } from '../../../formats/ansible/part-encoding.js'
import { admits } from '../../../formats/ansible/requirement.js'
import { requiredAnsibleIn } from '../../../formats/ansible/runtime-file.js'
import { readVersionDocument } from '../../../formats/ansible/version-document.reader.js'
import {
  AT,
  BASE,
  CLIENT,
  installedFile,
  listing,
  SUM,
  searchedFile,
  sourceWith,
  summed,
} from '../../fuzz/format-targets.js'
import { drain, type FuzzTarget, ofBytes, ofText, streamOf } from '../../fuzz/target.js'
import { collectionEntries } from '../../support/ansible-package.js'
import { tar, tgz } from '../../support/tar-writer.js'

const RUNTIME = "---\nrequires_ansible: '>=2.15.0'\nplugin_routing:\n  modules: {}\n"

export function readers(): FuzzTarget[] {
  const info = { license: ['MIT'], dependencies: { 'a.moss': '>=1.0.0,<2' } }
  const entries = collectionEntries('a.leaf', '1.0.0', info, { 'meta/runtime.yml': RUNTIME })
  const manifest = entries[0].content ?? ''
  const version = JSON.stringify({
    version: '1.0.0',
    namespace: { name: 'a' },
    collection: { name: 'leaf' },
    download_url: `${BASE}a-leaf-1.0.0.tar.gz`,
    artifact: { sha256: SUM, size: 1 },
    metadata: info,
    signatures: [{ signature: 'signed' }],
  })
  const source = { ...sourceWith({ [`${BASE}versions/1.0.0/`]: version }), url: `${BASE}versions/` }
  const wanted = { package: 'a.leaf', version: '1.0.0' }
  return [
    listing('ansible', 'a.leaf', [{ links: { next: null }, data: [{ version: '1.0.0', created_at: AT }] }], source),
    ofBytes('ansible versions', (input) => readVersionDocument(input, wanted, CLIENT), version),
    ofBytes('ansible archives', readArchive, tar(entries)),
    ofBytes('ansible manifests', parseManifest, manifest),
    ofBytes('ansible runtime files', requiredAnsibleIn, RUNTIME),
    ofBytes('ansible form parts', (input) => decodedPart(streamOf(input)), 'H4sIAAAA\r\nAAAAAw==\r\n'),
    ofText('ansible requirements', (input) => admits(input, '1.2.0'), '>=1.0.0-rc.1,!=1.1,<2'),
    installedFile('usr/share/ansible/collections/ansible_collections/a/leaf/MANIFEST.json', manifest),
    searchedFile('a-leaf-1.0.0.tar.gz', tgz(entries)),
  ]
}

async function readArchive(input: Buffer): Promise<void> {
  const archive = new CollectionArchive()
  await drain(archive.watch(streamOf(gzipSync(summed(input)))))
  archive.describe()
}
