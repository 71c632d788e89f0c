/**
 * The crates in an ELF program that cargo-auditable has built: compressed JSON in the section `.dep-v0`. Only the table of sections at the
 * end of the file says where that is. The section is not loaded into memory, so what follows the loaded parts is kept. Any other
 * Rust program is a gap.
 */
import { inflateSync } from 'node:zlib'
import type {
  BeforeUnpacking,
  InstalledFile,
  InstalledItems,
  InstalledPackage,
  InstalledProgram,
  ProgramScanner,
  ReportGap,
} from '../../protocol/format/installed.js'
import { ChunkSearch } from '../text/chunk-search.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { isObject } from '../text/json.js'

const SECTION = Buffer.from('.dep-v0\0')
const ELF_HEADER = 64
/** Enough for the header and the list of segments. */
const HEAD_BYTES = 4096
const TAIL_BYTES = 16 * 1024 * 1024
const LOADED = 1
const MOST_JSON = 8 * 1024 * 1024
/** No data in deflate unpacks to more than this many times its size. */
const DEFLATE_RATIO = 1032

/**
 * The paths of source files that Rust keeps for its panics. Distributions build with other paths, and their own advisories cover those
 * programs.
 */
const RUST_PATHS = ['/rustc/', 'cargo/registry/src/', 'cargo\\registry\\src\\'].map((text) => Buffer.from(text))
const RUST_PATH = /^(?:\/rustc\/[0-9a-f]{40}|cargo.registry.src.[\w.]{1,30}-[0-9a-f]{16})/
const PATH_BYTES = 80
/** Ruby's compiler YJIT is written in Rust, and uses no crates. */
const RUBY = /(?:^|\/)(?:ruby|libruby[\d.-]{0,8}\.so[\d.]{0,12})$/

export const installed: readonly (InstalledProgram | InstalledFile)[] = [
  {
    scan: (beginning, size, path = '') => {
      const isElf = beginning.toString('latin1') === '\x7fELF' && size > ELF_HEADER
      // Many npm packages bring WebAssembly that was written in Rust, and a gap for it could never be closed.
      if (RUBY.test(path) || beginning.toString('latin1') === '\0asm') return undefined
      return new RustScanner(isElf ? new SectionScanner(size) : undefined)
    },
  },
  {
    path: /^[^/]+\/Cargo\.toml$/,
    within: /\.crate$/,
    bytes: 64 * 1024,
    read: (content, path, report) => crateIn(content) ?? unnamed(path, report),
  },
  // `cargo vendor` unpacks crates into this folder. Other projects in it may have manifests without a version.
  { path: /(?:^|\/)vendor\/[^/]+\/Cargo\.toml$/, bytes: 64 * 1024, read: (content) => crateIn(content) ?? [] },
]

/** Cargo rewrites the manifest when it packs a crate, with the table `package` first. */
function crateIn(manifest: Buffer): InstalledPackage[] | undefined {
  const [name, version] = [/^name = "(.+)"/m, /^version = "(.+)"/m].map((field) => field.exec(String(manifest))?.[1])
  return name && version ? [{ package: name, version }] : undefined
}

class RustScanner implements ProgramScanner {
  readonly #sections: SectionScanner | undefined
  readonly #paths = new ChunkSearch((bytes) => hasRustPath(bytes) || undefined)

  constructor(sections: SectionScanner | undefined) {
    this.#sections = sections
  }

  write(chunk: Buffer): void {
    this.#sections?.write(chunk)
    this.#paths.write(chunk)
  }

