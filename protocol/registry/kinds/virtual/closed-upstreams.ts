/**
 * Remote members of a virtual repository that the principal may not read. They show nothing, but keep their names from the remote members
 * after them. Otherwise a build without credentials would get a public package in place of a private one.
 */

import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { SingleRepository } from '../../../format/repository.js'
import { RegistryError } from '../../../runtime/errors.js'
import { isOutage } from '../checks.js'

export interface ClosedUpstream {
  member: SingleRepository
  /** The readable remote members before it, whose names it does not hide. */
  earlier: readonly SingleRepository[]
}

/** `remote`: all remote members, in order. A member hides nothing if the readable ones after it mirror the same upstream. */
export function closedAmong(
  { mergesUpstreams }: RepositoryRecord,
  remote: readonly { member: SingleRepository; isReadable: boolean }[],
): ClosedUpstream[] {
  if (mergesUpstreams) return []
  const readable = (some: typeof remote) => some.flatMap(({ member, isReadable }) => (isReadable ? [member] : []))
  return remote.flatMap(({ member, isReadable }, at) => {
    const later = isReadable ? [] : readable(remote.slice(at + 1))
    const hides = later.some(({ record }) => record.upstream !== member.record.upstream)
    return hides ? [{ member, earlier: readable(remote.slice(0, at)) }] : []
  })
}

/** `names`: a package, and what it is a version of. */
export async function isOfClosed(closed: readonly ClosedUpstream[], names: readonly string[]): Promise<boolean> {
  const has = async (member: SingleRepository): Promise<boolean> => {
    await member.upstream?.readAllSections?.()
    for (const name of names) if (await member.package(name)) return true
    return false
  }
  for (const { member, earlier } of closed) {
    for (const other of earlier) if (await has(other)) return false
    if (await has(member).catch(withoutDetails)) return true
  }
  return false
}

/** The principal must learn neither the member's key nor its upstream. */
export function withoutDetails(error: unknown): never {
  if (!isOutage(error)) throw error
  throw new RegistryError('unavailable', 'An upstream that may have this package cannot be asked now', { cause: error })
}
