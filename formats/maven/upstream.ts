/**
 * Reads other Maven repositories as upstreams. The maven-metadata.xml of an artifact or a group becomes a listing of its versions and
 * plugins. Files are not listed there: each is requested by its path, whether there is metadata or not. Checksum files are not requested
 * for clients, because they are computed from the stored bytes.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import type { OfferedVersion, PackageListing } from '../../protocol/kinds/listing.js'
import { isoTime } from '../text/time.js'
import { child, childrenNamed, childText, parseXml, type XmlNode } from '../text/xml.js'
import { pluginVersion, writeListed, writeVersioning } from './entry.js'
import {
  artifactAt,
  checksumOf,
  folderOf,
  isAboutRepository,
  isMoving,
  METADATA,
  metadataFolder,
  packageAt,
  snapshotAt,
} from './layout.js'

const LIMITS = { elements: 400_000, depth: 20 }
const MAX_VERSION = 256
const BEGINNING = '1970-01-01T00:00:00.000Z'
const ID = /^[\w.-]{1,200}$/

export const upstream: UpstreamProtocol = {
  whereToFind: '“mvn help:effective-pom” prints it as the url of the repository “central”',
  listing: {
    ask: (name) => {
      const folder = folderOf(name)
      return folder === undefined ? undefined : { path: `${folder}/${METADATA}` }
    },
    parse: (_, document) => parseMetadata(document),
    packageOf: (path) => fileAt(path)?.package,
    unlisted: (path) => fileAt(path)?.version,
  },
  mutable: isMoving,
  sumBeside: (path) => (isMoving(path) ? undefined : { path: `${path}.sha1`, hash: 'sha1' }),
}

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
function versionOffer(version: string): OfferedVersion[] {
  if (version.length > MAX_VERSION || !/^[^\s/:"<>|?*\\]+$/.test(version)) return []
  return [{ version, publishedAt: '', files: [], meta: writeListed(version) }]
}

function pluginOffer(plugin: XmlNode, publishedAt: string): OfferedVersion[] {
  const [prefix = '', artifactId = ''] = [childText(plugin, 'prefix'), childText(plugin, 'artifactId')]
  if (!ID.test(prefix) || !ID.test(artifactId)) return []
  const meta = JSON.stringify({ prefix, artifactId, name: (childText(plugin, 'name') ?? artifactId).slice(0, 500) })
  return [{ version: pluginVersion(artifactId), publishedAt, files: [], meta }]
}

/**
 * The package and version of a path that is stored as a file: a file of an artifact, or a document that only the upstream can generate,
 * such as the metadata of a snapshot.
 */
function fileAt(path: string): { package: string; version: string } | undefined {
  if (isAboutRepository(path)) return { package: path, version: '' }
  if (checksumOf(path)) return undefined
  const folder = metadataFolder(path)
  if (folder === undefined) return artifactAt(path)
  const snapshot = snapshotAt(folder)
  return snapshot && { package: packageAt(snapshot.folder), version: snapshot.base }
}

/** Converts yyyyMMddHHmmss, in UTC. */
function dateOf(digits: string | undefined): string | undefined {
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)\.?(\d\d)(\d\d)(\d\d)$/.exec(digits ?? '') ?? []
  return isoTime(`${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`)
}
