/** Finds the local or remote repository from which a version comes. No origin is asked for the version. */
import type { VersionKey } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type CatalogueView, ignoreRefusal } from './view.js'

/** In a virtual repository this is the first member that has the version, also if rules refuse it there. */
export async function holderOf(view: CatalogueView, { package: name, version }: VersionKey): Promise<RepositoryRecord> {
  const members = (await view.answering(name).catch(ignoreRefusal)) ?? []
  for (const member of members.slice(0, -1)) {
    if (await member.recorded(name, version).catch(ignoreRefusal)) return member.record
    if ((await view.offeredBy(member, name)).some((one) => one.version === version)) return member.record
  }
  return (members.at(-1) ?? view.repository).record
}
