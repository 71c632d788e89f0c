/**
 * A group is a run of changes, possibly in several scopes, that every machine applies in one step, such as the promotion of a release. Each
 * of them names the number of the last one, so a node that sees only some scopes still knows where the group ends. No checkpoint ends
 * within a group.
 */
import { decodeChange, type LogItem } from './entry.js'

/** The number of the last change of the group that the items end in; undefined: they end between groups. */
export function openGroupEnd(items: readonly LogItem[]): number | undefined {
  const end = groupEndOf(items.findLast((item) => 'body' in item))
  return end !== undefined && end > (items.at(-1)?.number ?? 0) ? end : undefined
}

/** How many of the items can be applied without beginning a group that goes on after them. */
export function wholeLength(items: readonly LogItem[]): number {
  const end = openGroupEnd(items)
  if (end === undefined) return items.length
  return items.findLastIndex((item) => 'body' in item && groupEndOf(item) !== end) + 1
}

/** A run ends early with the entry that brings it to this size. */
const RUN_BYTES = 1024 * 1024

/** Divides items into runs of up to `most`. A run that would end within a group goes on to the end of the group. */
export function* wholeRuns(items: readonly LogItem[], most: number): Generator<{ start: number; end: number }> {
  const first = items[0]?.number ?? 0
  for (let start = 0; start < items.length;) {
    let length = 0
    for (let bytes = 0; length < most && bytes < RUN_BYTES; length++) {
      const item = items[start + length]
      if (item && 'body' in item) bytes += item.body.length
    }
    const last = openGroupEnd(items.slice(start, start + length))
    const end = Math.min(items.length, last === undefined ? start + length : last - first + 1)
    yield { start, end }
    start = end
  }
}

function groupEndOf(item: LogItem | undefined): number | undefined {
  if (!item || !('body' in item)) return undefined
  const { buffer, byteOffset, byteLength } = item.body
  // Few changes belong to a group, and looking for the field is much cheaper than parsing megabytes.
  return Buffer.from(buffer, byteOffset, byteLength).includes('"groupEnd"')
    ? decodeChange(item.body).groupEnd
    : undefined
}
