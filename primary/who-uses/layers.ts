/**
 * Finds the packages that are installed in an image: each layer is read by itself, and upper layers hide what they replace or delete.
 * Whatever could not be read is a gap, which is said and never passed over.
 */
import type { EntryVisitor } from '../../formats/contents/visitor.js'
import { walkArchive } from '../../formats/contents/walk.js'
import { amount } from '../../protocol/amount.js'
import type { ArchiveEntry } from '../../protocol/api/contents.js'
import { RegistryError } from '../../protocol/errors.js'
import type {
  InstalledFile,
  InstalledPackage,
  InstalledProgram,
  ProgramScanner,
  ReportGap,
} from '../../protocol/format/installed.js'
import type { Format } from '../../protocol/format.js'
import type { Bytes } from '../../protocol/ports.js'
import { type ImageSystem, OS_RELEASE, osvRelease, systemIn } from './system.js'

/** Stored as JSON. Older releases read `deleted`, `files` and `release`. */
export interface LayerContents {
  /** Paths of lower layers that this one deletes or replaces. One that ends with a slash stands for what is in that folder. */
  deleted: string[]
  files: LayerFile[]
  /** The distribution, if the layer has its file `os-release`. */
  system?: ImageSystem
  /** The same as OSV names it. */
  release?: string | undefined
  /** Why the layer was not read to its end. */
  problem?: string
}

interface LayerFile {
  path: string
  format: string
  packages: InstalledPackage[]
  /** The licences from notice files (`InstalledFile.isNotice`). */
  notices?: InstalledPackage[]
  /** The part that could not be read (`ReportGap`). */
  gap?: string
}

export interface PackageInImage extends InstalledPackage {
  format: string
  /** The file that names it. */
  place: string
}

/** Raise it whenever a reader finds something else than before. Layers and images are then read again. */
const REVISION = 2
const MOST_FINDINGS = 200_000
/** Longer texts are no names. */
const LONGEST = 400
/** The first bytes of ELF and Mach-O in hexadecimal, and those of PE. */
const PROGRAM = /^(?:7f454c46|c[ef]faedfe|4d5a)/
const MAGIC_BYTES = 4
/** Where a script or a link may take the place of a program. */
const COMMAND = /(?:^|\/)s?bin\/[^/]+$/

/** Names what reads layers here. Results of other readers are outdated. */
export function readersOf(formats: readonly Format[]): string {
  return [REVISION, ...formats.filter(({ installed }) => installed).map(({ name }) => name)].join(' ')
}