  async *end(report: ReportGap, beforeUnpacking: BeforeUnpacking): InstalledItems {
    if (this.#sections?.hasList) yield* this.#sections.end(report, beforeUnpacking)
    else if (this.#paths.found)
      report('is a Rust program whose crates are not known, since it is no ELF file built with cargo-auditable')
  }
}

function hasRustPath(bytes: Buffer): boolean {
  for (const beginning of RUST_PATHS)
    for (let at = bytes.indexOf(beginning); at >= 0; at = bytes.indexOf(beginning, at + PATH_BYTES / 2))
      if (RUST_PATH.test(bytes.toString('latin1', at, at + PATH_BYTES))) return true
  return false
}

interface ElfSection {
  /** Where its name is in the section of names. */
  name: number
  start: number
  size: number
}

class SectionScanner implements ProgramScanner {
  readonly #size: number
  readonly #head: Buffer
  #tail: Buffer | undefined
  #position = 0

  constructor(size: number) {
    this.#size = size
    this.#head = Buffer.alloc(Math.min(size, HEAD_BYTES))
  }

  get hasList(): boolean {
    return this.#find() !== undefined
  }

  write(chunk: Buffer): void {
    const start = this.#position
    this.#position += chunk.length
    if (start < this.#head.length) chunk.copy(this.#head, start)
    if (this.#position < this.#head.length) return
    if (!this.#tail) {
      this.#tail = Buffer.alloc(Math.min(TAIL_BYTES, Math.max(0, this.#size - this.#endOfLoaded())))
      this.#keep(this.#tail, this.#head, 0)
    }
    this.#keep(this.#tail, chunk, start)
  }

  async *end(report: ReportGap, beforeUnpacking: BeforeUnpacking): InstalledItems {
    const section = this.#find()
    if (!section) return
    const packed = this.#bytesOf(section)
    if (!packed) return report('lists its crates too far from its end')
    await beforeUnpacking(Math.min(MOST_JSON, packed.length * DEFLATE_RATIO))
    const { packages } = objectInFile(inflateSync(packed, { maxOutputLength: MOST_JSON }))
    if (!Array.isArray(packages)) throw new RangeError('The section has no list of crates')
    for (const one of packages) {
      const { name, version, kind } = isObject(one) ? one : {}
      // Crates that only the build has used are not in the program.
      const isInside = typeof name === 'string' && typeof version === 'string' && kind !== 'build'
      yield isInside ? { package: name, version } : undefined
    }
  }

  #keep(tail: Buffer, bytes: Buffer, start: number): void {
    const at = start - (this.#size - tail.length)
    if (at + bytes.length > 0) bytes.copy(tail, Math.max(0, at), Math.max(0, -at))
  }

  /** Bytes of an address or an offset. */
  get #word(): 4 | 8 {
    return this.#head[4] === 2 ? 8 : 4
  }

  #numberAt(bytes: Buffer, at: number, width: number): number {
    const isLittle = this.#head[5] === 1
    if (width === 8) return Number(isLittle ? bytes.readBigUInt64LE(at) : bytes.readBigUInt64BE(at))
    return isLittle ? bytes.readUIntLE(at, width) : bytes.readUIntBE(at, width)
  }

  #endOfLoaded(): number {
    const [head, word] = [this.#head, this.#word]
    const [entry, count] = [8 + 6 * word, this.#numberAt(head, 32 + 3 * word, 2)]
    let end = 0
    for (
      let i = 0, at = this.#numberAt(head, 24 + word, word);
      i < count && at + entry <= head.length;
      i++, at += entry
    )
      if (this.#numberAt(head, at, 4) === LOADED)
        end = Math.max(end, this.#numberAt(head, at + word, word) + this.#numberAt(head, at + 4 * word, word))
    return end
  }

  #find(): ElfSection | undefined {
    const [head, word] = [this.#head, this.#word]
    const [entry, count] = [16 + 6 * word, this.#numberAt(head, 36 + 3 * word, 2)]
    const table = this.#bytesOf({ start: this.#numberAt(head, 24 + 2 * word, word), size: count * entry })
    if (!table) return undefined
    const sections = Array.from({ length: count }, (_, i) => ({
      name: this.#numberAt(table, i * entry, 4),
      start: this.#numberAt(table, i * entry + 8 + 2 * word, word),
      size: this.#numberAt(table, i * entry + 8 + 3 * word, word),
    }))
    const ofNames = sections[this.#numberAt(head, 38 + 3 * word, 2)]
    const names = ofNames && this.#bytesOf(ofNames)
    return sections.find(({ name }) => names?.subarray(name, name + SECTION.length).equals(SECTION))
  }

  /** undefined: they were not kept. */
  #bytesOf({ start, size }: Omit<ElfSection, 'name'>): Buffer | undefined {
    const at = start - (this.#size - (this.#tail?.length ?? 0))
    return at >= 0 && start + size <= this.#size ? this.#tail?.subarray(at, at + size) : undefined
  }
}
