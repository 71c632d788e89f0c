/** The provenance of a tarball: the bundle of its publish, or the attestations that the upstream has. */
import {
  documentAt,
  SIGNATURE_VALUES,
  type Signature,
  type SignatureSupport,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { isObject, parseJson } from '../text/json.js'
import { bundlePath } from './name.js'
import { isPurl, upstreamAttestationsPath } from './provenance.js'

export const signatures: SignatureSupport = {
  schemes: ['sigstore'],
  howToSign: 'publish it with "npm publish --provenance"',
  find: (manifest, source) =>
    storedFilesWhere(manifest, (path) => path.endsWith('.tgz')).map((file) => {
      const { package: name, version } = manifest
      const subject = {
        digests: { sha512: file.hashes.sha512 },
        isName: (purl: unknown) => isPurl(purl, name, version),
      }
      const signatureOf = (bundle: unknown): Signature => ({ scheme: 'sigstore', bundle, subject })
      const { upstream } = source
      if (!upstream) {
        const parse = (document: Buffer) => [signatureOf(parseJson(document, 'The Sigstore bundle', SIGNATURE_VALUES))]
        return { file, documents: () => documentAt(source, bundlePath(name, version), parse) }
      }
      const read = async () =>
        bundlesIn(await upstream({ path: upstreamAttestationsPath(name, version) }, false)).map(signatureOf)
      return { file, documents: () => [{ read }] }
    }),
}

function bundlesIn(document: Buffer | undefined): unknown[] {
  const answer = document && parseJson(document, "The upstream's list of attestations", SIGNATURE_VALUES)
  const list = isObject(answer) && Array.isArray(answer.attestations) ? answer.attestations : []
  return list.filter(isObject).map(({ bundle }) => bundle)
}
