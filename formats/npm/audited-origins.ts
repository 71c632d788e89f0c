/**
 * An upstream's report is worth nothing for a package that an earlier member provides. Which member that is becomes known only when a
 * client asks for the package, so an audit asks for the names that nobody has requested yet, as an installation would.
 */

import type { Repository } from '../../protocol/format/repository.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { UNKNOWN } from '../../protocol/registry/kinds/recorded.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isName } from './upstream.js'

const MOST_LOOKED_UP = 3000
const AT_ONCE = 8

/** Returns whether a further name has a member now. Throws if a member cannot be asked, and `too_large`. */
export async function lookUpOrigins(
  repository: Repository,
  names: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const members = (repository.virtual?.members ?? []).map((member) => member.held())
  const isKnown = async (name: string) => {
    for (const member of members) if ((await stampOf(member, name)) !== UNKNOWN) return true
    return false
  }
  const budget = new Budget('The audit', { 'packages that nobody has installed': MOST_LOOKED_UP })
  const unknown: string[] = []
  for (const name of new Set(names)) {
    if (pace.isDue) await pace.rest()
    if (!isName(name) || (await isKnown(name))) continue
    budget.spend('packages that nobody has installed')
    unknown.push(name)
  }
  let isAnyFound = false
  for (let at = 0; at < unknown.length; at += AT_ONCE) {
    signal.throwIfAborted()
    const found = await Promise.all(unknown.slice(at, at + AT_ONCE).map((name) => repository.package(name)))
    isAnyFound ||= found.some((entry) => entry !== undefined)
  }
  return isAnyFound
}

async function stampOf(member: Repository, name: string): Promise<string> {
  try {
    return await member.stamp(name)
  } catch (error) {
    return ignoreRefusal(error) ?? UNKNOWN
  }
}
