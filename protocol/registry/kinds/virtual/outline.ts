/** The outline of a virtual repository. It chooses the members that provide a package in the same way as member-choice.ts. */

import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Outline } from '../../../format/sections.js'
import { sha256 } from '../../../runtime/sha256.js'
import { type ClosedUpstream, withoutDetails } from './closed-upstreams.js'

interface OutlinedMembers {
  members: readonly SingleRepository[]
  hidden: readonly SingleRepository[]
  closed?: readonly ClosedUpstream[] | undefined
  merges: (name: string) => boolean
}

/** Fails if a member fails: clients would remember an index that lacks its packages, and choose others instead. */
export async function mergedOutline(
  { mergesUpstreams, rules }: RepositoryRecord,
  { members, hidden, closed = [], merges }: OutlinedMembers,
  section: string,
): Promise<Outline> {
  const upstreams = members.filter(({ record }) => record.type !== 'local')
  // A name in any section of an upstream keeps it from the later ones, whichever sections clients have asked for so far.
  if (!mergesUpstreams) await Promise.all(upstreams.slice(0, -1).map((member) => member.upstream?.readAllSections?.()))
  const read = (all: readonly SingleRepository[]) =>
    Promise.all(all.map(async (member) => ({ key: member.key, ...(await member.outline(section)) })))
  const [local, remote, unread] = await Promise.all([
    read(members.filter(({ record }) => record.type === 'local')),
    read(upstreams),
    read(hidden),
  ])
  const outlineOf = async ({ member, earlier }: ClosedUpstream) => {
    await member.upstream?.readAllSections?.()
    return { outline: await member.outline(section), earlier: earlier.map(({ key }) => key) }
  }
  const shut = await Promise.all(closed.map(outlineOf)).catch(withoutDetails)
  const isShut = (name: string, key: string): boolean =>
    shut.some(({ outline, earlier }) => !earlier.includes(key) && !merges(name) && outline.claims(name))
  const providing = (name: string): Outline[] => {
    const own = local.filter((one) => one.claims(name))
    const isHidden = unread.some((one) => one.claims(name) && !own.some(({ key }) => key === one.key))
    const all = isHidden ? own : [...own, ...remote.filter((one) => one.claims(name) && !isShut(name, one.key))]
    if (all.length < 2 || merges(name)) return all
    if (own.length > 0) return own
    return mergesUpstreams ? all : all.slice(0, 1)
  }
  const stamps = [local, remote, unread, shut.map(({ outline }) => outline)].map((all) => all.map(({ stamp }) => stamp))
  return {
    stamp: sha256(JSON.stringify([stamps, mergesUpstreams, rules?.mergedNames])),
    names: () => new Set([...local, ...remote].flatMap((one) => [...one.names()])),
    claims: (name) => providing(name).length > 0,
    package: (name) => {
      const found = providing(name).flatMap((one) => one.package(name) ?? [])
      if (found.length < 2) return found[0]
      return {
        stamp: found.map(({ stamp }) => stamp).join(),
        versions: async () => (await Promise.all(found.map((one) => one.versions()))).flat(),
      }
    },
  }
}
