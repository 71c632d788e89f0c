/**
 * Reads other Maven and Ivy repositories as upstreams. The maven-metadata.xml of an artifact or a group becomes a listing of its versions and
 * plugins, and so does the page of a module's folder (module-folder.ts). Files are not listed there: each is requested by its path, whether
 * there is metadata or not (mirrored-path.ts).
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { encodePath } from '../../protocol/http/path.js'
import { factsIn } from './arrived.js'
import { refuseExcuse } from './excuse.js'
import { readFolderPage } from './ivy.reader.js'
import { canonicalName, listedFolder } from './ivy-layout.js'
import { folderOf, isSnapshot, METADATA } from './layout.js'
import { readUpstreamMetadata } from './maven-metadata.reader.js'
import { isModuleFolder, isMoving, ownerOf } from './mirrored-path.js'

const READING = { client: 'upstreams' }

export const upstream: UpstreamProtocol = {
  factsIn,
  whereToFind: '“mvn help:effective-pom” prints it as the url of the repository “central”',
  probe: { sample: 'junit:junit' },
  listing: {
    ask: (name) => {
      const listed = listedFolder(name)
      if (listed) return isModuleFolder(listed) ? { path: encodePath(listed) } : undefined
      const folder = folderOf(name)
      return folder === undefined ? undefined : { path: encodePath(`${folder}/${METADATA}`) }
    },
    parse: (name, document, { url }) =>
      listedFolder(name) ? readFolderPage(document, url, READING) : readUpstreamMetadata(document, undefined, READING),
    packageOf: (path) => ownerOf(path)?.package,
    unlisted: (path) => ownerOf(path)?.version,
    datedBy: (key) => {
      const path = isSnapshot(key.version) ? undefined : descriptionOf(key)
      return path !== undefined && ownerOf(path)?.version === key.version ? [path] : []
    },
  },
  checkFile: refuseExcuse,
  mutable: isMoving,
  isSpread: true,
  sumBeside: (path) => (isMoving(path) ? undefined : { path: `${path}.sha1`, hash: 'sha1' }),
}

/** The POM of a version, or Ivy's descriptor for a revision in a folder that Maven's layout does not have. */
function descriptionOf({ package: spelled, version }: VersionKey): string | undefined {
  const [name, listed] = [canonicalName(spelled), listedFolder(spelled)]
  const folder = folderOf(name)
  if (listed && listed !== `${folder}/`) return `${listed}${version}/ivys/ivy.xml`
  return folder && `${folder}/${version}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`
}
