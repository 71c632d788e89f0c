/**
 * Finds the packages that are installed in one layer of an image, within a budget, and lets requests be served in between. Anything that
 * could not be read is reported as a gap, never skipped silently. image-inventory.ts combines the layers.
 */
import { isZero } from '../../../formats/archive/tar-header.js'
import type { EntryVisitor } from '../../../formats/contents/visitor.js'
import { walkArchive } from '../../../formats/contents/walk.js'
import { amount } from '../../../protocol/amount.js'
import type { Bytes } from '../../../protocol/blobs/store.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { ArchiveEntry } from '../../../protocol/format/archives.js'
import type { InstalledFile, InstalledProgram, ProgramScanner } from '../../../protocol/format/installed.js'
import type { Format } from '../../../protocol/format.js'
import { detached } from '../../../protocol/runtime/detached.js'
import { costsOfLayer, type LayerCosts, layerBudget, TEXT, textCostOf } from './image-budget.js'
import { type LayerFile, LayerFileReader, type ReadItems } from './layer-files.js'
import { type ImageSystem, OS_RELEASE, osvRelease, systemIn } from './system.js'

/** Stored as JSON. Older versions of Cairn read `deleted`, `files` and `release`. */
export interface LayerContents {
  /** Paths of lower layers that this one deletes or replaces. One that ends with a slash stands for what is in that folder. */
  deleted: string[]
  files: LayerFile[]
  /** The distribution, if the layer has its file `os-release`. */
  system?: ImageSystem
  /** The distribution's name in OSV. */
  release?: string | undefined
  /** Why the layer was not read to its end. */
  problem?: string
  /** The cost of reading the layer. */
  costs?: LayerCosts
}

/** Raise it whenever a reader finds something else than before. Layers and images are then read again. */
const REVISION = 3
/** The first bytes of ELF and Mach-O in hexadecimal, and those of PE. */
const PROGRAM = /^(?:7f454c46|c[ef]faedfe|4d5a)/
const MAGIC_BYTES = 4
/** Matches the paths at which a script or a link may replace a program. */
const COMMAND = /(?:^|\/)s?bin\/[^/]+$/

/** Identifies the current set of layer readers. Results that another set has produced are outdated. */
export function readersOf(formats: readonly Format[]): string {
  return [REVISION, ...formats.filter(({ installed }) => installed).map(({ name }) => name)].join(' ')
}

