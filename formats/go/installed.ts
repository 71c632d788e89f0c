/**
 * The modules in a Go program, as `go version -m` prints them. The linker writes them behind a mark at a multiple of 16 bytes: a header
 * of 32 bytes, then the version of Go and the list of modules, each with its length before it. WebAssembly has no such
 * header: the list is among the program's data, and the version is in the section that names the compiler.
 */
import type {
  InstalledFile,
  InstalledItems,
  InstalledPackage,
  InstalledProgram,
  ProgramScanner,
  ReportGap,
} from '../../protocol/format/installed.js'
import { ChunkSearch } from '../text/chunk-search.js'

const MARK = Buffer.from('\xff Go buildinf:', 'latin1')
const ALIGNMENT = 16
const HEADER = 32
/** Since Go 1.18. Before, the header had addresses in place of the texts. */
const HAS_TEXTS = 2
const MOST_BYTES = 1024 * 1024

/** The go command puts these bytes around the list of modules, whose first line names the main package. */
const LIST_START = Buffer.concat([Buffer.from('3077af0c9274080241e1c107e6d618e6', 'hex'), Buffer.from('path\t')])
const LIST_END = Buffer.from('f932433186182072008242104116d8f2', 'hex')
const COMPILER = Buffer.from('\x0eGo cmd/compile')

export const installed: readonly (InstalledProgram | InstalledFile)[] = [
  { scan: (beginning) => (beginning.toString('latin1') === '\0asm' ? new WasmScanner() : new BuildInfoScanner()) },
  // `go mod vendor` writes this list. What Go itself has vendored belongs to its standard library.
  {
    path: /(?<!\/src\/|\/src\/cmd\/)(?<![^/])vendor\/modules\.txt$/,
    bytes: MOST_BYTES,
    isWhole: true,
    read: vendoredIn,
  },
  {
    // A proxy packs each module into a folder with its name and version.
    path: /^[^@]+@v\d[^/@]*\/go\.mod$/,
    within: /\.zip$/,
    bytes: 1,
    read: (_, path) => [
      { package: path.slice(0, path.indexOf('@')), version: path.slice(path.indexOf('@') + 1, -'/go.mod'.length) },
    ],
  },
]

