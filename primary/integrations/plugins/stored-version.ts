/** Lets plugins read the files of stored versions, and approve quarantined ones. */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Admission } from '../../packages/admission/admission.js'
import { type CandidateParts, candidateOf } from '../../packages/admission/candidate.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { approve, findUnderReview, fingerprintOf } from '../../packages/admission/decisions.js'
import type { AdmissionCandidate } from '../../packages/admission/validator.js'
import { shownAs, storedFiles } from '../../packages/admission/versions.js'
import type { ApprovalRequest } from './host.js'

export interface StoredVersionParts extends CandidateParts {
  metadata: Pick<Metadata, 'repository' | 'file'>
  admission: Pick<Admission, 'contextOf'>
}

/** `version`: as it is recorded, or as people write it. No upstream is asked. */
export type FindVersion = (repository: string, name: string, version: string) => Promise<AdmissionCandidate | undefined>

export function versionFinder(parts: StoredVersionParts): FindVersion {
  return async (key, name, version) => {
    const context = contextOf(parts, key)
    const found = await (context && recordOf(context, name, version))
    if (!context || !found) return undefined
    const { repository, format, recorded } = context
    // An upstream's listing still offers the files that were fetched.
    const files = await Promise.all(
      found.files.map(
        async (file) => ('offered' in file && (await parts.metadata.file(repository.scope, file.path))) || file,
      ),
    )
    const notes = await recorded
      .held()
      .package(found.package)
      .catch(() => undefined)
    return candidateOf(
      { repository, format, manifest: { ...found, files }, notes, arrived: [], tags: [], publisher: '' },
      parts,
    )
  }
}

/** Does nothing if the version is not quarantined, since events may be repeated. A plugin never overrules a rejection. */
export async function approveQuarantined(
  parts: StoredVersionParts,
  plugin: string,
  asked: ApprovalRequest,
): Promise<void> {
  const context = contextOf(parts, asked.repository)
  if (!context) return
  const checked = asked.files?.map(({ sha256 }) => sha256)
  try {
    for (const version of await findUnderReview(context, asked)) {
      const files = [...storedFiles(version.files), ...version.review.arrived]
      if (version.review.state !== 'held' || (checked && !files.every(({ digest }) => checked.includes(digest))))
        continue
      const decision = { by: `plugin:${plugin}`, reason: `approved by the plugin ${plugin}` }
      await approve(context, version, { ...decision, fingerprint: fingerprintOf(version) })
    }
  } catch (error) {
    // A conflict means that the version has changed, or that a part of it was rejected. Repeating the event would not help.
    if (!(error instanceof RegistryError && (error.code === 'not_held' || error.kind === 'conflict'))) throw error
  }
}

function contextOf({ metadata, admission }: StoredVersionParts, key: string): AdmissionContext | undefined {
  const repository = metadata.repository(key)
  return repository && repository.type !== 'virtual' ? admission.contextOf(repository) : undefined
}

async function recordOf(context: AdmissionContext, name: string, version: string): Promise<VersionRecord | undefined> {
  const { repository, format, metadata, recorded } = context
  const exact = await recorded.recorded(name, version)
  if (exact) return exact
  let found: VersionRecord | undefined
  for await (const one of metadata.versions(
    repository.scope,
    format.grammar?.revisions?.({ package: name, version }) ?? name,
  ))
    if (shownAs(format, one).version === version) found = one
  return found
}
