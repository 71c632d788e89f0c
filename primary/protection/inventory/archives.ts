/**
 * Opens archives of every kind, and the archives inside them. An inner archive is opened when the walk through the outer one has ended, so
 * only one decoder runs at a time. An archive that cannot be read becomes a gap, and what was found before is kept.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { type AnyZipEntry, entriesOfZip } from '../../../formats/contents/any-zip.js'
import { membersOf } from '../../../formats/contents/members.js'
import { type ByteSpan, beginning, readSpan } from '../../../formats/contents/span.js'
import { type SpanPacking, visitUnpacked } from '../../../formats/contents/unpacked.js'
import { type EntryVisitor, plain } from '../../../formats/contents/visitor.js'
import type { InstalledArchive } from '../../../protocol/format/installed.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type BlobReading, EntryReader, type InnerArchive } from './entries.js'
import { type ContainerKind, containerIn, isData, isTestData, type KindOfFormat, sampleBytes } from './file-kinds.js'
import { refuseSpent } from './image-budget.js'
import { type LayerFile, placeOf } from './layer-files.js'
import { BROKEN_LINK, isRenaming, type LayerLink, LinkedFiles } from './links.js'
import { Spool } from './spool.js'

/** An ear has wars, which have jars, which may hide their own libraries. */
const PACKAGE_DEPTH = 4
const DEPTH = 8
const NOTE_BYTES = 64 * 1024
const LONGEST_NAME = 4096
/** Large files that compress very well are common in images, and the budget counts their bytes. */
const RATIO_FROM = 512 * 1024 * 1024

/** Reads one archive into `entries`. Each method throws `invalid` and `too_large`, after which `entries` has what was found before. */
export class ArchiveWalk {
  readonly entries: EntryReader
  /** The links whose names tell what their targets are, and whose targets the archive does not have. */
  unresolved: LayerLink[] = []
  readonly #reading: BlobReading
  /** Holds the content of a compressed file that is no archive. */
  readonly #single = new Spool()

  constructor(reading: BlobReading, trail: readonly string[]) {
    this.#reading = reading
    this.entries = new EntryReader(reading, trail)
  }

  /** Adds a file whose bytes can be read at any place. */
  async addFile(path: string, span: ByteSpan): Promise<void> {
    const { kinds, signal } = this.#reading
    const entry = { name: path, size: span.end - span.start, read: () => readSpan(span, signal) }
    const sample = await sampleOf(span, signal)
    // The sample has been read anyway, so an archive is recognised even under the name of a text.
    const container = isData(path) ? containerIn(sample) : kinds.containerOf(path, sample)
    await this.#addEntry(entry, () => container && this.entries.addArchive(path, container, span))
  }

