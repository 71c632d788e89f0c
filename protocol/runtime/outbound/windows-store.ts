/** Reads the certificate stores of Windows from what `reg query KEY /s` prints. PowerShell would take a second, and companies restrict it. */
import { X509Certificate } from 'node:crypto'

/** The stores of the machine and of the user, those of group policies, and that of the domain. */
export const WINDOWS_STORES = [
  'HKLM\\Software\\Microsoft\\SystemCertificates',
  'HKCU\\Software\\Microsoft\\SystemCertificates',
  'HKLM\\Software\\Policies\\Microsoft\\SystemCertificates',
  'HKCU\\Software\\Policies\\Microsoft\\SystemCertificates',
  'HKLM\\Software\\Microsoft\\EnterpriseCertificates',
]

/** A key is named after the store and the certificate's thumbprint. */
const ENTRY = /\\(Root|CA|Disallowed)\\Certificates\\([0-9A-F]{40})\r?\n[ \t]+Blob[ \t]+REG_BINARY[ \t]+([0-9A-F]+)/gi
const PROPERTY_HEAD_BYTES = 12
const CERTIFICATE_PROPERTY = 32

/** The trusted roots and the intermediate authorities in PEM form, without those that are disallowed. */
export function windowsAuthorities(listing: string): string[] {
  const entries = [...listing.matchAll(ENTRY)].map(([, store = '', thumbprint = '', hex = '']) => ({
    store: store.toLowerCase(),
    thumbprint: thumbprint.toLowerCase(),
    hex,
  }))
  const disallowed = new Set(entries.filter(({ store }) => store === 'disallowed').map(({ thumbprint }) => thumbprint))
  return entries.flatMap(({ store, thumbprint, hex }) => {
    const certificate = disallowed.has(thumbprint) ? undefined : certificateIn(Buffer.from(hex, 'hex'))
    // Windows does not trust a root that lies among the intermediate authorities, but OpenSSL would.
    if (!certificate || (store === 'ca' && certificate.subject === certificate.issuer)) return []
    return [certificate.toString()]
  })
}

/** A blob is a list of properties. Each has a number, a reserved word, a length and its bytes. */
function certificateIn(blob: Buffer): X509Certificate | undefined {
  try {
    let at = 0
    while (blob.readUInt32LE(at) !== CERTIFICATE_PROPERTY) at += PROPERTY_HEAD_BYTES + blob.readUInt32LE(at + 8)
    const start = at + PROPERTY_HEAD_BYTES
    return new X509Certificate(blob.subarray(start, start + blob.readUInt32LE(at + 8)))
  } catch {
    return undefined
  }
}
