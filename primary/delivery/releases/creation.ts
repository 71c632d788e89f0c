/** Makes a release out of the versions that somebody names. Nothing is committed here. */

import { keyText } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { type ReleasedVersion, recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { fingerprintOf, releasedVersion } from './contents.js'
import type { ReleaseContext } from './context.js'
import type { Release } from './history.js'
import { groupBy, type RepositoryChange } from './package-change.js'
import { pathsOf } from './rights.js'
import { repositoryIn, VersionSelection } from './selection.js'

export interface ReleaseDraft {
  /** Default: a name that is derived from the contents. */
  name?: string | undefined
  /** Default: the stage of the named repositories. */
  stage?: string | undefined
  /** See selection.ts. */
  versions: readonly string[]
}

export interface PreparedRelease {
  release: Release
  /** The steps that record its contents; undefined: the same release exists already. */
  changes: RepositoryChange[] | undefined
}

/** Records in a release, layers and other parts included. A node keeps a promotion in memory until it has all of it. */
const MOST_RECORDS = 20_000

export async function prepareRelease(
  context: ReleaseContext,
  draft: ReleaseDraft,
  principal: Principal,
): Promise<PreparedRelease> {
  const { history, rights, metadata } = context
  const stage = await stageOf(context, draft, principal)
  const repositories = context.open(rights.repositoriesSeen(principal, stage))
  const selection = selectionIn(context, stage, principal)
  const described = await Promise.all(
    draft.versions.map(async (reference) => {
      const { repository, record } = (await selection.find(reference)) ?? {}
      if (!repository || !record)
        throw new RegistryError('missing', `There is no ${reference} in the stage ${stage.id} that you may see`, {
          code: 'version_missing',
        })
      const released = await releasedVersion(repository, record)
      rights.require(principal, 'read', repository.record, pathsOf([released], released.format))
      const refusal = await repository.whyWithheld(record)
      if (refusal) throw new RegistryError('conflict', refusal)
      return released
    }),
  )
  const versions = [...new Map(described.map((one) => [`${one.format} ${keyText(one)}`, one])).values()]
  if (versions.flatMap(recordsOf).length > MOST_RECORDS)
    throw new RegistryError(
      'too_large',
      `A release has at most ${MOST_RECORDS} versions, layers and other parts included`,
    )
  rights.requireCreator(principal, stage, versions)
  const name = draft.name ?? nameOf(versions)
  const existing = await history.release(name)
  if (
    existing &&
    fingerprintOf(existing.versions) === fingerprintOf(versions) &&
    rights.seesRelease(principal, existing)
  )
    return { release: existing, changes: undefined }
  if (existing)
    throw new RegistryError('conflict', `The release ${name} exists already with other contents; choose another name`, {
      code: 'release_exists',
    })
  const byFormat = groupBy(versions, ({ format }) => format)
  const changes = repositories.flatMap((target): RepositoryChange[] => {
    const contents = byFormat.get(target.format.name)
    if (!contents) return []
    return [
      { target, locks: [], steps: [{ kind: 'access', subject: 'releaseContents', id: '', record: null, contents }] },
    ]
  })
  const entry = context.entry('created', { name, versions }, stage, principal)
  return { release: { name, versions, entries: [{ ...entry, number: metadata.head.number }] }, changes }
}

/** The stage that the versions are taken from: that of a named repository, or else the first stage that has them. */
export async function stageOf(
  context: ReleaseContext,
  draft: ReleaseDraft,
  principal: Principal,
): Promise<StageRecord> {
  const { stages, rights, metadata, gate } = context
  if (draft.stage !== undefined) return context.stage(draft.stage, principal)
  const records = draft.versions.flatMap((reference) => metadata.repository(repositoryIn(reference) ?? '') ?? [])
  const named = records.filter((record) => gate.sees(principal, record))
  const [stage] = named.flatMap(({ key }) => stages.of(key) ?? [])
  if (stage) return stage
  const [reference = ''] = draft.versions
  const firsts = stages.following(undefined).filter((one) => rights.seesStage(principal, one))
  const found = await Promise.all(firsts.map((one) => selectionIn(context, one, principal).find(reference)))
  const [only, ...others] = firsts.filter((_, i) => found[i])
  if (only && others.length === 0) return only
  if (only) throw new RegistryError('invalid', `Name the stage: ${[only, ...others].map(({ id }) => id).join(' or ')}`)
  const sentence = named[0]
    ? `${named[0].key} is no repository of a stage that you may see`
    : `There is no ${reference} in a first stage that you may see`
  throw new RegistryError('missing', `${sentence}; versions are written like npm-dev/web@1.4.0`, {
    code: 'version_missing',
  })
}

function selectionIn(context: ReleaseContext, stage: StageRecord, principal: Principal): VersionSelection {
  const { rights, metadata, gate } = context
  const repositories = context.open(rights.repositoriesSeen(principal, stage))
  return new VersionSelection(repositories, metadata, (record, path) => gate.maySeeMetadata(principal, record, path))
}

/** Such as web-1.4.0-3fa1b2c4. The same versions get the same name in every stage. */
function nameOf(versions: readonly ReleasedVersion[]): string {
  const [first] = versions
  const words = first && versions.length === 1 ? labelOf(first.shown).match(/[A-Za-z0-9][A-Za-z0-9.]*/g) : undefined
  return `${words?.join('-').slice(0, 80) ?? 'release'}-${fingerprintOf(versions).slice(0, 8)}`
}