  /** Walks a tar or cpio archive or a compressed file, and resolves its links. `only`: just the targets of these links are read. */
  async addPacked(span: ByteSpan, packing: SpanPacking, name: string, only?: readonly LayerLink[]): Promise<void> {
    const { entries } = this
    if (!only) await this.#orRest(this.#walk(span, packing, name, entries))
    const renaming = only ?? entries.links.filter((link) => isRenaming(this.#reading.kinds, entries.around, link))
    const linked = new LinkedFiles(renaming, entries)
    if (renaming.length > 0) await this.#orRest(this.#walk(span, packing, name, linked))
    await this.finish()
    const renamed = new Set(renaming)
    this.#copy([...entries.links.filter((link) => !renamed.has(link)), ...linked.further])
    this.unresolved = renaming.filter(({ target }) => !linked.resolved.has(target))
  }

  /** Reads the archives that the entries so far have brought. */
  async finish(): Promise<void> {
    await this.entries.catchUp()
    await this.#reading.files.keepMemoryFor(0)
    for (const inner of this.entries.inner.splice(0)) await this.#open(inner)
  }

  async close(): Promise<void> {
    await Promise.all([this.entries.close(), this.#single.close()])
  }

  /** The files before the place where an archive is damaged still count. */
  async #orRest(walk: Promise<void>): Promise<void> {
    try {
      await walk
    } catch (error) {
      if (isUnreadable(error)) await this.finish()
      throw error
    }
  }

  async #walk(span: ByteSpan, packing: SpanPacking, packedName: string, visitor: EntryVisitor): Promise<void> {
    const { kinds, budget, signal } = this.#reading
    const name = posix
      .basename(packedName)
      .replace(/\.(?:gz|xz|zst|bz2)$/, '')
      .replace(/\.t(?:gz|bz2?|xz|zst)$/i, '.tar')
    let content: ContainerKind | 'scanned' | 'other' | undefined
    const isKept = (): boolean => content !== undefined && content !== 'other' && content !== 'foreign'
    const contentIn = (beginning: Buffer): typeof content => {
      const sample = beginning.subarray(0, sampleBytes(beginning))
      const isScanned = kinds.scannersOf(name, beginning.length, sample).length > 0
      return containerIn(sample) ?? kinds.containerOf(name, sample) ?? (isScanned ? 'scanned' : 'other')
    }
    const single = (chunk: Uint8Array): void => {
      content ??= contentIn(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length))
      budget.spend('nested bytes', chunk.length)
      if (isKept()) this.#single.append(chunk)
    }
    const flushing: EntryVisitor = {
      entry: (entry) => visitor.entry(entry),
      content: (entry, bytes) => visitor.content(entry, bytes),
      part: (entry, bytes) => visitor.part?.(entry, bytes),
      link: (...link) => visitor.link?.(...link),
      catchUp: () => this.#single.flush().then(() => visitor.catchUp?.()),
      single,
    }
    // Container runtimes accept a layer without the mark at its end, and some builders leave it out.
    const needsEndMark = this.entries.trail.length > 0
    await visitUnpacked(span, flushing, { packing, name, folder: '', signal, ratioFrom: RATIO_FROM, needsEndMark })
    if (isKept()) await this.addFile(name, await this.#single.spanOf(0, this.#single.size))
    else if (content === 'foreign') this.entries.addArchive(name, content, span)
  }

  async #addZip(span: ByteSpan, path: string): Promise<void> {
    const { kinds, budget, signal } = this.#reading
    const notes = new Map(kinds.archives.map((one) => [one, new Map<string, string>()]))
    for await (const entry of entriesOfZip(span, { signal, onLoad: (bytes) => budget.spend('bytes', bytes) })) {
      const name = plain(entry.name).slice(-LONGEST_NAME)
      const texts = [...notes].find(([{ kind }]) => kind.notes.test(name))?.[1]
      const read = (): AsyncIterable<Uint8Array> => this.#counted(entry.read())
      try {
        if (texts) {
          budget.spend('entries', 100)
          texts.set(name, String(await firstBytes(read(), NOTE_BYTES)))
        } else await this.#addEntry({ name, size: entry.size, read })
      } catch (error) {
        refuseSpent(budget)
        if (!isUnreadable(error)) throw error
        this.entries.addGap(name, `cannot be read: ${error.message}`)
      }
      if (pace.isDue) await pace.rest()
      signal.throwIfAborted()
    }
    for (const [reader, texts] of notes) await this.#describe(reader, path, texts, span)
  }

  /** The bytes are read only as far as they are of use. `begun` is called when `entries` knows of the file. */
  async #addEntry({ name: path, size, read }: AnyZipEntry, begun?: () => unknown): Promise<void> {
    const { entries } = this
    const entry = { path, size, modified: 0, isFile: true }
    const wanted = entries.entry(entry)
    begun?.()
    if (wanted !== undefined) {
      await entries.catchUp()
      entries.content(entry, await firstBytes(read(), Math.min(wanted, size)))
    }
    if (entries.wantsMore && !isData(path))
      for await (const chunk of read()) {
        entries.part(entry, chunk)
        await entries.catchUp()
        if (pace.isDue) await pace.rest()
        this.#reading.signal.throwIfAborted()
        if (!entries.wantsMore) break
      }
    else if (wanted !== undefined) await entries.catchUp()
  }

