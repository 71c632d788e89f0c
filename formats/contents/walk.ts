/** Visits the files in an archive of any kind that package formats use. The first bytes tell the kind, not the name. */

import type { ArchiveEntry } from '../../protocol/format/archives.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { readDirectory, type ZipEntry } from '../archive/zip.js'
import { readEntries } from '../archive/zip-content.js'
import { type ArchiveMember, membersOf } from './members.js'
import { type ByteSpan, beginning, spanOf } from './span.js'
import { packingOf, visitUnpacked } from './unpacked.js'
import { type EntryVisitor, plain } from './visitor.js'

const SAMPLE = 512
/** The first bytes of a zip file in hexadecimal: those of an entry, or of the directory of an empty archive. */
const ZIP = ['504b0304', '504b0506']
/** Sizes are not limited, because only the beginning of the wanted entry is unpacked. */
const ZIP_LIMITS = {
  directory: 32 * 1024 * 1024,
  entries: 200_000,
  name: 4096,
  bytes: Number.MAX_SAFE_INTEGER,
  ratio: Number.MAX_SAFE_INTEGER,
  ratioFrom: Number.MAX_SAFE_INTEGER,
  irregular: true,
}

/** Returns false if the file is no archive. Throws `invalid`, and whatever the visitor throws. `name`: the name of the file. */
export async function walkArchive(
  bytes: Bytes,
  name: string,
  visitor: EntryVisitor,
  signal: AbortSignal,
): Promise<boolean> {
  const whole = spanOf(bytes)
  const sample = await beginning(whole, SAMPLE, signal)
  if (ZIP.includes(sample.toString('hex', 0, 4))) {
    await walkZip(bytes, visitor, signal)
    return true
  }
  const members = await membersOf(whole, sample, name, signal)
  for (const member of members ?? []) await walkMember(member, visitor, signal)
  if (members) return true
  const packing = packingOf(sample)
  if (packing) await visitUnpacked(whole, visitor, { packing, name: withoutPacking(name), folder: '', signal })
  return packing !== undefined
}

/** Other archives in a package are shown as folders: `control.tar.xz` as `control/`. */
async function walkMember({ name, content }: ArchiveMember, visitor: EntryVisitor, signal: AbortSignal): Promise<void> {
  const packing = packingOf(await beginning(content, SAMPLE, signal))
  if (!packing) return visitPlain(name, content, visitor, signal)
  const folder = name === '' ? '' : `${name.replace(/\.tar(?:\.\w+)?$/, '')}/`
  await visitUnpacked(content, visitor, { packing, name: withoutPacking(name), folder, signal })
}

async function visitPlain(path: string, content: ByteSpan, visitor: EntryVisitor, signal: AbortSignal): Promise<void> {
  const entry = { path, size: content.end - content.start, modified: 0, isFile: true }
  const wanted = visitor.entry(entry)
  await visitor.catchUp?.()
  if (wanted !== undefined) visitor.content(entry, await beginning(content, wanted, signal))
}

async function walkZip(bytes: Bytes, visitor: EntryVisitor, signal: AbortSignal): Promise<void> {
  for (const entry of await readDirectory(bytes, ZIP_LIMITS, signal)) {
    if (pace.isDue) await pace.rest()
    signal.throwIfAborted()
    if (entry.isFolder) continue
    const walked = { path: plain(entry.name), size: entry.size, modified: 0, isFile: !entry.isIrregular }
    const wanted = visitor.entry(walked)
    await visitor.catchUp?.()
    if (wanted !== undefined) await visitZipEntry(bytes, entry, walked, Math.min(wanted, entry.size), visitor, signal)
  }
}

async function visitZipEntry(
  bytes: Bytes,
  entry: ZipEntry,
  walked: ArchiveEntry,
  wanted: number,
  visitor: EntryVisitor,
  signal: AbortSignal,
): Promise<void> {
  const first = Buffer.alloc(wanted)
  let filled = 0
  const enough = new Error('enough was read')
  const content = (chunk: Uint8Array) => {
    const part = chunk.subarray(0, wanted - filled)
    first.set(part, filled)
    filled += part.length
    if (filled === wanted && wanted < entry.size) throw enough
  }
  try {
    await readEntries(bytes, [entry], { begin: () => undefined, content, end: () => undefined }, signal)
  } catch (error) {
    if (error !== enough) throw error
  }
  visitor.content(walked, first)
}

function withoutPacking(name: string): string {
  return name.replace(/\.(?:gz|xz|zst)$/, '')
}
