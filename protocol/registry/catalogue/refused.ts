/**
 * The versions of a package that package rules refuse at the moment. Clients never see them. People do, with the reason, so that they do not
 * take a version for missing. No upstream is asked for them.
 */

import type { VersionRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { JudgedVersion, VersionRefusal } from '../../format/reason.js'
import { membersOf, type Repository, type SingleRepository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { type OfferedPackages, withOffers } from './offers.js'
import { type ReadPackage, readPackage, type ShownVersion } from './reader.js'

export interface RefusedParts {
  /** Opens what this machine has of a local or remote repository, without its rules. */
  recorded: (record: RepositoryRecord) => Repository
  offers: Pick<OfferedPackages, 'versions'>
}

/** All versions in one local or remote repository, and those that its rules refuse. In order of publication. */
export async function judgedVersions(
  catalogue: RefusedParts,
  format: Format | undefined,
  repository: SingleRepository,
  name: string,
): Promise<{ all: ReadPackage; refused: ShownVersion[] } | undefined> {
  const { record } = repository
  const offered = record.type === 'remote' ? await catalogue.offers.versions(record.scope, name) : undefined
  const reserved = repository.screen?.reserves(name) && reservedName(name)
  const judge = await judgeOf(repository, name)
  const refusalOf = (version: VersionRecord) => reserved || judge(version)
  const isRefused = (version: VersionRecord) => refusalOf(version) !== undefined
  const all = withOffers(
    format,
    name,
    await readRecorded(format, catalogue.recorded(record), name, isRefused),
    offered ?? [],
  )
  if (!all) return undefined
  const refused = all.versions.flatMap((version) => {
    const refusal = !version.isAbridged && refusalOf(version.record)
    const shown = repository.restriction ? repository.restriction.shownVersion(version.record) : version.record
    return refusal && shown ? [{ ...version, record: shown, refusal }] : []
  })
  return { all, refused }
}

/** Says why a version of the package is refused to clients, also as a part of another one. */
export async function judgeOf(
  repository: Pick<Repository, 'screen'> | undefined,
  name: string,
): Promise<(version: JudgedVersion) => VersionRefusal | undefined> {
  return repository?.screen?.judgeOf(name) ?? (() => undefined)
}

export function reservedName(name: string): VersionRefusal {
  return { rule: 'reserved', reason: `${name} is reserved: it is never looked up at an upstream` }
}

/** The screened members that answer for a name, or else those that must not look it up. Callers read their records directly. */
export async function answeringFor(
  view: { repository: Repository; answering(name: string): Promise<readonly SingleRepository[]> },
  name: string,
): Promise<SingleRepository[]> {
  const answering = await view.answering(name)
  const members =
    answering.length > 0 ? answering : membersOf(view.repository).filter(({ screen }) => screen?.reserves(name))
  return members.filter(({ screen, isOutdated }) => screen && !isOutdated)
}

/** Whether versions in the repository could be refused, so that the catalogue alone does not tell which may be used. */
export function mayRefuse(repository: Repository): boolean {
  return membersOf(repository).some(({ screen }) => screen)
}

/** False if no rule is about the package, so that its versions need not be judged one by one. */
export function mayRefusePackage({ screen }: SingleRepository, name: string): boolean {
  return screen !== undefined && (screen.concerns(name) || screen.reserves(name))
}

/** A listing that is not on this machine counts as absent. */
async function readRecorded(
  format: Format | undefined,
  repository: Repository,
  name: string,
  isNeeded: (record: VersionRecord) => boolean,
): Promise<ReadPackage | undefined> {
  try {
    return await readPackage(format, repository, name, isNeeded)
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}
