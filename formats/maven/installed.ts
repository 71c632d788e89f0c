/**
 * Artifacts in Java archives, by the file `pom.properties` that Maven puts into each. Shaded jars keep those of their parts, and
 * applications have their libraries as jars inside. A jar without that file is known by its name and its manifest.
 */
import { createInflateRaw, inflateRawSync } from 'node:zlib'
import { amount } from '../../protocol/amount.js'
import { RegistryError } from '../../protocol/errors.js'
import type { BeforeUnpacking, InstalledFile, InstalledPackage, ReportGap } from '../../protocol/format/installed.js'

const ARCHIVE = /\.(?:[jwe]ar|[hj]pi)$/
const PROPERTIES = /(?:^|\/)META-INF\/maven\/([^/]+)\/([^/]+)\/pom\.properties$/
const LARGEST = 128 * 1024 * 1024
/** An ear has wars, which have jars, which may hide their own libraries. */
const DEPTH = 3
const TEXT_BYTES = 64 * 1024
/** Entries up to this size are unpacked in one call, and larger ones off the main thread. */
const SHORT_BYTES = 256 * 1024
/** The comment at the end of an archive has at most 65,535 bytes, and some programs append a signature. */
const END_BYTES = 1024 * 1024

export const installed: readonly InstalledFile[] = [
  {
    path: ARCHIVE,
    bytes: LARGEST,
    isWhole: true,
    read: (content, path, report, beforeUnpacking) =>
      artifactsIn(content, path, { depth: DEPTH, room: LARGEST, report, beforeUnpacking }),
  },
]

interface ArchiveSearch {
  depth: number
  /** The bytes that archives inside this one may have, one in the other. */
  room: number
  report: ReportGap
  beforeUnpacking: BeforeUnpacking
}

interface JarEntry {
  name: string
  /** In bytes, after unpacking. */
  size: number
  isStored: boolean
  packed: () => Buffer
}

async function* artifactsIn(
  zip: Buffer,
  path: string,
  search: ArchiveSearch,
): AsyncIterable<InstalledPackage | undefined> {
  const { depth, room, report } = search
  const described: string[] = []
  const textOf = async (entry: JarEntry) => String(await unpack(entry, Math.min(entry.size, TEXT_BYTES), search))
  let manifest = ''
  try {
    for (const entry of entriesOf(zip)) {
      const { name, size } = entry
      const [, group, artifact] = PROPERTIES.exec(name) ?? []
      const version = group === undefined ? undefined : /^version\s*=\s*(\S+)/m.exec(await textOf(entry))?.[1]
      const found = version === undefined ? undefined : { package: `${group}:${artifact}`, version }
      yield found
      if (found) described.push(found.package)
      else if (name === 'META-INF/MANIFEST.MF') manifest = (await textOf(entry)).replace(/\r?\n /g, '')
      else if (!ARCHIVE.test(name)) continue
      else if (depth === 0) report('has archives that are nested too deeply', 'limit')
      else if (size > room) report(`has archives inside that unpack to more than ${amount(LARGEST)}`, 'limit')
      else {
        const inner = { ...search, depth: depth - 1, room: entry.isStored ? room : room - size }
        yield* artifactsIn(await unpack(entry, size, search), name, inner)
      }
    }
  } catch (error) {
    if (error instanceof RegistryError) throw error
    return report('is damaged')
  }
  yield* archiveItself(path, manifest, described)
}

/** The first `wanted` bytes of an entry. Throws if it has fewer. */
async function unpack(entry: JarEntry, wanted: number, { beforeUnpacking }: ArchiveSearch): Promise<Buffer> {
  const packed = entry.packed()
  // Entries can share their packed bytes, so those count, too.
  await beforeUnpacking(Math.max(wanted, packed.length))
  if (entry.isStored) return packed.subarray(0, wanted)
  if (Math.max(entry.size, packed.length) <= SHORT_BYTES)
    return inflateRawSync(packed, { maxOutputLength: entry.size + 1 }).subarray(0, wanted)
  const content = Buffer.alloc(wanted)
  let filled = 0
  for await (const chunk of createInflateRaw({ chunkSize: SHORT_BYTES }).end(packed)) {
    filled += (chunk as Buffer).copy(content, filled)
    if (filled === wanted) return content
  }
  throw new RangeError('An entry is shorter than the archive says')
}

/** Gradle and Ant write no `pom.properties`. The group is not guessed. */
function archiveItself(path: string, manifest: string, described: readonly string[]): InstalledPackage[] {
  const field = (name: string) => new RegExp(`^${name}: *(\\S+)`, 'm').exec(manifest)?.[1]
  const file = path.slice(path.lastIndexOf('/') + 1, path.lastIndexOf('.'))
  const [, artifact = file, inName] = /^(.+?)-(\d+(?:\..*)?)$/s.exec(file) ?? []
  // The file of an application may have any name.
  const isDescribed = described.some((one) => inName === undefined || one.endsWith(`:${artifact}`))
  if (isDescribed) return []
  const version = inName ?? field('Implementation-Version') ?? field('Bundle-Version') ?? ''
  const group = field('Implementation-Vendor-Id')
  return [group ? { package: `${group}:${artifact}`, version } : { package: artifact, version, isUnidentified: true }]
}

/** The readers in archive/ read a whole directory at once, and know no script before an archive. Throws for a damaged archive. */
function* entriesOf(zip: Buffer): Iterable<JarEntry> {
  const tail = Math.max(0, zip.length - END_BYTES)
  const found = zip.subarray(tail).lastIndexOf('PK\x05\x06', undefined, 'latin1')
  if (found < 0) throw new RangeError('The archive has no end')
  const end = tail + found
  const first = end - zip.readUInt32LE(end + 12)
  // An executable jar has a script before its first entry.
  const shift = first - zip.readUInt32LE(end + 16)
  for (
    let at = first;
    at < end;
    at += 46 + zip.readUInt16LE(at + 28) + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32)
  ) {
    const [packedSize, local] = [zip.readUInt32LE(at + 20), shift + zip.readUInt32LE(at + 42)]
    yield {
      name: zip.toString('utf8', at + 46, at + 46 + zip.readUInt16LE(at + 28)),
      size: zip.readUInt32LE(at + 24),
      isStored: zip.readUInt16LE(at + 10) === 0,
      packed: () => {
        const start = local + 30 + zip.readUInt16LE(local + 26) + zip.readUInt16LE(local + 28)
        return zip.subarray(start, start + packedSize)
      },
    }
  }
}
