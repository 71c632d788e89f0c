/**
 * Artifacts in Java archives, by the file `pom.properties` that Maven puts into each. Shaded jars keep those of their parts, and
 * applications have their libraries as jars inside. A jar without that file is known by its name and its manifest.
 */
import { inflateRawSync } from 'node:zlib'
import type { InstalledFile, InstalledPackage, ReportGap } from '../../protocol/format/installed.js'

const ARCHIVE = /\.(?:[jwe]ar|[hj]pi)$/
const PROPERTIES = /(?:^|\/)META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.properties$/
const LARGEST = 128 * 1024 * 1024
/** An ear has wars, which have jars, which may hide their own libraries. */
const DEPTH = 3

export const installed: readonly InstalledFile[] = [
  {
    path: ARCHIVE,
    bytes: LARGEST,
    isWhole: true,
    read: (content, path, report) => artifactsIn(content, path, DEPTH, { bytes: 4 * LARGEST, report }),
  },
]

interface ArchiveSearch {
  /** What may still be unpacked, for all archives inside together. */
  bytes: number
  report: ReportGap
}

function artifactsIn(zip: Buffer, path: string, depth: number, search: ArchiveSearch): InstalledPackage[] {
  const described: InstalledPackage[] = []
  const inside: InstalledPackage[][] = []
  let manifest = ''
  try {
    for (const { name, unpack } of entriesOf(zip, search)) {
      const [, group, artifact] = PROPERTIES.exec(name) ?? []
      const version = group === undefined ? undefined : /^version\s*=\s*(\S+)/m.exec(textOf(unpack()))?.[1]
      if (version !== undefined) described.push({ package: `${group}:${artifact}`, version })
      else if (name === 'META-INF/MANIFEST.MF') manifest = textOf(unpack()).replace(/\r?\n /g, '')
      else if (ARCHIVE.test(name) && depth === 0) search.report('has archives that are nested too deeply')
      else if (ARCHIVE.test(name)) inside.push(artifactsIn(unpack(), name, depth - 1, search))
    }
  } catch {
    search.report('is damaged, or unpacks to too much')
    return [...described, ...inside.flat()]
  }
  return [...described, ...archiveItself(path, manifest, described), ...inside.flat()]
}

function textOf(content: Buffer): string {
  return content.toString('utf8', 0, 64 * 1024)
}

/** Gradle and Ant write no `pom.properties`. The group is not guessed. */
function archiveItself(path: string, manifest: string, described: readonly InstalledPackage[]): InstalledPackage[] {
  const field = (name: string) => new RegExp(`^${name}: *(\\S+)`, 'm').exec(manifest)?.[1]
  const file = path.slice(path.lastIndexOf('/') + 1, path.lastIndexOf('.'))
  const [, artifact = file, inName] = /^(.+?)-(\d+(?:\..*)?)$/.exec(file) ?? []
  // The file of an application may have any name.
  const isDescribed = described.some((one) => inName === undefined || one.package.endsWith(`:${artifact}`))
  if (isDescribed) return []
  const version = inName ?? field('Implementation-Version') ?? field('Bundle-Version') ?? ''
  const group = field('Implementation-Vendor-Id')
  return [group ? { package: `${group}:${artifact}`, version } : { package: artifact, version, isUnidentified: true }]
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
      const left = budget.bytes
      const maxOutputLength = Math.min(left, LARGEST)
      // A failure uses up the budget, so that many entries cannot each take all of it.
      budget.bytes = 0
      const content = isStored ? packed : inflateRawSync(packed, { maxOutputLength })
      if (content.length > maxOutputLength) throw new RangeError('The archive unpacks to too much')
      budget.bytes = left - content.length
      return content
    }
    yield { name: zip.toString('utf8', at + 46, at + 46 + zip.readUInt16LE(at + 28)), unpack }
  }
}