  async *#counted(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      this.#reading.budget.spend('bytes', chunk.length)
      yield chunk
    }
  }

  /** Adds the packages that the archive as a whole stands for, under an empty path. */
  async #describe(
    { format, kind }: KindOfFormat<InstalledArchive>,
    path: string,
    notes: ReadonlyMap<string, string>,
    span: ByteSpan,
  ): Promise<void> {
    const { files, signal } = this.#reading
    if (notes.size === 0 && !kind.archive.test(path)) return
    const file = await files.read('', format, async function* (report) {
      yield* kind.described(notes, report)
    })
    if (file) this.entries.add(file, Number.POSITIVE_INFINITY)
    const guessed = kind.guess(path, notes, file?.packages ?? [])
    if (!guessed) return
    const hash = createHash('sha256')
    for await (const chunk of readSpan(span, signal)) {
      hash.update(chunk)
      if (pace.isDue) await pace.rest()
    }
    const itself = await files.read('', format, () => [{ ...guessed, digest: hash.digest('hex') }])
    if (itself) this.entries.add(itself, Number.POSITIVE_INFINITY)
  }

  async #open({ path, order, kind, span }: InnerArchive): Promise<void> {
    const { kinds, budget } = this.#reading
    const trail = [...this.entries.trail, path]
    const addGap = (gap: string, isOverLimit = false): void => {
      if (isOverLimit || kinds.isPackageArchive(path) || !isTestData(path))
        this.entries.add({ path, format: '', packages: [], gap, ...(isOverLimit && { isOverLimit }) }, order)
    }
    if (kind === 'foreign') return addGap('is packed in a way that is not read')
    if (trail.length > DEPTH || trail.filter((one) => kinds.isPackageArchive(one)).length > PACKAGE_DEPTH)
      return addGap('is an archive that is nested too deeply', true)
    const walk = new ArchiveWalk(this.#reading, trail)
    try {
      await walk.#addArchive(await span(), kind, path)
      if (path.endsWith('.whl') && walk.entries.files.length === 0) addGap('is a wheel that names no package')
    } catch (error) {
      refuseSpent(budget)
      if (!isUnreadable(error)) throw error
      const isOverLimit = error.kind === 'too_large' || error.code === 'archive_too_large'
      addGap(`${isOverLimit ? 'is over a limit' : 'is damaged'}: ${error.message}`, isOverLimit)
    } finally {
      await walk.close()
      for (const file of walk.entries.files) {
        const inner = placeOf(file)
        this.entries.add({ ...file, path, ...(inner !== '' && { inner }) }, order)
      }
    }
  }

  async #addArchive(span: ByteSpan, kind: 'zip' | 'members' | SpanPacking, path: string): Promise<void> {
    const { signal } = this.#reading
    if (kind === 'zip') await this.#orRest(this.#addZip(span, path))
    else if (kind === 'members')
      for (const { name, content } of (await membersOf(span, await sampleOf(span, signal), '', signal)) ?? [])
        await this.addFile(name || 'payload.tar', content)
    else await this.addPacked(span, kind, path)
    await this.finish()
    for (const link of this.unresolved) this.entries.addGap(link.path, BROKEN_LINK)
  }

  /** A hard link keeps its file when an upper layer deletes the target. */
  #copy(links: readonly LayerLink[]): void {
    if (links.length === 0) return
    const byPath = new Map<string, LayerFile[]>()
    for (const file of this.entries.files) byPath.get(file.path)?.push(file) ?? byPath.set(file.path, [file])
    for (const { path, target } of links)
      for (const file of byPath.get(target) ?? []) {
        this.#reading.files.count(file)
        this.entries.add({ ...file, path })
      }
  }
}

export function isUnreadable(error: unknown): error is RegistryError {
  return error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')
}

export async function sampleOf(span: ByteSpan, signal: AbortSignal): Promise<Buffer> {
  const first = await beginning(span, sampleBytes(Buffer.alloc(0)), signal)
  return sampleBytes(first) > first.length && first.length < span.end - span.start
    ? beginning(span, sampleBytes(first), signal)
    : first
}

async function firstBytes(chunks: AsyncIterable<Uint8Array>, most: number): Promise<Buffer> {
  const parts: Buffer[] = []
  let left = most
  for await (const chunk of chunks) {
    parts.push(Buffer.from(chunk.subarray(0, left)))
    left -= chunk.length
    if (left <= 0) break
  }
  return Buffer.concat(parts)
}
