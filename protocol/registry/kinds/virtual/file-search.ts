/**
 * Finds the member of a virtual repository that provides a path: the repository's own indexes, then the local members, then the remote
 * ones. No upstream is asked for a path that belongs to a private name, or mentions one.
 */
import { type FileRecord, isIndexSet } from '../../../contract/records/packages.js'
import { AWAY } from '../../../format/freshness.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Arrival } from '../../../stores/arrival.js'
import { isKnownUpstream } from './enclosing.js'
import { among, type Find, first, type MemberChoice } from './member-choice.js'
import type { MergedSets } from './merged-sets.js'

export interface FoundFile<T> {
  member: SingleRepository
  file: T
  /** The names of `FileProvider`, or undefined if the choice of the member depends on more than the local members' records. */
  names: readonly string[] | undefined
}

/** `find` asks one member for the file. `sets`: the index sets that contain those of upstreams. */
export async function searchFile<T extends FileRecord | Arrival>(
  choice: MemberChoice,
  sets: MergedSets | undefined,
  path: string,
  find: Find<T>,
): Promise<FoundFile<T> | undefined> {
  const { indexes, holders, grammar } = choice.parts
  const isMerged = await sets?.refresh(path)
  const index = await (indexes && find(indexes))
  // An index is brought up to date when it is read.
  if (indexes && index) return { member: indexes, file: index, names: undefined }
  // What an upstream signed names its lists alone.
  if (isMerged) return undefined
  const local = holders ? among(choice.local, await holders.ofPath(path)) : choice.local
  const own = await first(local, async (member) => {
    const found = await find(member)
    // The index of one member lacks the packages of the others.
    return isIndexFile(found) ? undefined : found
  })
  if (own) return { member: own.member, file: own.found, names: own.isContested ? undefined : [] }
  if (choice.remote.length > 0 && (await mentionsPrivateName(choice, path))) return undefined
  for (const member of choice.remote) {
    const name = member.upstream ? member.upstream.packageOf(path) : path
    if (name === undefined) continue
    const isTaken = async (one: string) =>
      (await choice.isTaken(one)) &&
      !(one === name && !(await choice.isHidden(one)) && (await sets?.isListedBesideOwn(member.whole ?? member, path)))
    if (await isTaken(name)) continue
    const isLast = member === choice.remote.at(-1)
    const file = await (sets && !isLast ? unlessListedLater(sets, member, path, find(member)) : find(member))
    const identity = file && (await member.upstream?.identify?.(file, path))
    // An earlier upstream that lacks the file today may have it tomorrow.
    const isSettled = member === choice.remote[0] && !isIndexFile(file)
    if (file && (await isTaken(identity?.package ?? name))) return undefined
    if (file) {
      const named = new Set([name, identity?.package ?? name, ...(grammar?.mentioned?.(path) ?? [])])
      const names = [...named].flatMap((one) => (isIndexSet(one) ? [] : choice.namesAround(one)))
      return { member, file, names: isSettled ? names : undefined }
    }
    // The first remote member that has the package provides all of it.
    const isMerged = choice.record.mergesUpstreams || choice.parts.merges(name)
    if (!isMerged && (await choice.inAnySection(member, (one) => one.package(name)))) return undefined
    if (!isMerged && (await choice.hasOtherVersion(member, name))) return undefined
  }
  return undefined
}

/** A member that fails or hangs is passed over if its indexes say that it lacks the file. */
async function unlessListedLater<T>(
  sets: MergedSets,
  member: SingleRepository,
  path: string,
  answer: Promise<T>,
): Promise<T | undefined> {
  const soon = await (member.upstream?.unlessAway(answer) ?? answer)
  if (soon !== AWAY) return soon
  // Lists that cannot be read say nothing, and the client gets the member's own answer.
  return (await sets.isListedLater(member.whole ?? member, path).catch(() => false)) ? undefined : answer
}

async function mentionsPrivateName(choice: MemberChoice, path: string): Promise<boolean> {
  const { grammar } = choice.parts
  for (const name of grammar?.mentioned?.(path) ?? [])
    if ((await choice.isTaken(name)) && !(await isKnownUpstream(choice.remote, grammar, name, path))) return true
  return false
}

function isIndexFile(found: unknown): boolean {
  return typeof found === 'object' && found !== null && 'package' in found && isIndexSet(String(found.package))
}
