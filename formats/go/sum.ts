/** The checksums of modules in go.sum (golang.org/x/mod/sumdb/dirhash). All content is unpacked and verified while it is hashed. */
import { createHash, type Hash } from 'node:crypto'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { readDirectory, type ZipEntry, type ZipLimits } from '../archive/zip.js'
import { readEntries, type ZipVisitor } from '../archive/zip-content.js'
import type { ZipCopy } from '../archive/zip-copy.js'

/** In bytes: the limit for the archive, and for its unpacked content. */
export const MODULE_LIMIT = 500 * 1024 * 1024

/** Limits for the archive as a whole. The content limits only apply to the files of the module, not to those that are left out. */
export const DIRECTORY_LIMITS: ZipLimits = {
  directory: 32 * 1024 * 1024,
  entries: 200_000,
  name: 4096,
  bytes: Number.POSITIVE_INFINITY,
  ratio: Number.POSITIVE_INFINITY,
  ratioFrom: Number.POSITIVE_INFINITY,
}

/**
 * Limits for the unpacked content. The go command allows a ratio above 100, but no real module has one, and a decompression bomb would cost
 * seconds.
 */
export const CONTENT_LIMITS = { bytes: MODULE_LIMIT, ratio: 100, ratioFrom: 64 * 1024 * 1024 }

/** 'h1:…' of a module zip, whoever created it. Throws `invalid`. */
export async function zipSum(bytes: Bytes, signal: AbortSignal): Promise<string> {
  const entries = await readDirectory(bytes, { ...DIRECTORY_LIMITS, ...CONTENT_LIMITS }, signal)
  const files = entries.map((entry) => ({ name: entry.name, entry }))
  return filesSum(bytes, files, signal)
}

/** 'h1:…' of a module that consists of these files. Throws `invalid`. */
export async function filesSum(bytes: Bytes, files: readonly ZipCopy[], signal: AbortSignal): Promise<string> {
  const sums = new EntrySums()
  const entries = files.map(({ entry }) => entry)
  await readEntries(bytes, entries, sums, signal)
  // The lines are in byte order of the names.
  const ordered: (ZipCopy & { order: string })[] = []
  for (const { name, entry } of files) {
    ordered.push({ name, entry, order: Buffer.from(name).toString('latin1') })
    if (pace.isDue) await pace.rest()
  }
  ordered.sort((a, b) => (a.order < b.order ? -1 : a.order > b.order ? 1 : 0))
  const hash = createHash('sha256')
  for (const { name, entry } of ordered) {
    hash.update(lineOf(name, sums.of(entry)))
    if (pace.isDue) await pace.rest()
  }
  return `h1:${hash.digest('base64')}`
}

/** 'h1:…' of a go.mod file, as in the 'version/go.mod' lines of go.sum. */
export function goModSum(goMod: Uint8Array): string {
  const line = lineOf('go.mod', createHash('sha256').update(goMod).digest('hex'))
  return `h1:${createHash('sha256').update(line).digest('base64')}`
}

class EntrySums implements ZipVisitor {
  readonly #sums = new Map<ZipEntry, string>()
  #hash: Hash = createHash('sha256')

  begin(): void {
    this.#hash = createHash('sha256')
  }

  content(bytes: Uint8Array): void {
    this.#hash.update(bytes)
  }

  end(entry: ZipEntry): void {
    this.#sums.set(entry, this.#hash.digest('hex'))
  }

  of(entry: ZipEntry): string {
    return this.#sums.get(entry) ?? ''
  }
}

/** The line that sha256sum would print. */
function lineOf(name: string, sum: string): string {
  return `${sum}  ${name}\n`
}
