/**
 * Notices an archive among the members of an ar archive that is no Debian package. Nearly all of those are static libraries with many
 * objects, so nothing is kept of them, and such a member is a gap.
 */
import type { InstalledItems, ProgramScanner, ReportGap } from '../../../protocol/format/installed.js'

const MAGIC = '!<arch>\n'
const HEADER_BYTES = 60
/** The size of a tar header. */
const SAMPLE_BYTES = 512
const LONGEST_NAME = 4096
/** These members are the tables of symbols and of long names. */
const TABLE = /^\/(?:\/|SYM64\/)? /

export function isAr(sample: Buffer): boolean {
  return sample.toString('latin1', 0, MAGIC.length) === MAGIC
}

export class ArMemberScanner implements ProgramScanner {
  readonly #isArchive: (sample: Buffer) => boolean
  /** The bytes from the next header on, as far as they have arrived. */
  #rest: Buffer = Buffer.alloc(0)
  /** The number of bytes that come before the next header. */
  #skipped = MAGIC.length
  #hasArchive = false

  constructor(isArchive: (sample: Buffer) => boolean) {
    this.#isArchive = isArchive
  }

  write(chunk: Buffer): void {
    let bytes = this.#rest.length > 0 ? Buffer.concat([this.#rest, chunk]) : chunk
    while (this.#skipped < bytes.length) {
      bytes = bytes.subarray(this.#skipped)
      this.#skipped = this.#examine(bytes)
      if (this.#skipped > 0) continue
      this.#rest = Buffer.from(bytes)
      return
    }
    this.#skipped -= bytes.length
    this.#rest = Buffer.alloc(0)
  }

  end(report: ReportGap): InstalledItems {
    if (this.#hasArchive) report('has an archive among its members, which is not read')
    return []
  }

  /** Returns the distance to the next header, or 0 if more bytes of this member are needed. */
  #examine(member: Buffer): number {
    if (member.length < HEADER_BYTES) return 0
    const header = member.toString('latin1', 0, HEADER_BYTES)
    const size = Number(/^(\d{1,10}) *`\n$/.exec(header.slice(48))?.[1])
    // No program finds a member behind a broken header.
    if (Number.isNaN(size)) return Number.POSITIVE_INFINITY
    // BSD's ar puts a long name before the content.
    const start = HEADER_BYTES + Math.min(Number(/^#1\/(\d+)/.exec(header)?.[1] ?? 0), LONGEST_NAME)
    const end = Math.min(start + SAMPLE_BYTES, HEADER_BYTES + size)
    if (member.length < end) return 0
    const sample = member.subarray(start, end)
    this.#hasArchive ||= !TABLE.test(header) && this.#isArchive(sample)
    // The members of an inner ar archive are passed like those of the outer one.
    return isAr(sample) ? start + MAGIC.length : HEADER_BYTES + size + (size % 2)
  }
}
