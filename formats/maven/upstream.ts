/**
 * Reads other Maven repositories as upstreams. The maven-metadata.xml of an artifact or a group becomes a listing of its versions and
 * plugins. Files are not listed there: each is requested by its path, whether there is metadata or not. Checksum files are not requested
 * for clients, because they are computed from the stored bytes.
 */

import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { factsIn } from './arrived.js'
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
import { readUpstreamMetadata } from './maven-metadata.reader.js'

export const upstream: UpstreamProtocol = {
  factsIn,
  whereToFind: '“mvn help:effective-pom” prints it as the url of the repository “central”',
  probe: { sample: 'junit:junit' },
  listing: {
    ask: (name) => {
      const folder = folderOf(name)
      return folder === undefined ? undefined : { path: `${folder}/${METADATA}` }
    },
    parse: (_, document) => readUpstreamMetadata(document, undefined, { client: 'upstreams' }),
    packageOf: (path) => fileAt(path)?.package,
    unlisted: (path) => fileAt(path)?.version,
    datedBy: ({ package: name, version }) => {
      const folder = folderOf(name)
      const path = `${folder}/${version}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`
      return folder !== undefined && !isMoving(path) && artifactAt(path) ? [path] : []
    },
  },
  mutable: isMoving,
  isSpread: true,
  sumBeside: (path) => (isMoving(path) ? undefined : { path: `${path}.sha1`, hash: 'sha1' }),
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
