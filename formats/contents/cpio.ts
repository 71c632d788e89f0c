/** Reads the files of a cpio archive (the form "newc" that RPM packages contain) as it arrives. Its memory use is bounded. */
import type { ArchiveEntry } from '../../protocol/format/archives.js'
import { brokenArchive, isZero } from '../archive/tar-header.js'
import { type EntryVisitor, plain } from './visitor.js'

const HEADER = 110
const MAX_NAME = 4096
const END = 'TRAILER!!!'
const TYPE = 0o170000
const FILE = 0o100000
const FOLDER = 0o040000
export const CPIO_MAGIC = /^07070[12]/

interface Header {
  mode: number
  modified: number
  size: number
  nameSize: number
}

/** Call `write` with all bytes in order, then `end`. Both throw `invalid`. */
export class CpioReader {
  readonly #visitor: EntryVisitor
  readonly #limit: number
  #entries = 0
  #ended = false
  /** What is collected next: a header, a name, or the wanted beginning of a file. */
  #part = Buffer.alloc(HEADER)
  #filled = 0
  /** Bytes to skip before the next part: padding, and the rest of a file. */
  #skip = 0
  /** The file whose content is passing, and the number of its bytes that are still to come. */
  #passing: { entry: ArchiveEntry; left: number } | undefined
  #finish: (part: Buffer) => void = (part) => this.#header(part)

  /** `limit`: the number of entries. */
  constructor(visitor: EntryVisitor, limit: number) {
    this.#visitor = visitor
    this.#limit = limit
  }

  write(chunk: Uint8Array): void {
    let at = 0
    while (at < chunk.length && !this.#ended) {
      const skipped = Math.min(this.#skip, chunk.length - at)
      this.#pass(chunk.subarray(at, at + skipped))
      this.#skip -= skipped
      at += skipped
      const taken = chunk.subarray(at, at + this.#part.length - this.#filled)
      if (this.#skip > 0) continue
      this.#pass(taken)
      this.#part.set(taken, this.#filled)
      this.#filled += taken.length
      at += taken.length
      if (this.#filled === this.#part.length) this.#finish(this.#part)
    }
    // Linux reads the further archives that follow the first one in an initramfs.
    if (!isZero(chunk.subarray(at))) throw brokenArchive('goes on behind its end')
  }

  end(): void {
    if (!this.#ended) throw brokenArchive('ends inside an entry')
  }

  #pass(bytes: Uint8Array): void {
    const file = this.#passing
    if (!file || file.left === 0 || bytes.length === 0) return
    const part = bytes.subarray(0, file.left)
    file.left -= part.length
    this.#visitor.part?.(file.entry, part)
  }

  #expect(size: number, finish: (part: Buffer) => void): void {
    this.#part = Buffer.alloc(size)
    this.#filled = 0
    this.#finish = finish
  }

  #header(part: Buffer): void {
    const text = part.toString('latin1')
    if (!CPIO_MAGIC.test(text) || !/^[0-9A-Fa-f]{110}$/.test(text)) throw brokenArchive('has a broken entry')
    const field = (index: number) => Number.parseInt(text.slice(6 + index * 8, 14 + index * 8), 16)
    const header = { mode: field(1), modified: field(5), size: field(6), nameSize: field(11) }
    if (header.nameSize === 0 || header.nameSize > MAX_NAME) throw brokenArchive('has an entry whose name is too long')
    if (++this.#entries > this.#limit) throw brokenArchive(`has more than ${this.#limit} entries`)
    // Header and name together are padded to four bytes, like the content.
    this.#expect(header.nameSize + padding(HEADER + header.nameSize), (name) => this.#entry(header, name))
  }

  #entry({ mode, modified, size, nameSize }: Header, name: Buffer): void {
    const path = name.toString('utf8', 0, nameSize - 1)
    if (path === END) {
      this.#ended = true
      return
    }
    const type = mode & TYPE
    const entry = { path: plain(path), size, modified, isFile: type === FILE }
    const wanted = type === FOLDER ? undefined : this.#visitor.entry(entry)
    this.#passing = entry.isFile ? { entry, left: size } : undefined
    const taken = Math.min(wanted ?? 0, size)
    const next = () => {
      this.#skip = size - taken + padding(size)
      this.#expect(HEADER, (part) => this.#header(part))
    }
    if (taken === 0) {
      if (wanted !== undefined) this.#visitor.content(entry, Buffer.alloc(0))
      next()
    } else
      this.#expect(taken, (content) => {
        this.#visitor.content(entry, content)
        next()
      })
  }
}

function padding(size: number): number {
  return (4 - (size % 4)) % 4
}
