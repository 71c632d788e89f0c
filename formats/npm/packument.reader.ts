/** Turns an upstream's packument into a listing: behind the door (protocol/runtime/reading), or a version at a time if it is very large. */

import type { OfferedVersion, PackageListing } from '../../protocol/contract/records/listing.js'
import type { LargeUpstreamListing } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { membersOf } from '../text/json-members.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { checkFields, orderEntry, SPELLED } from './entry.js'
import { checkedByClients } from './integrity.js'
import { MANIFEST_VALUES } from './manifest.reader.js'
import { recordedVersion, tarballPath } from './name.js'
import { notesOf, readNotes, text, writeNotes } from './notes.js'
import { ownPath } from './other-paths.js'
import { attestationsPath } from './provenance.js'
import { hasInstallScript } from './published-entry.js'

const VERSIONS = 'versions'
/** In bytes: the limit for one version of a large packument, and for everything except the versions. */
const MOST = 16 * 1024 * 1024
/** In characters: the limit for the fields of the package as a whole, without its README. */
const MOST_OTHERS = 64 * 1024
/** Cairn writes these fields itself. Those with an underscore belong to the upstream's database, and may name its own upstreams. */
const OWN_FIELD = /^(?:_|(?:name|versions|dist-tags|time|readme)$)/
const BEGINNING = '1970-01-01T00:00:00.000Z'

export const readUpstreamPackument = reader({
  module: new URL('./packument.reader.js', import.meta.url),
  what: "The upstream's packument",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 1024 * 1024,
  read: (bytes: Buffer, name: string) => parsePackument(name, bytes),
})

/** Skips entries whose key is not a valid version and those without a tarball. Throws `invalid` and `upstream`. */
export function parsePackument(name: string, document: Uint8Array) {
  const packument = packumentOf(name, document)
  const entries = Object.entries(isObject(packument.versions) ? packument.versions : {})
  const reading = readingOf(name, packument, new Set(entries.map(([key]) => key)))
  const versions = entries.flatMap(([key, entry]) => (isObject(entry) && offerOf(reading, key, entry)) || [])
  return { ...aboutAll(packument, new Set(versions.map(({ version }) => version))), versions, urls: reading.urls }
}

/**
 * Parses a packument that is too large for memory. The first pass reads everything except the versions, including their times and tags. The
 * second pass reads one version at a time. Throws `invalid`, `too_large` and `upstream`.
 */
export async function parseLargePackument(
  name: string,
  read: () => AsyncIterable<Uint8Array>,
): Promise<LargeUpstreamListing> {
  const members = membersOf(read(), VERSIONS, MOST)
  const known = new Set<string>()
  let next = await members.next()
  for (; !next.done; next = await members.next()) known.add(keyOf(next.value))
  const packument = packumentOf(name, next.value)
  const reading = readingOf(name, packument, known)
  return { ...aboutAll(packument, known), urls: reading.urls, versions: offers(reading, read) }
}

interface PackumentReading {
  name: string
  times: JsonObject
  /** The versions as the upstream spells them. */
  keys: ReadonlySet<string>
  /** The addresses of the tarballs so far. */
  urls: Map<string, string>
}

function readingOf(name: string, packument: JsonObject, keys: ReadonlySet<string>): PackumentReading {
  return { name, times: timesIn(packument), keys, urls: new Map() }
}

async function* offers(
  reading: PackumentReading,
  read: () => AsyncIterable<Uint8Array>,
): AsyncGenerator<OfferedVersion, void, undefined> {
  for await (const member of membersOf(read(), VERSIONS, MOST)) {
    if (pace.isDue) await pace.rest()
    const parsed = parseJson(`{${member.toString('utf8')}}`, 'A version of the packument', MANIFEST_VALUES)
    for (const [version, entry] of Object.entries(isObject(parsed) ? parsed : {})) {
      if (isObject(entry)) checkFields('A version of the packument', entry, entry.dist)
      const offer = isObject(entry) ? offerOf(reading, version, entry) : undefined
      if (offer) yield offer
    }
  }
}

