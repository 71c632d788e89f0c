/** The facts about a file of an upstream, from the POM beside it. A POM without licences has those of its nearest parent that names any. */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { factsOf } from '../text/facts.js'
import { artifactAt, folderOf } from './layout.js'
import type { Pom } from './pom.js'
import { readPom } from './pom.reader.js'

const MOST_PARENTS = 10

export async function factsIn({ path, read }: ArrivedUpstreamFile): Promise<VersionFacts | undefined> {
  const at = artifactAt(path)
  if (!at) return undefined
  const pomAt = async (wanted: string): Promise<Pom | undefined> => {
    const place = artifactAt(wanted)
    const bytes = place && (await read(wanted))
    return place && bytes && readPom(bytes, place, { client: 'upstreams' })
  }
  const own = await pomAt(pathOfPom(at, at.base))
  let licensed = own
  for (let depth = 0; licensed?.licensedBy && depth < MOST_PARENTS; depth++)
    licensed = await pomAt(pathOfPom(licensed.licensedBy))
  return factsOf({ ...own?.about, licence: licensed?.about.licence })
}

/** `folder`: differs from the version for the build of a snapshot. */
function pathOfPom({ package: name, version }: VersionKey, folder = version): string {
  return `${folderOf(name)}/${folder}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`
}
