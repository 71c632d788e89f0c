/** What the Sigstore bundle of a version tells about its tarball. */
import type { ProvenanceSupport } from '../../protocol/format/provenance.js'
import { isObject } from '../text/json.js'
import { parseBundle } from './provenance.js'

const BUNDLE = '.sigstore'

export const provenance: ProvenanceSupport = {
  subjectOf: (path) => (path.endsWith(BUNDLE) ? `${path.slice(0, -BUNDLE.length)}.tgz` : undefined),
  read: async (document, { file, package: name, version }) => {
    const { signerIn } = await import('../text/signer.js')
    try {
      parseBundle(document, name, version, file)
      return { ...signerIn(certificateIn(JSON.parse(document))), checked: 'file' }
    } catch {
      return { checked: 'nothing' }
    }
  },
}

/** Older bundles have a chain of certificates, the signer's first. */
function certificateIn({ verificationMaterial: material }: Record<string, unknown>): unknown {
  if (!isObject(material)) return undefined
  const { certificate, x509CertificateChain: chain } = material
  const first = isObject(chain) && Array.isArray(chain.certificates) ? chain.certificates[0] : certificate
  return isObject(first) ? first.rawBytes : undefined
}
