/** Finds the mirror that has provided a moving file, and what it has recorded about those very bytes. */
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { EARLIER_VERSIONS } from '../../../protocol/format/moving-paths.js'
import type { Repository, SingleRepository } from '../../../protocol/format/repository.js'
import { mirrorsIn, type Site } from './site.js'
import { parseState, type SiteState } from './state.js'

export interface ProvidedState extends SiteState {
  member: SingleRepository
  site: Site
}

/** `file`: a result of `repository.file`. undefined: no mirror has these bytes, so the file is from a local repository. */
export async function stateOf(repository: Repository, file: FileRecord): Promise<ProvidedState | undefined> {
  // The file may have become an earlier state since it was read.
  for (const mirror of mirrorsIn(repository))
    for (const version of [file.version, ...EARLIER_VERSIONS]) {
      const recorded = await mirror.member.recorded(file.package, version)
      if (recorded?.files.some((one) => 'digest' in one && one.digest === file.digest))
        return { ...mirror, ...parseState(recorded.meta) }
      if (!recorded && version === '') break
    }
  return undefined
}
