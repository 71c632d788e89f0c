/**
 * Artifacts in Java archives, by the file `pom.properties` that Maven puts into each. Shaded jars keep those of their parts, and
 * applications have their libraries as jars inside.
 */
import { inflateRawSync } from 'node:zlib'
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'

const ARCHIVE = /\.[jwe]ar$/
const PROPERTIES = /(?:^|\/)META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.properties$/
const LARGEST = 128 * 1024 * 1024
/** An ear has wars, which have jars. */
const DEPTH = 2

export const installed: readonly InstalledFile[] = [
  { path: ARCHIVE, bytes: LARGEST, read: (content) => artifactsIn(content, DEPTH, { bytes: 2 * LARGEST }) },
]

/** `budget`: what may still be unpacked, for all archives inside together. */
function artifactsIn(zip: Buffer, depth: number, budget: { bytes: number }): InstalledPackage[] {
  const found: InstalledPackage[] = []
  try {
    for (const { name, unpack } of entriesOf(zip, budget)) {
      const [, group, artifact] = PROPERTIES.exec(name) ?? []
      const version = group === undefined ? undefined : /^version\s*=\s*(\S+)/m.exec(unpack().toString())?.[1]
      if (version !== undefined) found.push({ package: `${group}:${artifact}`, version })
      else if (depth > 0 && ARCHIVE.test(name)) found.push(...artifactsIn(unpack(), depth - 1, budget))
    }
  } catch {
    // A damaged archive names what was found up to the damage.
  }
  return found
}

/** The readers in archive/ wait for their input, which is not possible in the middle of a layer. Throws for a damaged archive. */
function* entriesOf(zip: Buffer, budget: { bytes: number }): Iterable<{ name: string; unpack: () => Buffer }> {
  const end = zip.lastIndexOf('PK\x05\x06', undefined, 'latin1')
  const first = end - zip.readUInt32LE(end + 12)
  // An executable jar has a script before its first entry.
  const shift = first - zip.readUInt32LE(end + 16)
  for (
    let at = first;
    at < end;
    at += 46 + zip.readUInt16LE(at + 28) + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32)
  ) {
    const [isStored, size, local] = [
      zip.readUInt16LE(at + 10) === 0,
      zip.readUInt32LE(at + 20),
      shift + zip.readUInt32LE(at + 42),
    ]
    const unpack = () => {
      const start = local + 30 + zip.readUInt16LE(local + 26) + zip.readUInt16LE(local + 28)
      const packed = zip.subarray(start, start + size)
      const maxOutputLength = budget.bytes
      // A failure uses up the budget, so that many entries cannot each take all of it.
      budget.bytes = 0
      const content = isStored ? packed : inflateRawSync(packed, { maxOutputLength })
      if (content.length > maxOutputLength) throw new RangeError('The archive unpacks to too much')
      budget.bytes = maxOutputLength - content.length
      return content
    }
    yield { name: zip.toString('utf8', at + 46, at + 46 + zip.readUInt16LE(at + 28)), unpack }
  }
}
