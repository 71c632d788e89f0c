/**
 * Reads a document in the OSV schema (version 1). It keeps the packages of the ecosystems that formats name. Ranges of commits are left out,
 * since their documents list the versions, too.
 */
import { isObject, type JsonObject } from '../../../formats/text/json.js'
import type { Advisory, AffectedPackage } from '../../../protocol/contract/records/advisory.js'
import {
  type AdvisedFormat,
  canonicalName,
  orderOf,
  spellingsOf,
  verdictOfSpan,
} from '../../../protocol/registry/advisories/affects.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isMeantAsRating, severityOf } from './severity.js'
import { EVENT_KINDS, type RangeEvent, spansOf } from './spans.js'

const ID = /^[A-Za-z0-9][\w.:-]{0,127}$/
/** Names and versions become keys, and parts of sentences. */
const PLAIN = /^[^\p{C}]{1,512}$/u
const TITLE_RATING = /^(?:Red Hat Security Advisory: )?(Critical|Important|Moderate|Low):/i
const PAGE_RATING = /\/security\/updates\/classification\/?#(\w+)$/
const MAX_SUMMARY = 200
const MAX_URL = 500
/** Beyond this many spans, listed versions are kept without a look at whether a span covers them, which would take quadratic time. */
const MOST_COMPARED_SPANS = 16

/**
 * undefined: the advisory names only packages of other ecosystems. `onUnknownRating`: called if the advisory stays unrated because its rating
 * was not understood. Throws `invalid`.
 */
export function readOsv(
  document: unknown,
  formats: readonly AdvisedFormat[],
  onUnknownRating?: (rating: string) => void,
): Advisory | undefined {
  if (!isObject(document) || typeof document.id !== 'string' || !ID.test(document.id)) throw notOsv('has no valid id')
  const { id, schema_version: schema = '1' } = document
  if (!/^[01](?:\.|$)/.test(String(schema))) throw notOsv(`${id} has a schema that this version does not know`)
  const [modified, published, withdrawn] = [document.modified, document.published, document.withdrawn].map(timeIn)
  if (typeof document.modified !== 'string') throw notOsv(`${id} does not say when it was modified`)
  if (document.withdrawn && withdrawn === undefined) throw notOsv(`${id} does not say when it was withdrawn`)
  if (!Array.isArray(document.affected ?? [])) throw notOsv(`${id} has no list of affected packages`)
  const entries = objectsIn(document.affected)
  const affected = entries.flatMap((entry) => readAffected(entry, formats))
  // A withdrawal need not repeat the packages.
  if (affected.length === 0 && withdrawn === undefined) return undefined
  const aliases = aliasesOf(document).filter((alias) => alias !== id)
  const others = new Set([document.upstream, document.related].flatMap(textsIn))
  const related = [...others].filter((one) => ID.test(one) && one !== id && !aliases.includes(one))
  const isMalware = [id, ...aliases].some((one) => /^MAL-/i.test(one)) || [document, ...entries].some(isCalledMalicious)
  const isErratum = affected.some(({ release }) => release !== undefined)
  const ratings = [...[document, ...entries].flatMap(ratingsIn), ...(isErratum ? ratingsOfErratum(document) : [])]
  const rating = isMalware ? ({ severity: 'malware' } as const) : severityOf(ratings)
  const unknown = rating.severity === 'unknown' ? ratings.find(isMeantAsRating) : undefined
  if (unknown !== undefined) onUnknownRating?.(unknown.slice(0, MAX_SUMMARY))
  const url = urlOf(document)
  return {
    id,
    aliases,
    ...(related.length === 0 ? {} : { related }),
    summary: summaryOf(document),
    ...rating,
    ...(url === undefined ? {} : { url }),
    // Real databases have malformed times, which are no reason to lose an advisory.
    modified: modified ?? published ?? new Date(0).toISOString(),
    ...(published === undefined ? {} : { published }),
    ...(withdrawn === undefined ? {} : { withdrawn }),
    affected,
  }
}

