/** Reads an upstream's packages.json, and the versions of one package, behind the door (protocol/runtime/reading). */

import type { UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget, pastLimit } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, parseJson, stringIn } from '../text/json.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { isConstraint } from './constraint.js'
import { advisoriesIn, distOf, type ListedDist, writeEntry } from './entry.js'
import { INDEX, summarize } from './index-summary.js'
import { bytesWithMarks, unmarkedJson } from './json-marks.js'
import { listedPackages } from './listed-packages.js'
import { expand, MINIFIED } from './minified.js'
import { archivePath, isCommit, isWholeCommit, recordedVersion } from './path.js'
import { type ArchiveMirror, archiveAddresses, gitAddress, listedAddresses } from './upstream-addresses.js'
import { canonicalVersion, isBranch } from './version.js'

export interface ComposerOffers {
  /** The oldest first. */
  versions: OfferedVersion[]
  /** Addresses of archives (upstream-addresses.ts). */
  urls: Map<string, string>
  /** The notes on the package, with the upstream's list of malware and its advisories (package-notes.ts). '': the document says nothing. */
  meta: string
  /** Whether the document names further ones with packages. */
  hasIncludes: boolean
}

/** What the upstream's packages.json says about advisories. */
export interface AuditOffer {
  isInDocuments: boolean
  hasService: boolean
}

/** What a document is read with. `url`: its own. */
export interface OffersContext {
  name: string
  url: string
  /** The document is packages.json, whose notices concern the repository and would be printed again for each package. */
  isRoot?: boolean
  audits?: AuditOffer
  mirrors?: readonly ArchiveMirror[]
}

/** Rises when a listing records more than before, so that unchanged documents are read again. */
export const NOTES_REVISION = 4
/** A short minified document can stand for very long entries. */
export const LIMITS = { versions: 20_000, fields: 1_000_000, 'characters in entries': 64_000_000 }
const WHAT = "The upstream's document"
const CONTENTS = ['packages', 'includes', 'providers', 'provider-includes', 'filter', 'security-advisories']
const MAX_ENTRY = 1024 * 1024
const DOOR = {
  module: new URL('./composer-metadata.reader.js', import.meta.url),
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 16 * 1024,
}

export const summarizeIndex = reader({
  ...DOOR,
  what: INDEX,
  read: (bytes: Buffer, withEntries: boolean): Uint8Array =>
    summarize(parseJson(withEntries ? bytesWithMarks(bytes) : bytes, INDEX), withEntries),
})

export const readOffers = reader({
  ...DOOR,
  what: WHAT,
  read: (bytes: Buffer, context: OffersContext) => offersIn(parseJson(bytesWithMarks(bytes), WHAT), context),
})

/** Entries without a valid version are skipped. Throws `invalid` and `too_large`. */
export function offersIn(document: unknown, context: OffersContext): ComposerOffers {
  const packages = isObject(document) ? listedPackages(document) : undefined
  if (!isObject(document) || !(packages?.size || CONTENTS.some((field) => typeof document[field] === 'object')))
    throw new RegistryError('invalid', `${WHAT} lists no packages`)
  const { name, isRoot, audits } = context
  const { minified, filter, includes } = document
  const budget = new Budget(WHAT, LIMITS)
  const versions = new Map<string, OfferedVersion>()
  const urls = new Map<string, string>()
  let entry: JsonObject = {}
  for (const given of packages?.get(name) ?? []) {
    entry = minified === MINIFIED ? expand(entry, given) : given
    budget.spend('versions')
    budget.spend('fields', Object.keys(entry).length)
    const version = canonicalVersion(stringIn(entry.version))
    if (version === undefined || versions.has(version)) continue
    const { dist, addresses } = archiveOf(entry, version, context)
    const offer = offerOf(entry, name, version, dist)
    budget.spend('characters in entries', offer.meta.length + addresses.join('').length)
    versions.set(version, offer)
    for (const { path } of offer.files)
      for (const [key, address] of listedAddresses(path, addresses)) urls.set(key, address)
  }
  const notes = {
    filter: isObject(filter) && Array.isArray(filter.malware) ? { malware: filter.malware } : undefined,
    advisories: audits?.isInDocuments ? advisoriesIn(document['security-advisories']) : undefined,
    hasAuditService: audits?.hasService,
    ...(!isRoot && {
      warnings: noticesIn(document, 'warning'),
      infos: noticesIn(document, 'info'),
    }),
    revision: NOTES_REVISION,
  }
  const saysSomething = versions.size > 0 || isObject(includes) || notes.filter || notes.advisories
  return {
    versions: [...versions.values()].reverse(),
    urls,
    meta: saysSomething ? limited(unmarkedJson(notes)) : '',
    hasIncludes: isObject(includes),
  }
}