/** A layer that is damaged or over a limit has a `problem`, and what was found before it. */
export async function readLayer(
  bytes: Bytes,
  formats: readonly Format[],
  signal: AbortSignal,
  name?: string,
): Promise<LayerContents> {
  const reader = new LayerReader(formats, signal)
  const noteProblem = (error: unknown) => {
    if (!(error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large'))) throw error
    reader.contents.problem ??= error.message.replaceAll('\0', '')
  }
  const walk = async () => {
    const isArchive = await walkArchive(bytes, name ?? 'layer', reader, signal)
    if (!isArchive && name === undefined && !(await isEmptyArchive(bytes, signal)))
      throw new RegistryError('invalid', 'It is no archive')
  }
  try {
    await walk().catch(noteProblem)
    await reader.catchUp().catch(noteProblem)
    return { ...reader.contents, costs: reader.costs }
  } finally {
    reader.close()
  }
}

async function isEmptyArchive(bytes: Bytes, signal: AbortSignal): Promise<boolean> {
  for await (const chunk of bytes.read(undefined, signal)) if (!isZero(chunk)) return false
  return true
}

/** The file that is currently being streamed. */
interface PassingFile {
  left: number
  /** Its first bytes, until there are enough to tell whether it is a program. */
  beginning: Buffer | undefined
  scanners: { format: string; scanner: ProgramScanner }[]
}

class LayerReader implements EntryVisitor {
  readonly contents: LayerContents = { deleted: [], files: [] }
  readonly #files: { format: string; kind: InstalledFile }[] = []
  readonly #programs: { format: string; kind: InstalledProgram }[] = []
  readonly #budget = layerBudget()
  readonly #reader: LayerFileReader
  /** Files that have been streamed, and wait to be parsed. */
  readonly #waiting: { path: string; format: string; isNotice: boolean; read: ReadItems }[] = []
  #catchingUp: Promise<void> = Promise.resolve()
  #passing: PassingFile | undefined
  /** The size of the file that the walk is collecting. */
  #collected = 0

  constructor(formats: readonly Format[], signal: AbortSignal) {
    this.#reader = new LayerFileReader(this.#budget, signal)
    for (const { name: format, installed = [] } of formats)
      for (const kind of installed)
        if ('scan' in kind) this.#programs.push({ format, kind })
        else this.#files.push({ format, kind })
  }

  get costs(): LayerCosts {
    return costsOfLayer(this.#budget)
  }

  entry({ path, isFile, size }: ArchiveEntry): number | undefined {
    this.#budget.spend('entries')
    this.#budget.spend('bytes', size)
    const [, folder = '', hidden] = /^(.*\/)?\.wh\.([^/]+)$/.exec(path) ?? []
    const { format = '', kind } = this.#kindAt(path) ?? {}
    this.#passing = isFile && !kind ? { left: size, beginning: Buffer.alloc(0), scanners: [] } : undefined
    if (hidden !== undefined) return this.#delete(hidden === '.wh..opq' ? folder : folder + hidden)
    if (kind || COMMAND.test(path)) this.#delete(path)
    if (!isFile) return undefined
    if (!kind?.isWhole || size <= kind.bytes) {
      this.#collected = Math.min(size, kind?.bytes ?? 0)
      return OS_RELEASE.test(path) ? 4096 : kind?.bytes
    }
    const read: ReadItems = (report) => {
      report(`is larger than ${amount(kind.bytes)}`, 'limit')
      return []
    }
    this.#waiting.push({ path, format, isNotice: false, read })
    return undefined
  }

  content({ path }: ArchiveEntry, content: Buffer): void {
    this.#collected = 0
    const system = OS_RELEASE.test(path) ? systemIn(content.toString()) : undefined
    // If the layer has two such files, the one in etc/ wins.
    if (system && (path.startsWith('etc/') || !this.contents.system))
      Object.assign(this.contents, { system, release: osvRelease(system) })
    const found = this.#kindAt(path)
    if (!found) return
    const { format, kind } = found
    this.#waiting.push({
      path,
      format,
      isNotice: kind.isNotice === true,
      read: (...tools) => kind.read(content, path, ...tools),
    })
  }

  part({ path, size }: Pick<ArchiveEntry, 'path' | 'size'>, bytes: Uint8Array): void {
    const file = this.#passing
    if (!file) return
    let chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    file.left -= chunk.length
    if (file.beginning) {
      if (file.beginning.length > 0) chunk = Buffer.concat([file.beginning, chunk])
      file.beginning = chunk.length < MAGIC_BYTES ? Buffer.from(chunk) : undefined
      if (file.beginning) return
      const magic = chunk.subarray(0, MAGIC_BYTES)
      if (!PROGRAM.test(magic.toString('hex'))) {
        this.#passing = undefined
        return
      }
      if (!COMMAND.test(path)) this.#delete(path)
      for (const { format, kind } of this.#programs) {
        const scanner = kind.scan(magic, size)
        if (scanner) file.scanners.push({ format, scanner })
      }
    }
    for (const { scanner } of file.scanners) scanner.write(chunk)
    if (file.left > 0) return
    for (const { format, scanner } of file.scanners)
      this.#waiting.push({ path, format, isNotice: false, read: (...tools) => scanner.end(...tools) })
  }

  /** Parses the waiting files. After a failure, it parses nothing more. */
  catchUp(): Promise<void> {
    this.#catchingUp = this.#catchingUp.then(async () => {
      for (const { path, format, isNotice, read } of this.#waiting.splice(0)) {
        const file = await this.#reader.read(path, format, read)
        if (file) this.contents.files.push(isNotice ? { ...file, packages: [], notices: file.packages } : file)
      }
      if (this.#waiting.length === 0) await this.#reader.keepMemoryFor(this.#collected)
    })
    return this.#catchingUp
  }

  close(): void {
    this.#reader.close()
  }

  #kindAt(path: string): { format: string; kind: InstalledFile } | undefined {
    return this.#files.find(({ kind }) => kind.path.test(path))
  }

  #delete(path: string): undefined {
    this.#budget.spend(TEXT, textCostOf(path))
    this.contents.deleted.push(detached(path))
  }
}
