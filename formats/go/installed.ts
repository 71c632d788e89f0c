/**
 * The modules in a Go program, as `go version -m` prints them. The linker writes them behind a mark at a multiple of 16 bytes: a header
 * of 32 bytes, then the version of Go and the list of modules, each with its length before it.
 */
import type {
  InstalledItems,
  InstalledPackage,
  InstalledProgram,
  ProgramScanner,
  ReportGap,
} from '../../protocol/format/installed.js'

const MARK = Buffer.from('\xff Go buildinf:', 'latin1')
const ALIGNMENT = 16
const HEADER = 32
/** Since Go 1.18. Before, the header had addresses in place of the texts. */
const HAS_TEXTS = 2
const MOST_BYTES = 1024 * 1024

export const installed: readonly InstalledProgram[] = [{ scan: () => new BuildInfoScanner() }]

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
    const [, version] = /^go(\d\S*)/.exec(toolchain.text) ?? []
    if (version !== undefined) yield { package: 'stdlib', version, licences: ['BSD-3-Clause'] }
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
