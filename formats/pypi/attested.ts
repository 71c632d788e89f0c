/** What the attestations of a distribution tell about it. */
import type { ProvenanceSupport } from '../../protocol/format/provenance.js'
import { isObject } from '../text/json.js'
import { checkAttestation } from './attestations.js'
import { provenancePath } from './name.js'

const SUFFIX = provenancePath('')

export const provenance: ProvenanceSupport = {
  subjectOf: (path) => (path.endsWith(SUFFIX) ? path.slice(0, -SUFFIX.length) : undefined),
  read: async (document, { file }) => {
    const { signerIn } = await import('../text/signer.js')
    try {
      const attestation = JSON.parse(document).attestation_bundles[0].attestations[0]
      checkAttestation(attestation, file.path.split('/').at(-1) ?? '', file)
      const material = isObject(attestation) ? attestation.verification_material : undefined
      return { ...signerIn(isObject(material) ? material.certificate : undefined), checked: 'signature' }
    } catch {
      return { checked: 'nothing' }
    }
  },
}