/** A module that another one replaces has a line `# OLD VERSION => NEW VERSION`. */
function* vendoredIn(content: Buffer): InstalledItems {
  for (const [line] of String(content).matchAll(/^# .*/gm)) {
    const [path, version = ''] = line.trim().split(' ').slice(-2)
    yield path && /^v\d/.test(version) ? { package: path, version } : undefined
  }
}

class BuildInfoScanner implements ProgramScanner {
  /** The bytes from the mark on, once it is found. */
  readonly #kept: Buffer[] = []
  #keptBytes = 0
  #position = 0
  /** The end of the last chunk, if a mark may begin there. */
  #cut: Buffer | undefined

  write(chunk: Buffer): void {
    if (this.#keptBytes >= MOST_BYTES) return
    const found = this.#keptBytes > 0 ? chunk : this.#fromMark(chunk)
    if (!found) return
    const part = Buffer.from(found.subarray(0, MOST_BYTES - this.#keptBytes))
    this.#kept.push(part)
    this.#keptBytes += part.length
  }

  *end(report: ReportGap): InstalledItems {
    if (this.#keptBytes === 0) return
    const info = Buffer.concat(this.#kept)
    if ((info.readUInt8(MARK.length + 1) & HAS_TEXTS) === 0) {
      report('was built by a Go before 1.18, whose list of modules is not read')
      return
    }
    const toolchain = textAt(info, HEADER)
    yield standardLibrary(toolchain.text)
    yield* modulesIn(textAt(info, toolchain.end).text)
  }

  #fromMark(chunk: Buffer): Buffer | undefined {
    const bytes = this.#cut ? Buffer.concat([this.#cut, chunk]) : chunk
    const first = this.#cut ? 0 : (ALIGNMENT - (this.#position % ALIGNMENT)) % ALIGNMENT
    this.#position += chunk.length
    this.#cut = undefined
    for (let at = first; at < bytes.length; at += ALIGNMENT) {
      if (bytes[at] !== MARK[0]) continue
      if (at + ALIGNMENT > bytes.length) this.#cut = Buffer.from(bytes.subarray(at))
      // Programs that read this information have the mark among their own texts, without the size of a pointer behind it.
      const pointer = bytes[at + MARK.length]
      if (!this.#cut && (pointer === 4 || pointer === 8) && MARK.compare(bytes, at, at + MARK.length) === 0)
        return bytes.subarray(at)
    }
    return undefined
  }
}

class WasmScanner implements ProgramScanner {
  readonly #toolchain = new ChunkSearch(toolchainIn)
  /** The bytes from the start of the list on, once it is found. */
  readonly #kept: Buffer[] = []
  #keptBytes = 0
  /** The end of the bytes so far, in which the list may begin. */
  #cut = Buffer.alloc(0)

  write(chunk: Buffer): void {
    this.#toolchain.write(chunk)
    if (this.#keptBytes >= MOST_BYTES) return
    const found = this.#keptBytes > 0 ? chunk : this.#fromList(chunk)
    if (!found) return
    const part = Buffer.from(found.subarray(0, MOST_BYTES - this.#keptBytes))
    this.#kept.push(part)
    this.#keptBytes += part.length
  }

  *end(report: ReportGap): InstalledItems {
    const [list, toolchain] = [Buffer.concat(this.#kept), this.#toolchain.found]
    if (list.length === 0 && toolchain === undefined) return
    const end = list.indexOf(LIST_END)
    // Optimizers may remove the section that names the compiler.
    if (end < 0 || toolchain === undefined)
      report('is a Go program that does not name its modules or its version of Go')
    yield standardLibrary(toolchain ?? '')
    if (end >= 0) yield* modulesIn(list.toString('utf8', 0, end))
  }

  #fromList(chunk: Buffer): Buffer | undefined {
    const bytes = Buffer.concat([this.#cut, chunk])
    const at = bytes.indexOf(LIST_START)
    this.#cut = Buffer.from(bytes.subarray(-LIST_START.length))
    return at < 0 ? undefined : bytes.subarray(at)
  }
}

/** One byte with its length stands before the version. */
function toolchainIn(bytes: Buffer): string | undefined {
  const at = bytes.indexOf(COMPILER)
  if (at < 0) return undefined
  const start = at + COMPILER.length + 1
  const end = start + (bytes[start - 1] ?? 0)
  return end <= bytes.length ? bytes.toString('utf8', start, end) : undefined
}

function standardLibrary(toolchain: string): InstalledPackage | undefined {
  const [, version] = /^go(\d\S*)/.exec(toolchain) ?? []
  return version === undefined ? undefined : { package: 'stdlib', version, licences: ['BSD-3-Clause'] }
}

function textAt(bytes: Buffer, start: number): { text: string; end: number } {
  let [at, length] = [start, 0]
  for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 128) {
    byte = bytes.readUInt8(at++)
    length += (byte & 0x7f) * factor
  }
  if (!(at + length <= bytes.length)) throw new RangeError('The text does not end')
  return { text: bytes.toString('utf8', at, at + length), end: at + length }
}

/** A line `=>` replaces the module before it. A folder that replaces a module leaves its name, and has no version. */
function* modulesIn(text: string): Iterable<InstalledPackage | undefined> {
  let last: InstalledPackage | undefined
  for (const [line] of text.matchAll(/[^\n]+/g)) {
    const [kind, path = '', written = ''] = line.split('\t', 3)
    const version = written.startsWith('v') ? written : ''
    const isModule = kind === 'mod' || kind === 'dep'
    yield isModule ? last : undefined
    if (isModule) last = { package: path, version }
    else if (kind === '=>') last = { package: version === '' ? (last?.package ?? path) : path, version }
  }
  // Distributions build without modules. The program then names only its own package.
  const [, main] = /path\t([^\s/]+\/\S+)/.exec(text.slice(0, 1024)) ?? []
  yield last ?? (main === undefined ? undefined : { package: main, version: '', isUnpublished: true })
}
