/**
 * Looks at the entries of one archive as they pass: hands the files that name packages and the programs to the formats' readers, and
 * keeps the archives inside for later. archives.ts drives it, and opens those.
 */
import type { ByteSpan } from '../../../formats/contents/span.js'
import type { EntryVisitor } from '../../../formats/contents/visitor.js'
import type { ArchiveEntry } from '../../../protocol/format/archives.js'
import type { InstalledProgram, ProgramScanner } from '../../../protocol/format/installed.js'
import { amount } from '../../../protocol/runtime/amount.js'
import { detached } from '../../../protocol/runtime/detached.js'
import { type ContainerKind, type FileKinds, type KindOfFormat, sampleBytes } from './file-kinds.js'
import { foreignFolderOf } from './foreign-managers.js'
import { type ImageBudget, TEXT, textCostOf } from './image-budget.js'
import type { LayerFile, LayerFileReader, ReadItems } from './layer-files.js'
import { type LayerLink, linkOf } from './links.js'
import { Spool } from './spool.js'
import { type ImageSystem, OS_RELEASE, systemIn } from './system.js'

/** What all archives in one blob share. */
export interface BlobReading {
  kinds: FileKinds
  budget: ImageBudget
  files: LayerFileReader
  signal: AbortSignal
}

/** An archive inside the archive. `order`: the number of its entry. */
export interface InnerArchive {
  path: string
  order: number
  kind: ContainerKind
  span: () => Promise<ByteSpan>
}

/** The file that is currently being streamed. */
interface PassingFile {
  left: number
  /** The file's first bytes, until there are enough to tell what it is. */
  sample: Buffer | undefined
  scanners: (KindOfFormat<InstalledProgram> & { scanner: ProgramScanner })[]
  /** Set for an archive: where it begins in the spool. */
  spooled?: { kind: ContainerKind; start: number }
}

interface FoundFile {
  order: number
  file: LayerFile
  /** See `InstalledProgram.unlessListedBy`. */
  unlessListedBy?: RegExp | undefined
}

type WaitingFile = Omit<FoundFile, 'file'> & { path: string; format: string; isNotice?: boolean; read: ReadItems }

/** Matches the paths at which a script or a link may replace a program. */
const COMMAND = /(?:^|\/)s?bin\/[^/]+$/

/** Always call `close` at the end. */
export class EntryReader implements EntryVisitor {
  /** The paths of lower layers that the entries delete or replace. Only a layer has any. */
  readonly deleted: string[] = []
  readonly links: LayerLink[] = []
  readonly inner: InnerArchive[] = []
  /** The names of the archives around the entries, the outermost first. Empty for a layer. */
  readonly trail: readonly string[]
  /** `trail` as one place, such as `shop.war!/WEB-INF/lib/logs.jar`. */
  readonly around: string
  system: ImageSystem | undefined
  readonly #reading: BlobReading
  readonly #found: FoundFile[] = []
  readonly #spool = new Spool()
  /** Files that have been streamed, and wait to be parsed. */
  readonly #waiting: WaitingFile[] = []
  readonly #foreignFolders = new Set<string>()
  /** For each `unlessListedBy`, the folders that have such a file. */
  readonly #listing = new Map<RegExp, Set<string>>()
  #catchingUp: Promise<void> = Promise.resolve()
  #passing: PassingFile | undefined
  /** The size of the file that the walk is collecting. */
  #collected = 0
  #order = 0

  constructor(reading: BlobReading, trail: readonly string[]) {
    this.#reading = reading
    this.trail = trail
    this.around = trail.join('!/')
    for (const { kind } of [...reading.kinds.programs, ...reading.kinds.files])
      if (kind.unlessListedBy) this.#listing.set(kind.unlessListedBy, new Set())
  }

  /** What was found, in the order of the entries. */
  get files(): LayerFile[] {
    const own = this.#found.filter(({ file, unlessListedBy }) => !this.#isListed(file.path, unlessListedBy))
    return own.sort((a, b) => a.order - b.order).map(({ file }) => file)
  }

  /** Whether `part` has a use for more bytes of the current file. */
  get wantsMore(): boolean {
    return this.#passing !== undefined
  }

