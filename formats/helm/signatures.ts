/** A chart is signed by its provenance file. In a local repository, a signature of its OCI manifest counts, too. */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import {
  documentAt,
  type SignatureSource,
  type SignatureSupport,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readEntry } from '../oci/entry.js'
import { signatures as ofImages } from '../oci/signatures.js'
import { clearSignatures } from '../text/clear-signed.js'
import { chartIn } from './entry.js'
import { archivePath, PROVENANCE_SUFFIX } from './name.js'
import { checkProvenance, parseSignedText } from './provenance.js'

export const signatures: SignatureSupport = {
  schemes: ['openpgp', ...ofImages.schemes],
  comesLater: true,
  howToSign: 'upload the .prov file that "helm package --sign" makes',
  find: async (version, source, tags) => {
    const manifests = source.upstream ? [] : await ofImages.find(version, source, tags)
    const archive = await archiveOf(version, source)
    if (!archive) return manifests
    const chart = chartIn(version.meta) ?? { name: version.package, version: version.version }
    const isAbout = (signed: Uint8Array) => {
      checkProvenance(parseSignedText(signed), chart, archive)
      return true
    }
    const parse = (document: Buffer) => {
      const found = clearSignatures(document, isAbout)
      if (found.length === 0) throw new RegistryError('invalid', 'The provenance file has no signed text')
      return found
    }
    async function* documents() {
      if (archive) yield* documentAt(source, archive.path + PROVENANCE_SUFFIX, parse)
      for (const manifest of manifests) yield* manifest.documents()
    }
    return [{ file: archive, documents }]
  },
  vouchesFor: (version, tags) => (chartIn(version.meta) ? [] : (ofImages.vouchesFor?.(version, tags) ?? [])),
}

/** A chart that gets its provenance file later gets another manifest, and its archive moves there. */
async function archiveOf(version: Manifest, source: SignatureSource): Promise<RecordedFile | undefined> {
  const [own] = storedFilesWhere(version, (path) => path.endsWith('.tgz'))
  const chart = chartIn(version.meta)
  if (own || !chart || source.upstream) return own
  const moved = await source.file(archivePath(chart))
  return moved && readEntry(version.meta).references.includes(`sha256:${moved.digest}`) ? moved : undefined
}
