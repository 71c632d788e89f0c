/**
 * The facts about a file of an upstream, from the POM beside it, or else from Ivy's descriptor. A POM without licences has those of its
 * nearest parent that names any. Clients use a POM that names other coordinates than its path, so it counts here, too.
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { factsOf } from '../text/facts.js'
import { readIvyFacts } from './ivy.reader.js'
import { type ArtifactPath, artifactAt, folderOf, isInIvyLayout, roleOf } from './layout.js'
import { ownerOf } from './mirrored-path.js'
import type { Pom } from './pom.js'
import { readMirroredPom } from './pom.reader.js'

const MOST_PARENTS = 10
const READING = { client: 'upstreams' }

export async function factsIn({ path, read }: ArrivedUpstreamFile): Promise<VersionFacts | undefined> {
  const owner = ownerOf(path)
  if (!owner?.version || roleOf(path) === 'pointer') return undefined
  const at = artifactAt(path)
  const pomAt = async (wanted: string): Promise<Pom | undefined> => {
    const place = ownerOf(wanted)
    const bytes = place && (await read(wanted))
    return place && bytes && readMirroredPom(bytes, artifactAt(wanted)?.base ?? place.version, READING)
  }
  if (at && isInIvyLayout(at)) {
    const bytes = await read(pathOfDescriptor(at))
    return bytes ? readIvyFacts(bytes, undefined, READING) : {}
  }
  // Older plugins of sbt, and builds that are named after a commit, have a POM only under the name of their other files.
  const beside = `${at ? path.slice(0, -at.rest.length) : path.replace(/(?:-sources|-javadoc)?\.\w{1,10}$/, '')}.pom`
  const usual = at && pathOfPom(at, at.base)
  const own =
    (usual === undefined ? undefined : await pomAt(usual)) ?? (beside === usual ? undefined : await pomAt(beside))
  let licensed = own
  for (let depth = 0; licensed?.licensedBy && depth < MOST_PARENTS; depth++)
    licensed = await pomAt(pathOfPom(licensed.licensedBy))
  return factsOf({ ...own?.about, licence: licensed?.about.licence })
}

/** `folder`: differs from the version for the build of a snapshot. */
function pathOfPom({ package: name, version }: VersionKey, folder = version): string {
  return `${folderOf(name)}/${folder}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`
}

function pathOfDescriptor({ path, rest, base }: ArtifactPath): string {
  return `${path.slice(0, -rest.length)}/${rest.includes('/', 1) ? 'ivys/ivy' : `ivy-${base}`}.xml`
}
