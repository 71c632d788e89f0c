/** The list of all packages of a virtual repository, which goes on without an upstream that fails. */
import { ALL_PACKAGES } from '../../../contract/records/listing.js'
import type { Package } from '../../../contract/records/packages.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { RegistryError } from '../../../runtime/errors.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import { isOutage } from '../checks.js'
import { isSilence, unlessSilent } from '../silence.js'
import type { MemberChoice } from './member-choice.js'

/**
 * A remote member that has never given its list is left out together with those after it, whose packages it might hide. `choice.leftOut`
 * then says so. If nothing else is left, the client waits for that member, and gets its error.
 */
export function mergedPackages(choice: MemberChoice, page: PageRequest): Promise<Package[]> {
  return listPackages(choice, page, (member) => unlessSilent(member, ALL_PACKAGES, member.packages(page)))
}

async function listPackages(
  choice: MemberChoice,
  page: PageRequest,
  list: (member: SingleRepository) => Promise<Package[]>,
): Promise<Package[]> {
  const failures = new Map<SingleRepository, RegistryError>()
  const read = (member: SingleRepository) =>
    list(member).catch((error: unknown) => {
      if (member.record.type === 'local' || !isOutage(error)) throw error
      failures.set(member, error)
      return []
    })
  const [members, before] = [choice.withoutLeftOut, choice.leftOut]
  const pages = await Promise.all(members.map(async (member) => ({ member, entries: await read(member) })))
  const failed = choice.remote.find((member) => failures.has(member))
  if (failed) choice.leftOut = choice.remote.slice(choice.remote.indexOf(failed))
  const listed = pages.flatMap(({ member, entries }) => (choice.leftOut.includes(member) ? [] : [entries]))
  const packages = mergePages(page, listed, (entry) => entry.name)
  if (!failed || packages.length > 0) return packages
  if (!isSilence(failures.get(failed))) throw failures.get(failed)
  choice.leftOut = before
  return listPackages(choice, page, (member) => member.packages(page))
}

/** The first member that has a name provides its entry. */
function mergePages<T>({ limit }: PageRequest, pages: readonly T[][], name: (entry: T) => string): T[] {
  const merged = new Map<string, T>()
  for (const entries of pages) for (const entry of entries) if (!merged.has(name(entry))) merged.set(name(entry), entry)
  return [...merged.entries()]
    .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .slice(0, limit)
    .map(([, entry]) => entry)
}
