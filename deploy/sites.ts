/**
 * Chooses the repositories for the tools that download from sites, such as rustup. One format has mirrors of many kinds of site, so the
 * choice is made for each preset, and not for each format.
 */
import type { MirroredSite } from '../protocol/format/client-guide.js'

/** The fields of REST that the choice needs. */
export interface SiteCandidate {
  key: string
  members: readonly string[]
  snapshot_of?: string | undefined
  mirrored_site?: MirroredSite | undefined
}

export interface ChosenSite<Repository> {
  /** The mirror itself, or a virtual repository that has it. */
  repository: Repository
  site: MirroredSite
}

/** For each preset: the first named repository that is or contains such a mirror, or else the first such mirror. */
export function chosenSites<Repository extends SiteCandidate>(
  all: readonly Repository[],
  named: readonly string[],
): Map<string, ChosenSite<Repository>> {
  const wanted = named.flatMap((key) => all.filter((one) => one.key === key))
  const mirrors = all.filter(({ mirrored_site, snapshot_of }) => mirrored_site && snapshot_of === undefined)
  const chosen = new Map<string, ChosenSite<Repository>>()
  for (const repository of [...wanted, ...mirrors])
    for (const { mirrored_site: site } of withMembers([repository], all))
      if (site && !chosen.has(site.preset)) chosen.set(site.preset, { repository, site })
  return chosen
}

export function withMembers<Repository extends Pick<SiteCandidate, 'key' | 'members'>>(
  chosen: readonly Repository[],
  all: readonly Repository[],
): Repository[] {
  const found = new Set(chosen)
  for (const { members } of found)
    for (const key of members) for (const member of all) if (member.key === key) found.add(member)
  return [...found]
}
