/**
 * Package URLs (purl): names of packages that scanners and software SBOMs understand, in all ecosystems. A format says how its
 * names are written there.
 */
import type { Manifest, VersionKey } from '../contract/records/packages.js'

export interface PackageUrlRules {
  /** Default: the name of the format. */
  readonly type?: string
  /** Namespace and name, separated by slashes. Default: the name of the package. */
  name?(packageName: string): string
  /** Its packages are built for one architecture and one operating system, whose vendor is their namespace. */
  readonly isOfDistribution?: true
  /** What scanners need besides name and version. The entry may be ''. */
  details?(version: Pick<Manifest, 'package' | 'version' | 'meta'>): PackageUrlDetails
}

export interface PackageUrlDetails {
  /** Without what the qualifiers say. Default: as it is recorded. */
  version?: string
  vendor?: string | undefined
  /** Qualifiers without a value are left out. */
  qualifiers?: Record<string, string | undefined>
}

export function packageUrl(
  { name: format, purl = {} }: { readonly name: string; readonly purl?: PackageUrlRules },
  of: VersionKey,
  { vendor = '', qualifiers = {} }: Omit<PackageUrlDetails, 'version'> = {},
): string {
  const path = [vendor, ...(purl.name?.(of.package) ?? of.package).split('/')].filter(Boolean).map(encoded).join('/')
  const sorted = Object.entries(qualifiers).sort(([a], [b]) => (a < b ? -1 : 1))
  const query = sorted.flatMap(([key, value]) => (value ? `${key}=${encoded(value)}` : []))
  const version = of.version === '' ? '' : `@${encoded(of.version)}`
  return `pkg:${purl.type ?? format}/${path}${version}${query.length === 0 ? '' : `?${query.join('&')}`}`
}

/** A colon is never encoded. Half of a surrogate pair cannot be. */
function encoded(text: string): string {
  return encodeURIComponent(text.replace(/\p{Cs}/gu, '\uFFFD'))
    .replaceAll('%3A', ':')
    .replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
}