/** A layer that is damaged or over a limit has a `problem`, and what was found before it. */
export async function readLayer(bytes: Bytes, formats: readonly Format[], signal: AbortSignal): Promise<LayerContents> {
  const reader = new LayerReader(formats)
  try {
    const isArchive = await walkArchive(bytes, 'layer', reader, signal)
    if (!isArchive && !(await isEmptyArchive(bytes, signal))) throw new RegistryError('invalid', 'It is no archive')
    return reader.contents
  } catch (error) {
    if (!(error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large'))) throw error
    return { ...reader.contents, problem: error.message.replaceAll('\0', '') }
  }
}

async function isEmptyArchive(bytes: Bytes, signal: AbortSignal): Promise<boolean> {
  for await (const chunk of bytes.read(undefined, signal)) if (chunk.some((byte) => byte !== 0)) return false
  return true
}

/** The file that is passing. */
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
  #passing: PassingFile | undefined
  #findings = 0

  constructor(formats: readonly Format[]) {
    for (const { name: format, installed = [] } of formats)
      for (const kind of installed)
        if ('scan' in kind) this.#programs.push({ format, kind })
        else this.#files.push({ format, kind })
  }

  entry({ path, isFile, size }: ArchiveEntry): number | undefined {
    const [, folder = '', hidden] = /^(.*\/)?\.wh\.([^/]+)$/.exec(path) ?? []
    const { format = '', kind } = this.#kindAt(path) ?? {}
    this.#passing = isFile && !kind ? { left: size, beginning: Buffer.alloc(0), scanners: [] } : undefined
    if (hidden !== undefined) return this.#delete(hidden === '.wh..opq' ? folder : folder + hidden)
    if (kind || COMMAND.test(path)) this.#delete(path)
    if (!isFile) return undefined
    if (!kind?.isWhole || size <= kind.bytes) return OS_RELEASE.test(path) ? 4096 : kind?.bytes
    this.#add({ path, format, packages: [], gap: `is larger than ${amount(kind.bytes)}` })
    return undefined
  }

  content({ path }: ArchiveEntry, content: Buffer): void {
    const system = OS_RELEASE.test(path) ? systemIn(content.toString()) : undefined
    // The file in etc/ counts if there are two.
    if (system && (path.startsWith('etc/') || !this.contents.system))
      Object.assign(this.contents, { system, release: osvRelease(system) })
    const found = this.#kindAt(path)
    if (!found) return
    const file = fileOf(path, found.format, (report) => found.kind.read(content, path, report))
    this.#add(found.kind.isNotice ? { ...file, packages: [], notices: file.packages } : file)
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
    for (const { format, scanner } of file.scanners) this.#add(fileOf(path, format, (report) => scanner.end(report)))
  }

  #kindAt(path: string): { format: string; kind: InstalledFile } | undefined {
    return this.#files.find(({ kind }) => kind.path.test(path))
  }

  #delete(path: string): undefined {
    this.#count(1)
    this.contents.deleted.push(path)
  }

  #add(file: LayerFile): void {
    const found = file.packages.length + (file.notices?.length ?? 0)
    if (found === 0 && file.gap === undefined) return
    this.#count(found)
    this.contents.files.push(file)
  }

  #count(more: number): void {
    this.#findings += more
    if (this.#findings > MOST_FINDINGS) throw new RegistryError('too_large', 'It names too many packages')
  }
}

function fileOf(path: string, format: string, read: (report: ReportGap) => InstalledPackage[]): LayerFile {
  const file: LayerFile = { path, format, packages: [] }
  const report = (how: string) => {
    file.gap ??= how
  }
  try {
    const all = read(report)
    const named = all.filter((one) => one.package !== '' && one.package.length + one.version.length <= 2 * LONGEST)
    if (named.length < all.length) report('has a package whose name is empty or too long')
    file.packages = named.map(shortened)
  } catch {
    report('is damaged')
  }
  return file
}

function shortened(found: InstalledPackage): InstalledPackage {
  const licences = [...new Set(found.licences?.map((one) => one.slice(0, LONGEST).trim()))].filter(Boolean).slice(0, 50)
  const [supplier, architecture] = [found.supplier, found.architecture].map((text) => text?.slice(0, LONGEST))
  return { ...found, licences, supplier, architecture }
}

/** `layers`: the lowest first. `gaps`: a sentence for each file that was not read whole. */
export function packagesIn(layers: readonly LayerContents[]): { packages: PackageInImage[]; gaps: string[] } {
  let visible: LayerFile[] = []
  for (const { deleted, files } of layers) {
    const gone = new Set(deleted)
    visible = [...visible.filter(({ path }) => !isDeleted(path, gone)), ...files]
  }
  const noticed = new Map<string, string[] | undefined>()
  for (const { format, notices = [] } of visible)
    for (const one of notices) noticed.set(`${format} ${one.package}`, one.licences)
  return {
    packages: visible.flatMap(({ path, format, packages }) =>
      packages.map((one) => {
        const licences = noticed.get(`${format} ${one.package}`) ?? one.licences
        return { ...one, licences, format, place: path }
      }),
    ),
    gaps: visible.flatMap(({ path, gap }) => (gap === undefined ? [] : `/${path} ${gap}`)),
  }
}

function isDeleted(path: string, gone: ReadonlySet<string>): boolean {
  for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1))
    if (gone.has(path.slice(0, end)) || gone.has(path.slice(0, end + 1))) return true
  return gone.has(path) || gone.has('')
}
