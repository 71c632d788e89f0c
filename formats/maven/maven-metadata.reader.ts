/** Turns an upstream's maven-metadata.xml into a listing, behind the door (protocol/runtime/reading). */

import type { OfferedVersion, PackageListing } from '../../protocol/contract/records/listing.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isoTime } from '../text/time.js'
import { childrenNamed, parseXml, type XmlNode } from '../text/xml.js'
import { pluginVersion, writeListed, writeVersioning } from './entry.js'
import { MAVEN_XML } from './pom.js'

const LIMITS = { elements: 400_000, depth: 20, ...MAVEN_XML }
const MAX_VERSION = 256
export const BEGINNING = '1970-01-01T00:00:00.000Z'
const ID = /^[\w.-]{1,200}$/

export const readUpstreamMetadata = reader({
  module: new URL('./maven-metadata.reader.js', import.meta.url),
  what: "The upstream's metadata",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 128 * 1024,
  read: (bytes: Buffer, _: undefined) => parseMetadata(bytes),
})

/** Keeps the versions in the order of the document. Throws `invalid` and `upstream`. */
export function parseMetadata(document: Uint8Array): PackageListing {
  const metadata = parseXml(document, LIMITS, "The upstream's metadata")
  if (metadata.name !== 'metadata') throw new RegistryError('upstream', "The upstream's answer is no Maven metadata")
  const versioning = child(metadata, 'versioning')
  const updated = dateOf(childText(versioning, 'lastUpdated')) ?? BEGINNING
  const offers = [
    ...childrenNamed(child(versioning, 'versions'), 'version').flatMap(({ text }) => versionOffer(text.trim())),
    ...childrenNamed(child(metadata, 'plugins'), 'plugin').flatMap((plugin) => pluginOffer(plugin, updated)),
  ]
  return {
    created: updated,
    modified: updated,
    meta: writeVersioning({ latest: childText(versioning, 'latest'), release: childText(versioning, 'release') }),
    tags: {},
    versions: [...new Map(offers.map((offer) => [offer.version, offer])).values()],
  }
}

/** The metadata does not contain the times of publication. */
export function versionOffer(version: string): OfferedVersion[] {
  if (version.length > MAX_VERSION || !/^(?:[^\s/:"<>|?*\\]| )+$/.test(version)) return []
  return [{ version, publishedAt: '', files: [], meta: writeListed(version) }]
}

function pluginOffer(plugin: XmlNode, publishedAt: string): OfferedVersion[] {
  const [prefix = '', artifactId = ''] = [childText(plugin, 'prefix'), childText(plugin, 'artifactId')]
  if (!ID.test(prefix) || !ID.test(artifactId)) return []
  const meta = JSON.stringify({ prefix, artifactId, name: (childText(plugin, 'name') ?? artifactId).slice(0, 500) })
  return [{ version: pluginVersion(artifactId), publishedAt, files: [], meta }]
}

/** Merged metadata may have an element twice, and clients then take the last one. */
function child(element: XmlNode | undefined, name: string): XmlNode | undefined {
  return childrenNamed(element, name).at(-1)
}

function childText(element: XmlNode | undefined, name: string): string | undefined {
  return child(element, name)?.text.trim() || undefined
}

/** Converts yyyyMMddHHmmss, in UTC. */
function dateOf(digits: string | undefined): string | undefined {
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)\.?(\d\d)(\d\d)(\d\d)$/.exec(digits ?? '') ?? []
  return isoTime(`${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`)
}