  entry({ path, isFile, size }: ArchiveEntry): number | undefined {
    const { kinds, budget } = this.#reading
    budget.spend('entries')
    budget.spend('bytes', size)
    this.#order++
    const { format = '', kind } = kinds.fileAt(path, this.around) ?? {}
    this.#passing = isFile && size > 0 ? { left: size, sample: Buffer.alloc(0), scanners: [] } : undefined
    const [, folder = '', hidden] = /^(.*\/)?\.wh\.([^/]+)$/.exec(path) ?? []
    if (hidden !== undefined) return this.#delete(hidden === '.wh..opq' ? folder : folder + hidden)
    if (kind || COMMAND.test(path) || kinds.isPackageArchive(path)) this.#delete(path)
    for (const [pattern, folders] of this.#listing)
      if (pattern.test(path)) folders.add(detached(path.slice(0, path.lastIndexOf('/') + 1)))
    this.#noteForeignManager(path)
    if (!isFile) return undefined
    if (kind?.isWhole && size > kind.bytes)
      return this.addGap(path, `is larger than ${amount(kind.bytes)}`, 'limit', format)
    this.#collected = Math.min(size, kind?.bytes ?? 0)
    return OS_RELEASE.test(path) ? 4096 : kind?.bytes
  }

  link(path: string, target: string, isHard: boolean): void {
    const link = linkOf(this.#reading.kinds, this.around, { path, target, isHard })
    if (!link) return
    this.#reading.budget.spend('entries', Math.ceil((path.length + target.length) / 16))
    this.links.push(detached(link))
  }

  content({ path }: ArchiveEntry, content: Buffer): void {
    this.#collected = 0
    const system = OS_RELEASE.test(path) ? systemIn(content.toString()) : undefined
    // If the layer has two such files, the one in etc/ wins.
    if (system && (path.startsWith('etc/') || !this.system)) this.system = system
    const found = this.#reading.kinds.fileAt(path, this.around)
    if (!found) return
    const { format, kind } = found
    const read: ReadItems = (...tools) => kind.read(content, path, ...tools)
    const { isNotice = false, unlessListedBy } = kind
    this.#waiting.push({ order: this.#order, path, format, isNotice, read, unlessListedBy })
  }

  part({ path, size }: Pick<ArchiveEntry, 'path' | 'size'>, bytes: Uint8Array): void {
    const file = this.#passing
    if (!file) return
    let chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    file.left -= chunk.length
    if (file.sample) {
      if (file.sample.length > 0) chunk = Buffer.concat([file.sample, chunk])
      file.sample = file.left > 0 && chunk.length < sampleBytes(chunk) ? Buffer.from(chunk) : undefined
      if (file.sample) return
      this.#begin(file, path, size, chunk.subarray(0, sampleBytes(chunk)))
    }
    for (const { scanner } of file.scanners) scanner.write(chunk)
    if (file.spooled) this.#spool.append(chunk)
    if (file.left === 0 && this.#passing) this.#end(file, path)
  }

  /** Parses the waiting files. After a failure, it parses nothing more. */
  catchUp(): Promise<void> {
    const { files } = this.#reading
    this.#catchingUp = this.#catchingUp.then(async () => {
      await this.#spool.flush()
      for (const { path, format, isNotice, read, ...found } of this.#waiting.splice(0)) {
        const file = await files.read(path, format, read)
        if (file)
          this.#found.push({ ...found, file: isNotice ? { ...file, packages: [], notices: file.packages } : file })
      }
      if (this.#waiting.length === 0) await files.keepMemoryFor(this.#collected)
    })
    return this.#catchingUp
  }

  /** Takes the current file for an archive whose bytes can be read where they are. */
  addArchive(path: string, kind: ContainerKind, span: ByteSpan): void {
    this.#passing = undefined
    this.inner.push({ path, order: this.#order, kind, span: async () => span })
  }

  /** `order`: the number of the entry. Default: the current one. */
  add(file: LayerFile, order = this.#order): void {
    this.#reading.budget.spend(TEXT, textCostOf(file.path) + textCostOf(file.inner ?? ''))
    this.#found.push({ order, file })
  }

  addGap(path: string, gap: string, cause?: 'limit', format = ''): undefined {
    this.add({ path: detached(path), format, packages: [], gap, ...(cause && { isOverLimit: true }) })
  }

  close(): Promise<void> {
    return this.#spool.close()
  }

  #begin(file: PassingFile, path: string, size: number, sample: Buffer): void {
    const { kinds } = this.#reading
    const container = kinds.containerOf(path, sample)
    const readers = container ? [] : kinds.scannersOf(path, size, sample)
    // An uncompressed layer has no other limit on what is written to the disk.
    if (container && container !== 'foreign') this.#reading.budget.spend('nested bytes', size)
    // Nothing is kept of an archive that cannot be opened.
    if (container === 'foreign') this.#end({ ...file, spooled: { kind: container, start: this.#spool.size } }, path)
    else if (container) file.spooled = { kind: container, start: this.#spool.size }
    else if (readers.length > 0)
      for (const { format, kind } of readers) {
        const scanner = kind.scan(sample.subarray(0, 4), size, path)
        if (scanner) file.scanners.push({ format, kind, scanner })
      }
    else {
      this.#passing = undefined
      return
    }
    if (this.deleted.at(-1) !== path) this.#delete(path)
  }

  #end({ scanners, spooled }: PassingFile, path: string): void {
    this.#passing = undefined
    const [order, end] = [this.#order, this.#spool.size]
    for (const { format, kind, scanner } of scanners) {
      const read: ReadItems = (...tools) => scanner.end(...tools)
      this.#waiting.push({ order, path, format, read, unlessListedBy: kind.unlessListedBy })
    }
    if (!spooled) return
    this.#reading.budget.spend(TEXT, textCostOf(path))
    const span = (): Promise<ByteSpan> => this.#spool.spanOf(spooled.start, end)
    this.inner.push({ path: detached(path), order, kind: spooled.kind, span })
  }

  #noteForeignManager(path: string): void {
    const found = foreignFolderOf(path)
    if (!found || this.#foreignFolders.has(found.folder)) return
    this.#foreignFolders.add(detached(found.folder))
    this.addGap(found.folder, `has packages of ${found.manager}, which are not read`)
  }

  #isListed(path: string, listedBy: RegExp | undefined): boolean {
    const folders = listedBy && this.#listing.get(listedBy)
    if (!folders) return false
    for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1))
      if (folders.has(path.slice(0, end + 1))) return true
    return folders.has('')
  }

  #delete(path: string): undefined {
    if (this.trail.length > 0) return
    this.#reading.budget.spend(TEXT, textCostOf(path))
    this.deleted.push(detached(path))
  }
}
