/** Turns an upstream's packument into a listing: behind the door (protocol/runtime/reading), or a version at a time if it is very large. */

import semver from 'semver'
import type { OfferedVersion, PackageListing } from '../../protocol/contract/records/listing.js'
import type { LargeUpstreamListing } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { membersOf } from '../text/json-members.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { checkFields, orderEntry } from './entry.js'
import { promisedBy } from './integrity.js'
import { MANIFEST_VALUES } from './manifest.reader.js'
import { tarballPath } from './name.js'
import { notesOf, readNotes, text, writeNotes } from './notes.js'
import { attestationsPath } from './provenance.js'
import { hasInstallScript } from './published-entry.js'

const MAX_VERSION = 256
const VERSIONS = 'versions'
/** In bytes: the limit for one version of a large packument, and for everything except the versions. */
const MOST = 16 * 1024 * 1024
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
  const times = timesIn(packument)
  const urls = new Map<string, string>()
  const versions: OfferedVersion[] = []
  for (const [version, entry] of Object.entries(isObject(packument.versions) ? packument.versions : {})) {
    const offer = isObject(entry) ? offerOf(name, version, entry, times, urls) : undefined
    if (offer) versions.push(offer)
  }
  return { ...aboutAll(packument, new Set(versions.map(({ version }) => version))), versions, urls }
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
  const urls = new Map<string, string>()
  return { ...aboutAll(packument, known), urls, versions: offers(name, read, timesIn(packument), urls) }
}

async function* offers(
  name: string,
  read: () => AsyncIterable<Uint8Array>,
  times: JsonObject,
  urls: Map<string, string>,
): AsyncGenerator<OfferedVersion, void, undefined> {
  for await (const member of membersOf(read(), VERSIONS, MOST)) {
    if (pace.isDue) await pace.rest()
    const parsed = parseJson(`{${member.toString('utf8')}}`, 'A version of the packument', MANIFEST_VALUES)
    for (const [version, entry] of Object.entries(isObject(parsed) ? parsed : {})) {
      if (isObject(entry)) checkFields('A version of the packument', entry, entry.dist)
      const offer = isObject(entry) ? offerOf(name, version, entry, times, urls) : undefined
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
  if (isObject(packument) && packument.name === name) return packument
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
    tags: Object.fromEntries(tags.filter((tag): tag is [string, string] => known.has(text(tag[1])))),
  }
}

function offerOf(
  name: string,
  version: string,
  entry: JsonObject,
  times: JsonObject,
  urls: Map<string, string>,
): OfferedVersion | undefined {
  const dist = isObject(entry.dist) ? entry.dist : {}
  if (version.length > MAX_VERSION || semver.valid(version) !== version.split('+')[0] || entry.version !== version)
    return undefined
  if (entry.name !== name || typeof dist.tarball !== 'string') return undefined
  const path = tarballPath(name, version)
  urls.set(path, dist.tarball)
  const { tarball: _, attestations, ...kept } = dist
  const { url: __, ...claims } = isObject(attestations) ? attestations : {}
  const promised = promisedBy(dist)
  return {
    version,
    publishedAt: plausibleTime(times[version]) ?? '',
    files: [{ path, offered: true, ...(promised && { promised }) }],
    meta: orderEntry({
      ...entry,
      ...(hasInstallScript(entry) && { hasInstallScript: true }),
      dist: {
        tarball: path,
        ...(isObject(attestations) && { attestations: { url: attestationsPath(name, version), ...claims } }),
        ...kept,
      },
    }),
  }
}

function notes(packument: JsonObject): string {
  const { maintainers } = readNotes({ meta: JSON.stringify({ maintainers: packument.maintainers ?? [] }) })
  const readme = { filename: text(packument.readmeFilename), text: text(packument.readme) }
  return writeNotes({ maintainers, users: [], ...notesOf(packument, readme) })
}