/** `dist` is absent if the version has no archive that Cairn can fetch or make. */
function archiveOf(
  entry: JsonObject,
  version: string,
  { name, url, mirrors = [] }: OffersContext,
): { dist?: ListedDist; addresses: string[] } {
  const source = isObject(entry.source) ? entry.source : {}
  const offered = distOf(entry)
  const atWeb = offered ? archiveAddresses(entry, name, url, mirrors) : []
  const inGit = atWeb.length === 0 && entry.type !== 'metapackage' ? gitAddress(entry, url) : undefined
  const [dist, addresses] = inGit
    ? [{ type: 'zip', reference: stringIn(source.reference), shasum: '' }, [inGit]]
    : [offered, atWeb]
  if (!dist || addresses.length === 0) return { addresses }
  if (!isBranch(version)) return { dist, addresses }
  // Without a commit or a checksum, only the address and the time tell that a branch has moved.
  if (!isCommit(dist.reference) && dist.shasum === '')
    return { dist: { ...dist, reference: sha256(addresses[0] + dist.reference + stringIn(entry.time)) }, addresses }
  const takesCommits =
    dist.shasum === '' && isWholeCommit(dist.reference) && addresses.some((one) => one.includes(dist.reference))
  const hasSource = source.reference === dist.reference
  return { dist: { ...dist, ...(takesCommits && { takesCommits }), ...(hasSource && { hasSource }) }, addresses }
}

function offerOf(entry: JsonObject, name: string, version: string, dist: ListedDist | undefined): OfferedVersion {
  // The server's date for a branch may be older than the commit.
  const publishedAt = isBranch(version) ? '' : (plausibleTime(entry['published-time']) ?? '')
  // The author of a commit chooses its time, which can therefore show that a tag has moved, but never that it is old.
  const committedAt = isoTime(entry.time) ?? ''
  const spelled = stringIn(entry.name)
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
    meta: limited(
      writeEntry(
        entry,
        stringIn(entry.version),
        dist && asListed(dist, entry),
        spelled.toLowerCase() === name && spelled !== name ? spelled : undefined,
      ),
    ),
  }
}

/** A lock file has an empty reference or checksum only if the upstream's entry has that field. */
function asListed({ reference, shasum, ...dist }: ListedDist, entry: JsonObject): Partial<ListedDist> {
  const has = (field: string) => isObject(entry.dist) && typeof entry.dist[field] === 'string'
  return { ...dist, ...((reference || has('reference')) && { reference }), ...(has('shasum') && { shasum }) }
}

/** The notices that Composer prints, in the form that allows several of them. */
function noticesIn(document: JsonObject, kind: 'warning' | 'info'): object[] | undefined {
  const single = { message: document[kind], versions: document[`${kind}-versions`] || '*' }
  const notices = [single, ...objectsIn(document[`${kind}s`])]
    .filter(({ message, versions }) => stringIn(message) !== '' && isConstraint(stringIn(versions)))
    .map(({ message, versions }) => ({ message, versions }))
  return notices.length > 0 ? notices : undefined
}

function limited(entry: string): string {
  if (entry.length > MAX_ENTRY) throw pastLimit(WHAT, MAX_ENTRY, 'characters in one entry')
  return entry
}
