/**
 * The crates in an ELF program that cargo-auditable has built: compressed JSON in the section `.dep-v0`. Only the table of sections at the
 * end of the file says where that is. Linkers put the section behind the code, so the end of the file is kept.
 */
import { inflateSync } from 'node:zlib'
import type { InstalledPackage, InstalledProgram, ProgramScanner, ReportGap } from '../../protocol/format/installed.js'
import { objectsIn } from '../text/facts.js'

const SECTION = Buffer.from('.dep-v0\0')
const ELF_HEADER = 64
const TAIL_BYTES = 16 * 1024 * 1024
const MOST_JSON = 8 * 1024 * 1024

export const installed: readonly InstalledProgram[] = [
  {
    scan: (beginning, size) =>
      beginning.toString('latin1') === '\x7fELF' && size > ELF_HEADER ? new SectionScanner(size) : undefined,
  },
]

interface ElfSection {
  /** Where its name is in the section of names. */
  name: number
  start: number
  size: number
}

class SectionScanner implements ProgramScanner {
  readonly #header = Buffer.alloc(ELF_HEADER)
  readonly #tail: Buffer
  readonly #tailStart: number
  #position = 0

  constructor(size: number) {
    this.#tail = Buffer.allocUnsafe(Math.min(size, TAIL_BYTES))
    this.#tailStart = size - this.#tail.length
  }

  write(chunk: Buffer): void {
    if (this.#position < ELF_HEADER) chunk.copy(this.#header, this.#position)
    const at = this.#position - this.#tailStart
    if (at + chunk.length > 0) chunk.copy(this.#tail, Math.max(0, at), Math.max(0, -at))
    this.#position += chunk.length
  }

  end(report: ReportGap): InstalledPackage[] {
    const section = this.#find()
    if (!section) return []
    const packed = this.#bytesOf(section)
    if (!packed) {
      report('lists its crates too far from its end')
      return []
    }
    const { packages } = JSON.parse(inflateSync(packed, { maxOutputLength: MOST_JSON }).toString())
    // Crates that only the build has used are not in the program.
    return objectsIn(packages).flatMap(({ name, version, kind }) =>
      typeof name === 'string' && typeof version === 'string' && kind !== 'build' ? { package: name, version } : [],
    )
  }

  #find(): ElfSection | undefined {
    const header = this.#header
    const [isWide, isLittle] = [header[4] === 2, header[5] === 1]
    const numberAt = (bytes: Buffer, at: number, width: number) => {
      if (width === 8) return Number(isLittle ? bytes.readBigUInt64LE(at) : bytes.readBigUInt64BE(at))
      return isLittle ? bytes.readUIntLE(at, width) : bytes.readUIntBE(at, width)
    }
    const [word, entry, counts] = isWide ? [8, 64, 60] : [4, 40, 48]
    const count = numberAt(header, counts, 2)
    const table = this.#bytesOf({ start: numberAt(header, 24 + 2 * word, word), size: count * entry })
    if (!table) return undefined
    const sections = Array.from({ length: count }, (_, i) => ({
      name: numberAt(table, i * entry, 4),
      start: numberAt(table, i * entry + 8 + 2 * word, word),
      size: numberAt(table, i * entry + 8 + 3 * word, word),
    }))
    const ofNames = sections[numberAt(header, counts + 2, 2)]
    const names = ofNames && this.#bytesOf(ofNames)
    return sections.find(({ name }) => names?.subarray(name, name + SECTION.length).equals(SECTION))
  }

  /** undefined: they were not kept. */
  #bytesOf({ start, size }: Omit<ElfSection, 'name'>): Buffer | undefined {
    const at = start - this.#tailStart
    return at >= 0 && at + size <= this.#tail.length ? this.#tail.subarray(at, at + size) : undefined
  }
}
