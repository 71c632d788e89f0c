/** Reads the trusted_root.json of a Sigstore instance: its certificate authorities, logs and timestamp authorities. */
import { TrustedRoot } from '@sigstore/protobuf-specs'
import { type TrustMaterial, toTrustMaterial } from '@sigstore/verify'
import { isObject, parseJson, stringIn } from '../../../formats/text/json.js'
import { quoted } from '../../../formats/text/quoted.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface TrustRoot {
  material: TrustMaterial
  /** The addresses of the instance's services. They serve only as names, and are never contacted. */
  services: { authorities: string[]; logs: string[]; certificateLogs: string[]; timestampAuthorities: string[] }
  /** Why it cannot be pinned. One that an earlier version of Cairn has pinned verifies no keyless signature. */
  fault: string | undefined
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
    return { material: toTrustMaterial(root), services, fault: undatedIn(root) }
  } catch (cause) {
    throw invalid('has a key or a certificate that cannot be read', cause)
  }
}

/** The library would trust a service without a start of validity since 1970. */
function undatedIn(root: TrustedRoot): string | undefined {
  const [undated] = [
    ...[...root.tlogs, ...root.ctlogs].flatMap(({ publicKey, baseUrl }) => (publicKey?.validFor?.start ? [] : baseUrl)),
    ...[...root.certificateAuthorities, ...root.timestampAuthorities].flatMap(({ validFor, uri }) =>
      validFor?.start ? [] : uri,
    ),
  ]
  if (undated === undefined) return undefined
  return `The trust root does not say since when ${quoted(undated)} is valid; each log and authority needs validFor.start`
}

function invalid(how: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', `The trust root ${how}`, { code: 'trust_root_invalid', cause })
}
