/**
 * A package is signed by the .changes file of its upload, which lists its digest. A source package may also be signed itself; its .dsc file
 * names its archives, which were compared with it when they arrived.
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import {
  type SignatureDocument,
  type SignatureSource,
  type SignatureSupport,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { clearSignatures } from '../text/clear-signed.js'
import { parseSums } from './changes.js'
import { Paragraph } from './paragraph.js'

export const signatures: SignatureSupport = {
  schemes: ['openpgp'],
  howToSign: 'upload it with dput and a signed .changes file',
  isLocalOnly: true,
  find: (version, source) => {
    const uploads = storedFilesWhere(version, (path) => path.endsWith('.changes')).reverse()
    return storedFilesWhere(version, (path) => /\.(?:d?deb|dsc)$/.test(path)).map((file) => ({
      file,
      documents: () => [
        ...uploads.map((changes) => clearSigned(source, changes, (signed) => lists(signed, file))),
        ...(file.path.endsWith('.dsc') ? [clearSigned(source, file, () => true)] : []),
      ],
    }))
  },
}

function clearSigned(
  source: SignatureSource,
  file: RecordedFile,
  check: (signed: Uint8Array) => boolean,
): SignatureDocument {
  return { file, read: async () => clearSignatures((await source.document(file.path)) ?? Buffer.alloc(0), check) }
}

function lists(changes: Uint8Array, { digest }: RecordedFile): boolean {
  const what = 'The .changes file'
  return parseSums(Paragraph.parse(changes, what), what).some(({ sha256 }) => sha256 === digest)
}