function readAffected(entry: JsonObject, formats: readonly AdvisedFormat[]): AffectedPackage[] {
  const { ecosystem, name } = isObject(entry.package) ? entry.package : { ecosystem: '', name: '' }
  if (typeof ecosystem !== 'string') return []
  const [base = ''] = ecosystem.split(/[:.]/, 1)
  const format = formats.find(({ advisories }) => advisories?.ecosystems.includes(base))
  if (!format) return []
  if (!isPlain(name) || !isPlain(ecosystem)) throw notOsv(`names no valid package of ${base}`)
  const order = orderOf(format)
  const ranges = objectsIn(entry.ranges).filter(({ type }) => type !== 'GIT')
  const read = ranges.map(({ type, events }) => {
    const known = type === 'SEMVER' || type === 'ECOSYSTEM' ? eventsIn(events) : undefined
    return known && spansOf(known, order)
  })
  const spans = read.flatMap((some) => some ?? [])
  const listed = textsIn(entry.versions).filter(isPlain)
  const compared = spans.length > MOST_COMPARED_SPANS ? [] : spans
  const isPartial = read.includes(undefined) || ranges.length + listed.length === 0
  return spellingsOf(format, canonicalName(format, name)).map((spelling) => ({
    format: format.name,
    name: spelling,
    ...(format.advisories?.distribution ? { release: ecosystem } : {}),
    spans,
    versions: listed.filter((version) => !compared.some((span) => verdictOfSpan(span, version, order) === 'affected')),
    ...(isPartial ? { isPartial } : {}),
  }))
}

/** undefined: an event is of an unknown kind. */
function eventsIn(events: unknown): RangeEvent[] | undefined {
  const known: RangeEvent[] = []
  for (const event of objectsIn(events))
    for (const [key, version] of Object.entries(event)) {
      const kind = EVENT_KINDS.find((one) => one === key)
      if (!kind || !isPlain(version)) return undefined
      known.push({ kind, version })
    }
  return known
}

/** Distributions name the CVE in `upstream`. An advisory that bundles several CVEs is not an alias of any of them. */
function aliasesOf({ aliases, upstream }: JsonObject): string[] {
  const cves = textsIn(upstream).filter((id) => id.startsWith('CVE-'))
  return [...new Set([...textsIn(aliases), ...(cves.length === 1 ? cves : [])])].filter((alias) => ID.test(alias))
}

/** Collects CVSS vectors and severity labels from the fields where databases put them, in a document or in one of its packages. */
function ratingsIn({ severity, database_specific, ecosystem_specific }: JsonObject): string[] {
  const words = objectsIn([database_specific, ecosystem_specific]).flatMap((more) => [more.severity, more.urgency])
  return textsIn([...objectsIn(severity).map(({ score }) => score), ...words])
}

/** AlmaLinux and Rocky Linux begin the title with the rating, and Red Hat refers to the page that explains it. */
function ratingsOfErratum({ summary, references }: JsonObject): string[] {
  const titles = textsIn([summary]).map((title) => TITLE_RATING.exec(title)?.[1])
  const pages = textsIn(objectsIn(references).map(({ url }) => url)).map((url) => PAGE_RATING.exec(url)?.[1])
  return textsIn([...titles, ...pages])
}

/** GitHub classifies a hijacked package as CWE-506, "Embedded Malicious Code", and RustSec has a category for it. */
function isCalledMalicious({ database_specific: more }: JsonObject): boolean {
  return isObject(more) && (textsIn(more.cwe_ids).includes('CWE-506') || textsIn(more.categories).includes('malicious'))
}

function summaryOf({ summary, details }: JsonObject): string {
  const [text = ''] = textsIn([summary, details]).filter((one) => one.trim() !== '')
  const line = text
    .slice(0, 4 * MAX_SUMMARY)
    .replace(/[\s\p{C}]+/gu, ' ')
    .trim()
  return line.length > MAX_SUMMARY ? `${line.slice(0, MAX_SUMMARY).replace(/ \S*$|\p{Cs}$/u, '')} ...` : line
}

/** Prefers the page of the advisory itself. */
function urlOf({ id, references }: JsonObject): string | undefined {
  const all = objectsIn(references)
  const urls = textsIn([...all.filter(({ type }) => type === 'ADVISORY'), ...all].map(({ url }) => url))
  const usable = urls.filter((url) => url.length <= MAX_URL && /^https?:\/\/[!-~]+$/.test(url) && URL.canParse(url))
  return usable.find((url) => url.includes(String(id))) ?? usable[0]
}

function timeIn(value: unknown): string | undefined {
  const ms = typeof value === 'string' && /^\d{4}-/.test(value) ? Date.parse(value) : Number.NaN
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString()
}

function isPlain(value: unknown): value is string {
  return typeof value === 'string' && PLAIN.test(value)
}

function objectsIn(list: unknown): JsonObject[] {
  return Array.isArray(list) ? list.filter(isObject) : []
}

function textsIn(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : []
}

function notOsv(how: string): RegistryError {
  return new RegistryError('invalid', `The advisory ${how}`, { code: 'advisory_invalid' })
}
