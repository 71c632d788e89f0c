/**
 * The stamp of a package in a virtual repository. It names only the members that provide the package, so it is equal for principals who
 * differ in other members. Where it can be told without waiting, it is, because only then can a reply be repeated.
 */
import type { SingleRepository } from '../../../format/repository.js'
import { UNKNOWN } from '../recorded.js'
import { atOnce } from './at-once.js'
import { among, type MemberChoice } from './member-choice.js'

export function mergedStamp(choice: MemberChoice, name: string, reference?: string): string | Promise<string> {
  if (choice.parts.merges(name)) return stampOfAll(choice, name, reference)
  const holding = choice.parts.holders?.knownOfName(name)
  if (!holding) return stampOf(choice, name, reference)
  const local = among(choice.local, holding)
  const stamps = local.map((member) => atOnce(member.stamp(name, reference)))
  if (!stamps.every((stamp) => stamp !== undefined)) return stampOf(choice, name, reference)
  const own = join(local, stamps)
  // Remote members must not be asked about a name that a local member has.
  if (choice.remote.length === 0 || own !== '') return own
  return publicStampAtOnce(choice, name, reference) ?? stampOf(choice, name, reference)
}

/** The result of `stampOf` for a name that no local member has anything to do with. undefined: it cannot be told without waiting. */
function publicStampAtOnce(choice: MemberChoice, name: string, reference: string | undefined): string | undefined {
  if (!choice.areFree(choice.namesAround(name)) || choice.leftOut.length > 0) return undefined
  let joined = ''
  for (const member of choice.remote) {
    const stamp = atOnce(member.stamp(name, reference))
    if (stamp === undefined) return undefined
    if (stamp === UNKNOWN && choice.releasedIfPassedOver(member, name) !== undefined) return undefined
    if (stamp === UNKNOWN) continue
    joined += join([member], [stamp])
    if (!choice.record.mergesUpstreams) break
  }
  return joined
}

async function stampOfAll(choice: MemberChoice, name: string, reference: string | undefined): Promise<string> {
  const members = await choice.candidates(await choice.asked(name), name)
  return join(members, await Promise.all(members.map((member) => member.stamp(name, reference))))
}

async function stampOf(choice: MemberChoice, name: string, reference: string | undefined): Promise<string> {
  const local = await choice.candidates(choice.local, name)
  const own = join(local, await Promise.all(local.map((member) => member.stamp(name, reference))))
  const isOwn = own !== '' || (choice.parts.grammar?.release && (await choice.isOurs(name)))
  if (isOwn || (await choice.isHidden(name))) return own
  const remote = await choice.providing(name, async (member) => {
    const stamp = await member.stamp(name, reference)
    return stamp === UNKNOWN ? undefined : join([member], [stamp])
  })
  return remote.join('')
}

/** Leaves out the members that know nothing of the package. */
function join(members: readonly SingleRepository[], stamps: readonly string[]): string {
  let joined = ''
  for (const [i, { record }] of members.entries()) if (stamps[i] !== UNKNOWN) joined += `${record.scope}:${stamps[i]},`
  return joined
}
