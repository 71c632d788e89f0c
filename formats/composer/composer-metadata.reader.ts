/** Reads an upstream's packages.json, and the versions of one package, behind the door (protocol/runtime/reading). */

import type { UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget, pastLimit } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { isObject, type JsonObject, own, parseJson, stringIn } from '../text/json.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { advisoriesIn, distOf, writeEntry } from './entry.js'
import { expand, MINIFIED } from './minified.js'
import { archivePath, isCommit, recordedVersion } from './path.js'
import { canonicalVersion, isBranch, normalize } from './version.js'

export interface ComposerOffers {
  /** The oldest first. */
  versions: OfferedVersion[]
  /** Addresses of archives, by path. */
  urls: Map<string, string>
  /** The notes on the package, with the upstream's list of malware and its advisories (package-notes.ts). */
  meta: string
  /** Further documents with packages, in the protocol of Composer 1. */
  includes: string[]
}

/** What the upstream's packages.json says about advisories. */
export interface AuditOffer {
  isInDocuments: boolean
  hasService: boolean
}

const WHAT = "The upstream's document"
/** A short minified document can stand for very long entries. */
const LIMITS = { versions: 20_000, fields: 1_000_000, 'characters in entries': 64_000_000 }
const MAX_ENTRY = 1024 * 1024
const ROOT = "The upstream's packages.json"
const ADDRESSES = ['metadata-url', 'providers-lazy-url', 'providers-url', 'search', 'security-advisories']
const MAX_SUMMARY = 512 * 1024
const DOOR = {
  module: new URL('./composer-metadata.reader.js', import.meta.url),
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 16 * 1024,
}

/** Reduces packages.json to its addresses and the names of the packages that it has itself. */
export const summarizeRoot = reader({
  ...DOOR,
  what: ROOT,
  read(bytes: Buffer, _: undefined): Uint8Array {
    const root = parseJson(bytes, ROOT)
    if (!isObject(root)) throw new RegistryError('invalid', `${ROOT} is no object`)
    const summary = JSON.stringify({
      ...Object.fromEntries(ADDRESSES.map((key) => [key, root[key]])),
      packages: root.packages && Object.keys(isObject(root.packages) ? root.packages : {}),
      includes: Boolean(root.includes),
    })
    if (summary.length > MAX_SUMMARY) throw pastLimit(ROOT, MAX_SUMMARY, 'characters in names and addresses')
    return Buffer.from(summary)
  },
})

export const readOffers = reader({
  ...DOOR,
  what: WHAT,
  read: (bytes: Buffer, { name, url, audits }: { name: string; url: string; audits?: AuditOffer }) =>
    offersIn(parseJson(bytes, WHAT), name, url, audits),
})

/** `url`: that of the document. Entries without a valid version are skipped. Throws `invalid` and `too_large`. */
export function offersIn(document: unknown, name: string, url: string, audits?: AuditOffer): ComposerOffers {
  if (!isObject(document) || typeof (document.packages ?? document.includes) !== 'object')
    throw new RegistryError('invalid', `${WHAT} lists no packages`)
  const { packages, minified, filter, includes } = document
  const listed = isObject(packages) ? own(packages, name) : undefined
  const budget = new Budget(WHAT, LIMITS)
  const versions = new Map<string, OfferedVersion>()
  const urls = new Map<string, string>()
  let entry: JsonObject = {}
  for (const given of Object.values(typeof listed === 'object' ? (listed ?? []) : []).filter(isObject)) {
    entry = minified === MINIFIED ? expand(entry, given) : given
    budget.spend('versions')
    budget.spend('fields', Object.keys(entry).length)
    const version = canonicalVersion(stringIn(entry.version))
    if (version === undefined || versions.has(version)) continue
    const address = addressOf(entry, name, url)
    const offer = offerOf(entry, name, version, address)
    budget.spend('characters in entries', offer.meta.length + address.length)
    versions.set(version, offer)
    for (const { path } of offer.files) urls.set(path, address)
  }
  const notes = {
    filter: isObject(filter) && Array.isArray(filter.malware) ? { malware: filter.malware } : undefined,
    advisories: audits?.isInDocuments ? advisoriesIn(document['security-advisories']) : undefined,
    hasAuditService: audits?.hasService,
  }
  return {
    versions: [...versions.values()].reverse(),
    urls,
    meta: limited(JSON.stringify(notes)),
    includes: isObject(includes) ? Object.keys(includes) : [],
  }
}

function offerOf(entry: JsonObject, name: string, version: string, address: string): OfferedVersion {
  const dist = address === '' ? undefined : distOf(entry)
  // Without a commit or a checksum, only the address and the time tell that a branch has moved.
  if (dist && isBranch(version) && !isCommit(dist.reference) && dist.shasum === '')
    dist.reference = sha256(address + dist.reference + stringIn(entry.time))
  // The server's date for a branch may be older than the commit.
  const publishedAt = isBranch(version) ? '' : (plausibleTime(entry['published-time']) ?? '')
  // The author of a commit chooses its time, which can therefore show that a tag has moved, but never that it is old.
  const committedAt = isoTime(entry.time) ?? ''
  const files: UpstreamFile[] = dist
    ? [
        {
          path: archivePath(name, version, dist),
          offered: true,
          ...(publishedAt !== '' && committedAt > publishedAt && { publishedAt: committedAt }),
          ...(dist.shasum && { promised: { sha1: dist.shasum } }),
        },
      ]
    : []
  return {
    version: recordedVersion(version, dist),
    publishedAt,
    files,
    meta: limited(writeEntry(entry, stringIn(entry.version), dist)),
  }
}

/** The address of the archive, with Composer's placeholders filled in; '' if it has none on the web. */
function addressOf({ dist, version }: JsonObject, name: string, base: string): string {
  if (!isObject(dist) || typeof dist.url !== 'string' || dist.url === '' || dist.url.length > 4096) return ''
  const values: JsonObject = {
    type: dist.type,
    reference: dist.reference,
    package: name,
    version: normalize(stringIn(version)),
    prettyVersion: version,
  }
  const filled = dist.url.replace(/%(package|version|prettyVersion|reference|type)%/g, (_, key: string) =>
    stringIn(values[key]).slice(0, 256),
  )
  const url = URL.canParse(filled, base) ? new URL(filled, base) : undefined
  // Like Composer, Cairn takes no code over plain http from a repository that uses https.
  return url && (url.protocol === 'https:' || (url.protocol === 'http:' && base.startsWith('http:'))) ? url.href : ''
}

function limited(entry: string): string {
  if (entry.length > MAX_ENTRY) throw pastLimit(WHAT, MAX_ENTRY, 'characters in one entry')
  return entry
}
