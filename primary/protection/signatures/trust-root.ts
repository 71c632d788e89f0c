/** Reads the trusted_root.json of a Sigstore instance: its certificate authorities, logs and timestamp authorities. */
import { TrustedRoot } from '@sigstore/protobuf-specs'
import { type TrustMaterial, toTrustMaterial } from '@sigstore/verify'
import { isObject, parseJson, stringIn } from '../../../formats/text/json.js'
import { RegistryError } from '../../../protocol/errors.js'

export interface TrustRoot {
  material: TrustMaterial
  /** The addresses of the instance's services. They serve only as names, and are never contacted. */
  services: { authorities: string[]; logs: string[]; certificateLogs: string[]; timestampAuthorities: string[] }
}

/** Throws `invalid`. */
export function parseTrustRoot(document: string): TrustRoot {
  const parsed = parseJson(document, 'The trust root')
  if (!isObject(parsed) || !stringIn(parsed.mediaType).startsWith('application/vnd.dev.sigstore.trustedroot'))
    throw invalid('is no trusted_root.json of Sigstore: its mediaType says otherwise')
  const root = readRoot(parsed)
  const { authorities, logs, timestampAuthorities } = root.services
  if (authorities.length + logs.length === 0)
    throw invalid('has neither a certificate authority nor a transparency log')
  if (logs.length + timestampAuthorities.length === 0)
    throw invalid('needs a transparency log or a timestamp authority, which tells when something was signed')
  return root
}

function readRoot(parsed: unknown): TrustRoot {
  try {
    const root = TrustedRoot.fromJSON(parsed)
    const services = {
      authorities: root.certificateAuthorities.map(({ uri }) => uri),
      logs: root.tlogs.map(({ baseUrl }) => baseUrl),
      certificateLogs: root.ctlogs.map(({ baseUrl }) => baseUrl),
      timestampAuthorities: root.timestampAuthorities.map(({ uri }) => uri),
    }
    return { material: toTrustMaterial(root), services }
  } catch (cause) {
    throw invalid('has a key or a certificate that cannot be read', cause)
  }
}

function invalid(how: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', `The trust root ${how}`, { code: 'trust_root_invalid', cause })
}
