/**
 * Earlier versions of Cairn moved tags without noting the former tags of versions (protocol/stores/metadata/former-tags.ts). After an upgrade,
 * the node reads those moves from its stored log. Unlike a replay, this loses nothing if the log has holes.
 */
import { decodeChange, type LogItem } from '../../protocol/contract/log/entry.js'
import type { Change } from '../../protocol/contract/records/changes.js'
import { type RowKey, type Rows, type RowWrite, rowKey, type Tables } from '../../protocol/contract/records/rows.js'
import { isDigestVersion, withFormerTag } from '../../protocol/stores/metadata/former-tags.js'

interface TagMove {
  name: string
  tag: string
  version: string | null
}

/** The writes that note the moves after the log number `after`. `log`: the stored entries from the beginning. */
export async function missedMoves(log: AsyncIterable<LogItem>, rows: Rows, after: number): Promise<RowWrite[]> {
  /** The version that each tag has named so far, by the tag's key. */
  const named = new Map<string, string>()
  const writes = new Map<string, { key: RowKey<'version'>; number: number; value: Tables['version'] }>()
  for await (const item of log) {
    if (!('body' in item) || !mayMoveTag(item.body)) continue
    const change = decodeChange(item.body)
    for (const { name, tag, version } of movesIn(change)) {
      const { text } = rowKey('tag', change.scope, name, tag)
      const former = named.get(text)
      if (isDigestVersion(version)) named.set(text, version)
      else named.delete(text)
      if (item.number <= after || former === undefined || former === version || version === null) continue
      const key = rowKey('version', change.scope, name, former)
      const row = writes.get(key.text)?.value ?? (await rows.get(key))
      if (row && !row.removedAt && row.first < item.number)
        writes.set(key.text, { key, number: item.number, value: withFormerTag(row, tag, item.number) })
    }
  }
  return [...writes.values()]
}

/** Most entries are about other things, and need not be parsed. */
function mayMoveTag(body: Uint8Array): boolean {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength)
  return bytes.includes('"kind":"tag"') || (bytes.includes('"version":"sha') && bytes.includes('"tags":'))
}

function movesIn(change: Change): TagMove[] {
  if (change.kind === 'tag') return [{ name: change.package, tag: change.tag, version: change.version }]
  if (change.kind !== 'publish') return []
  const { package: name, version } = change.manifest
  return (change.tags ?? []).map((tag) => ({ name, tag, version }))
}
