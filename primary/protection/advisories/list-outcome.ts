/** Decides what a list of the advisories in some repositories proves. An empty list is clean only if sources cover all of them. */

import { type Advisory, isAtLeast, type Severity } from '../../../protocol/contract/records/advisory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { type Gap, type Outcome, outcomeOf } from '../../../protocol/format/outcome.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'

/** The gaps name a version with an affected package inside, or else contents that were not read. `counts`: the advisories of interest. */
export type FindAffectedContents = (
  principal: Principal,
  repositories: readonly RepositoryRecord[],
  counts: (advisory: Advisory) => boolean,
) => Promise<Gap[]>

export interface ListedAdvisories<Listed> {
  /** Local and remote ones. */
  repositories: readonly RepositoryRecord[]
  least: Severity
  /** `versions`: how many are certainly affected. */
  listed: readonly (Listed & { versions: number })[]
  /** The number of unrated advisories that `least` hides. */
  unrated: number
  /** Looks at the packages inside the versions. That takes time, so it is asked only if nothing else was found. */
  inside: (repositories: readonly RepositoryRecord[], counts: (advisory: Advisory) => boolean) => Promise<Gap[]>
}

const INSIDE_IMAGES: Gap = {
  kind: 'unread',
  reason: 'This list leaves out the packages inside images; the page of an image and who-uses show their advisories',
}

const IN_SNAPSHOTS: Gap = {
  kind: 'unread',
  reason: 'This list leaves out snapshots; audits and the pages of their versions show their advisories',
}

export async function outcomeOfList<Listed>(
  known: KnownAdvisories,
  formats: readonly Format[],
  { repositories, least, listed, unrated, inside }: ListedAdvisories<Listed>,
): Promise<Outcome<Listed>> {
  const used = formats.filter(({ name }) => repositories.some(({ format }) => format === name))
  const advised = used.filter(({ advisories }) => advisories)
  // Without packages that databases name, the reason for that is the answer.
  const asked = advised.length > 0 ? advised : used.filter(({ images }) => !images)
  const coverages = repositories
    .filter(({ format }) => asked.some(({ name }) => name === format))
    // A repository of a distribution may hold any release, unless an administrator has named its releases.
    .map((one) => known.advisor(one)?.coverage({ knownAs: [], releases: [] }, least) ?? known.coverage(one.format))
  const found = listed.filter(({ versions }) => versions > 0)
  const isSnapshotOfOther = ({ snapshot }: RepositoryRecord) =>
    snapshot !== undefined && !repositories.some(({ scope }) => scope === snapshot.source.scope)
  const gaps: Gap[] = [
    ...new Map(coverages.flatMap(({ gap }) => (gap ? [[gap.reason, gap]] : []))).values(),
    ...(used.some(({ images }) => images) ? [INSIDE_IMAGES] : []),
    ...(repositories.some(isSnapshotOfOther) ? [IN_SNAPSHOTS] : []),
    ...counted('unrated', unrated, 'is not rated, and may be this severe', 'are not rated, and may be this severe'),
    ...counted('uncertain', listed.length - found.length, 'cannot be evaluated', 'cannot be evaluated'),
    ...(used.length === 0 ? [{ kind: 'no_source', reason: 'You may see no repository to check' } as const] : []),
  ]
  // An unrated advisory may have any severity, but is no malware.
  const counts = ({ severity }: Advisory) =>
    isAtLeast(severity, least) || (severity === 'unknown' && least !== 'malware')
  const ofPackages = repositories.filter(({ format }) => used.some(({ name, images }) => name === format && !images))
  if (found.length === 0 && ofPackages.length > 0) gaps.unshift(...(await inside(ofPackages, counts)))
  const compared = new Set(coverages.flatMap((coverage) => (coverage.gap ? [] : coverage.examined)))
  const scope = `The stored versions of ${advised.map(({ name }) => name).join(', ')} were checked, with the packages inside them, but without their dependencies and without snapshots`
  return outcomeOf(found, gaps, [scope, ...compared].join('. '))
}

function counted(kind: Gap['kind'], count: number, one: string, several: string): Gap[] {
  if (count === 0) return []
  const reason =
    count === 1 ? `1 advisory about versions here ${one}` : `${count} advisories about versions here ${several}`
  return [{ kind, reason }]
}
