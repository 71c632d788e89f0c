/** Inspects a stored package (.nupkg, .snupkg): a zip archive with exactly one .nuspec in its top folder. */

import { createHash } from 'node:crypto'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { readDirectory, type ZipEntry, type ZipLimits } from '../archive/zip.js'
import { checkHeaders, readEntry, unpackOne } from '../archive/zip-content.js'
import { quoted } from '../text/quoted.js'
import { NUSPEC_LIMIT, type Nuspec, parseNuspec } from './nuspec.js'

export interface PackageArchive {
  /** Only files. */
  entries: ZipEntry[]
  nuspec: Nuspec
  /** The .nuspec as it is in the archive. */
  document: Buffer
}

export const PACKAGE_LIMITS: ZipLimits = {
  directory: 16 * 1024 * 1024,
  entries: 60_000,
  name: 4096,
  bytes: 64 * 1024 ** 3,
  ratio: 100,
  ratioFrom: 256 * 1024 * 1024,
  repeated: true,
}

/** Throws `invalid`. */
export async function readArchive(bytes: Bytes, signal?: AbortSignal): Promise<PackageArchive> {
  const all = await readDirectory(bytes, PACKAGE_LIMITS, signal)
  await checkHeaders(bytes, all, signal)
  const entries = await distinctFiles(bytes, all, signal)
  const document = await readNuspec(bytes, entries, signal)
  if (pace.isDue) await pace.rest()
  return { entries, nuspec: parseNuspec(document), document }
}

/** The bytes of the .nuspec, whatever they say. Throws `invalid`. */
export async function readNuspec(bytes: Bytes, entries: readonly ZipEntry[], signal?: AbortSignal): Promise<Buffer> {
  const [entry, ...others] = entries.filter(({ name }) => /^[^/]+\.nuspec$/i.test(name))
  if (!entry || others.length > 0) throw invalid(`has ${entry ? 'more than one' : 'no'} .nuspec in its top folder`)
  return readEntry(bytes, entry, NUSPEC_LIMIT, signal)
}

/** Names may be percent-encoded in a package. Clients decode them, and look them up without case. */
export function findPart(entries: readonly ZipEntry[], path: string): ZipEntry | undefined {
  const wanted = partName(path)
  return entries.find(({ name }) => partName(name) === wanted)
}

/**
 * The files without repetitions: .NET's own build once packed some files twice. Otherwise one of two files with the same name, or with names
 * that differ only in case, would replace the other one, depending on the program that unpacks them.
 */
async function distinctFiles(bytes: Bytes, entries: readonly ZipEntry[], signal?: AbortSignal): Promise<ZipEntry[]> {
  const files = new Map<string, ZipEntry>()
  for (const entry of entries) {
    if (pace.isDue) await pace.rest()
    if (entry.isFolder) continue
    const { name } = entry
    const other = files.get(partName(name))
    if (!other) files.set(partName(name), entry)
    else if (other.name !== name) throw invalid(`has two files that differ only in case: ${quoted(name)}`)
    else if (
      other.size !== entry.size ||
      (await digestOf(bytes, other, signal)) !== (await digestOf(bytes, entry, signal))
    )
      throw invalid(`has two different files with one name: ${quoted(name)}`)
  }
  return [...files.values()]
}

async function digestOf(bytes: Bytes, entry: ZipEntry, signal?: AbortSignal): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of unpackOne(bytes, entry, signal)) hash.update(chunk)
  return hash.digest('hex')
}

function partName(path: string): string {
  const plain = path.replaceAll('\\', '/').replace(/^\.?\//, '')
  try {
    return decodeURIComponent(plain).toLowerCase()
  } catch {
    return plain.toLowerCase()
  }
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The package ${how}`, { code: 'invalid_package' })
}
