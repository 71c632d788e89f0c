/** Keeps the entries that an epoch took back in a file for inspection: frames (wire/feed.ts) of the entries, then of their checkpoints. */
import { join } from 'node:path'
import type { LogItem } from '../../protocol/contract/log/entry.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import { encodeFrame } from '../../protocol/contract/wire/feed.js'
import type { Disk } from '../disk/disk.js'
import { machineDisk } from '../disk/machine-disk.js'

export async function keepTakenBack(
  dir: string,
  { epoch, number }: Position,
  taken: { items: readonly LogItem[]; notes: readonly string[] },
  disk: Disk = machineDisk,
): Promise<void> {
  await disk.replace(join(dir, `taken-back-by-epoch-${epoch}-beyond-${number}`), framesOf(taken))
}

function* framesOf({ items, notes }: { items: readonly LogItem[]; notes: readonly string[] }): Generator<Uint8Array> {
  for (const item of items) yield encodeFrame({ type: 'item', item })
  for (const note of notes) yield encodeFrame({ type: 'checkpoint', note })
}
