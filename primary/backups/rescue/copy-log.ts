/** Copies one log from several nodes, of which each may lack entries, see only a part, or lie. */

import { leafOf } from '../../../protocol/contract/log/entry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { RescuedLog } from '../../database/log/rescued-log.js'
import { isUnanswered, type RescueLogPage, type RescueSource } from './source.js'

/**
 * Copies the log as far as any node has it. A node that fails or sends wrong entries is not asked again. Throws `unavailable` if a node that
 * failed has more than the others gave, since a new epoch would make it undo the rest.
 */
export async function copyLog(
  log: RescuedLog,
  sources: readonly RescueSource[],
  onProgress: (sentence: string) => void,
) {
  const trusted = new Set([...sources].sort((a, b) => b.epoch - a.epoch || b.number - a.number))
  const most = Math.max(...sources.map(({ number }) => number))
  const failures = new Map<RescueSource, string>()
  const step = async () => {
    for (const source of trusted) {
      try {
        const page = await source.page(log.number)
        if (!page || page.items.length === 0) continue
        await log.take(await withContents(page, sources))
        onProgress(`${log.number} changes of ${most}`)
        return true
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
        onProgress(`${source.url} is asked no more: ${error.message}`)
        trusted.delete(source)
        if (isUnanswered(error)) failures.set(source, error.message)
      }
    }
    return false
  }
  while (await step());
  for (const [{ url, number }, reason] of failures)
    if (number > log.number)
      throw new RegistryError(
        'unavailable',
        `Only ${log.number} of the ${number} changes at ${url} were copied (${reason}). Run the rescue again to go on, or leave this node out to do without the rest`,
        { code: 'rescue_incomplete' },
      )
}

/**
 * The length up to which all nodes have the same log as this database, found by binary search. Entries carry random salts, so logs that
 * have diverged share no later entry. A node that lies can only make the result too short, which costs nodes some downloads.
 */
export async function commonLength(sources: readonly RescueSource[], log: RescuedLog): Promise<number> {
  const agrees = async (source: RescueSource, number: number) => {
    const item = (await source.page(number - 1).catch(() => undefined))?.items[0]
    const own = await log.leaf(number)
    return !item || !own || item.number !== number || Buffer.compare(leafOf(item), own) === 0
  }
  let shared = log.number
  for (const source of sources) {
    if (await agrees(source, shared)) continue
    let [same, other] = [0, shared]
    while (other - same > 1) {
      const middle = Math.floor((same + other) / 2)
      if (await agrees(source, middle)) same = middle
      else other = middle
    }
    shared = same
  }
  return shared
}

/** Completes a page with the contents of entries that its node may not see, from other nodes that may. */
async function withContents(page: RescueLogPage, sources: readonly RescueSource[]): Promise<RescueLogPage> {
  const items = new Map(page.items.map((item) => [item.number, item]))
  const hidden = () => [...items.values()].filter((item) => 'leaf' in item).map(({ number }) => number)
  for (const source of sources) {
    let [first] = hidden()
    while (first !== undefined) {
      const other = await source.page(first - 1).catch(() => undefined)
      if (!other || other.items.length === 0) break
      for (const item of other.items) {
        const before = items.get(item.number)
        if (before && 'leaf' in before && 'body' in item && Buffer.compare(leafOf(item), before.leaf) === 0)
          items.set(item.number, item)
      }
      const last = other.items.at(-1)?.number ?? 0
      first = hidden().find((number) => number > last)
    }
  }
  return { ...page, items: [...items.values()] }
}
