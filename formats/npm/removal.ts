/** The steps that remove versions. Tags of removed versions are deleted, except that `latest` moves to the highest remaining version. */
import type { Step } from '../../protocol/contract/records/changes.js'
import { own } from '../text/json.js'
import { highest } from './name.js'

export function removalSteps(
  name: string,
  gone: readonly string[],
  present: Iterable<string>,
  tags: Record<string, string>,
): Step[] {
  const going = new Set(gone)
  const left = [...present].filter((version) => !going.has(version))
  const lost = Object.keys(tags).filter((tag) => going.has(own(tags, tag) ?? ''))
  const moved = lost.map(
    (tag): Step => ({ kind: 'tag', package: name, tag, version: tag === 'latest' ? (highest(left) ?? null) : null }),
  )
  return [...moved, ...gone.map((version): Step => ({ kind: 'remove', package: name, version }))]
}
