/** Puts a hosted or remote repository behind its reasons, in the way that its format needs. */

import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { Format } from '../../../format/format.js'
import type { SingleRepository } from '../../../format/repository.js'
import { type ComposedParts, ComposedRepository } from './composed.js'
import { ComposedForWriters } from './for-writers.js'
import { ScreenedRepository } from './screened.js'
import { ScreenedSite, type SiteParts } from './site.js'

export interface ScreenParts extends Omit<ComposedParts, 'composition' | 'packageOf'> {
  /** The result of `compositeParts`. */
  parts: Format['parts']
  /** The repository is for a client that changes it. */
  isForWriter?: boolean
  /** Set for the mirror of a download site. */
  mirror?: Pick<SiteParts, 'site' | 'elsewhere'> | undefined
}

export function screen(
  repository: SingleRepository,
  { parts, isForWriter, mirror, ...rest }: ScreenParts,
): ScreenedRepository {
  const { reasons, grammar, nowMs } = rest
  if (mirror) return new ScreenedSite(repository, { reasons, grammar, nowMs, ...mirror })
  if (!parts?.composition) return new ScreenedRepository(repository, reasons, grammar, nowMs)
  if (isForWriter) return new ComposedForWriters(repository, reasons, grammar, nowMs)
  return new ComposedRepository(repository, { ...rest, composition: parts.composition, packageOf: parts.packageOf })
}

/** How the versions in a repository consist of parts. The versions in an upstream's listing have files instead. */
export function compositeParts({ type }: RepositoryRecord, format: Format | undefined): Format['parts'] {
  return type === 'local' || format?.upstream?.lookup ? format?.parts : undefined
}