/** Returns '' for a key with escapes, which no version needs. */
function keyOf(member: Buffer): string {
  return /^\s*"([^"\\]*)"/.exec(member.toString('latin1', 0, 512))?.[1] ?? ''
}

function packumentOf(name: string, document: Uint8Array): JsonObject {
  const packument = parseJson(document, "The upstream's answer")
  if (isObject(packument) && (packument.name ?? (isObject(packument.versions) && name)) === name) return packument
  throw new RegistryError('upstream', `The upstream's answer is not about ${name}`)
}

function timesIn({ time }: JsonObject): JsonObject {
  return isObject(time) ? time : {}
}

/** The fields of the package as a whole. `known`: the versions that tags may name. */
function aboutAll(packument: JsonObject, known: ReadonlySet<string>): Omit<PackageListing, 'versions'> {
  const { created, modified } = timesIn(packument)
  const tags = Object.entries(isObject(packument['dist-tags']) ? packument['dist-tags'] : {})
  return {
    created: isoTime(created) ?? BEGINNING,
    modified: isoTime(modified) ?? BEGINNING,
    meta: notes(packument),
    tags: Object.fromEntries(
      tags.flatMap(([tag, key]) => {
        const version = recordedVersion(text(key))
        return version !== undefined && (known.has(version) || known.has(text(key))) ? [[tag, version]] : []
      }),
    ),
  }
}

/** An entry that calls itself another package or version would get past the rules for that one. */
function offerOf(
  { name, times, keys, urls }: PackumentReading,
  key: string,
  sent: JsonObject,
): OfferedVersion | undefined {
  const entry: JsonObject = { name, version: key, ...sent }
  const dist = isObject(entry.dist) ? entry.dist : {}
  const version = recordedVersion(key)
  if (version === undefined || (version !== key && keys.has(version))) return undefined
  if (entry.name !== name || recordedVersion(text(entry.version))?.split('+')[0] !== version.split('+')[0])
    return undefined
  const path = tarballPath(name, version)
  if (typeof dist.tarball !== 'string' || urls.has(path)) return undefined
  urls.set(path, dist.tarball)
  const file = dist.tarball.slice(dist.tarball.lastIndexOf('/') + 1)
  const isSpelledOtherwise = !path.endsWith(`/${file}`) && ownPath(`/${name}/-/${file}`) === `/${path}`
  const { tarball: _, [SPELLED]: ___, attestations, ...kept } = dist
  const { url: __, ...claims } = isObject(attestations) ? attestations : {}
  const promised = checkedByClients(dist)
  return {
    version,
    publishedAt: plausibleTime(times[key]) ?? '',
    files: [{ path, offered: true, ...(promised && { promised }) }],
    meta: orderEntry({
      ...entry,
      ...(hasInstallScript(entry) && { hasInstallScript: true }),
      dist: {
        tarball: path,
        ...(isObject(attestations) && { attestations: { url: attestationsPath(name, version), ...claims } }),
        ...kept,
        ...(isSpelledOtherwise && { [SPELLED]: file }),
      },
    }),
  }
}

function notes(packument: JsonObject): string {
  const { maintainers } = readNotes({ meta: JSON.stringify({ maintainers: packument.maintainers ?? [] }) })
  const readme = { filename: text(packument.readmeFilename), text: text(packument.readme) }
  return writeNotes({ maintainers, users: [], ...notesOf(packument, readme), ofUpstream: otherFields(packument) })
}

function otherFields(packument: JsonObject): JsonObject {
  const kept: JsonObject = {}
  let room = MOST_OTHERS
  for (const field of Object.keys(packument).slice(0, 1000)) {
    const size = OWN_FIELD.test(field) ? Number.POSITIVE_INFINITY : JSON.stringify([field, packument[field]]).length
    if (size > room) continue
    kept[field] = packument[field]
    room -= size
  }
  return kept
}
