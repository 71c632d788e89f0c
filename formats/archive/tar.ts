/**
 * Reads a tar archive as it arrives: checks every entry, delivers the few files that the visitor wants, and skips the rest. It never writes
 * to disk. It refuses anything that could be used to attack those who unpack the archive, and its memory use is bounded.
 */

import { quoted } from '../text/quoted.js'
import {
  BLOCK,
  brokenArchive,
  type Extension,
  type Header,
  isZero,
  parseHeader,
  parseLongName,
  parsePax,
} from './tar-header.js'
import { LinkPaths } from './tar-links.js'

export interface TarLimits {
  entries: number
  /** The length of an entry's name in bytes. */
  name: number
  /**
   * Where links may lead. `anywhere`: also out of the archive, as long as no entry would be unpacked through a link. `inside`: to any place
   * in the archive. Default: inside the archive's top folder.
   */
  links?: 'anywhere' | 'inside'
  /** The archive is only looked into and never unpacked: its names and links may lead anywhere, and it may hold devices. */
  isOnlyRead?: boolean
  /** The archive must end with a block of zeros. Without it, an archive that was cut between two entries looks whole. */
  needsEndMark?: boolean
}

export interface TarFile {
  path: string
  /** In bytes. */
  size: number
  /** Seconds since 1970; 0 if the archive does not tell. */
  modified: number
  isExecutable: boolean
}

export interface TarVisitor {
  /** Called for each ordinary file. Returns how many of its bytes are wanted, or undefined for none. */
  file(file: TarFile): number | undefined
  /** Called with the first bytes of a wanted file: as many as were requested, or the whole file if it is shorter. They stay valid. */
  content(file: TarFile, bytes: Buffer): void
  /** Called with each part of each ordinary file, in order. The bytes are valid only until the next `write`. */
  part?(file: TarFile, bytes: Uint8Array): void
  /**
   * Called for each link with its target as written, and for each device with ''. Links are never followed. The target of a hard link is a
   * path in the archive.
   */
  link?(path: string, target: string, isHard: boolean): void
  /** Called for each folder that has an entry of its own. */
  folder?(path: string): void
}

/** Call `write` with all bytes in order, then `end`. Both throw `invalid`, after which the reader cannot be used any more. */
export class TarReader {
  readonly #visitor: TarVisitor
  readonly #limits: TarLimits
  readonly #header = Buffer.alloc(BLOCK)
  #filled = 0
  #entries = 0
  #ended = false
  /** The bytes of the current entry that have not arrived yet, without and with its padding. */
  #left = 0
  #padded = 0
  #capture: Capture | undefined
  #current: TarFile | undefined
  #extension: Extension = {}
  /** The links so far, if they may lead anywhere. */
  readonly #links = new LinkPaths()

  constructor(visitor: TarVisitor, limits: TarLimits) {
    this.#visitor = visitor
    this.#limits = limits
  }

  write(chunk: Uint8Array): void {
    let at = 0
    while (at < chunk.length) {
      if (this.#ended) at += this.#checkPadding(chunk.subarray(at))
      else at += this.#padded > 0 ? this.#body(chunk.subarray(at)) : this.#block(chunk.subarray(at))
    }
  }

  end(): void {
    if (this.#padded > 0 || this.#filled > 0) throw brokenArchive('ends inside an entry')
    if (Object.keys(this.#extension).length > 0) throw brokenArchive('ends where an entry should be')
    if (this.#limits.needsEndMark && !this.#ended) throw brokenArchive('ends without the mark for its end')
  }

  /** Returns the number of bytes consumed. */
  #body(chunk: Uint8Array): number {
    const taken = Math.min(chunk.length, this.#padded)
    const content = Math.min(taken, this.#left)
    if (this.#capture && content > 0) this.#capture.add(chunk.subarray(0, content))
    if (this.#current && content > 0) this.#visitor.part?.(this.#current, chunk.subarray(0, content))
    this.#left -= content
    this.#padded -= taken
    if (this.#left === 0) this.#deliver()
    return taken
  }

  #block(chunk: Uint8Array): number {
    const taken = Math.min(chunk.length, BLOCK - this.#filled)
    this.#header.set(chunk.subarray(0, taken), this.#filled)
    this.#filled += taken
    if (this.#filled === BLOCK) {
      this.#filled = 0
      if (isZero(this.#header)) this.#ended = true
      else this.#entry(parseHeader(this.#header))
    }
    return taken
  }

  /** Some readers stop at the first zero block and some continue, so only zero bytes may follow it. */
  #checkPadding(rest: Uint8Array): number {
    if (!isZero(rest)) throw brokenArchive('goes on behind its end')
    return rest.length
  }

  #entry(header: Header): void {
    if (++this.#entries > this.#limits.entries) throw brokenArchive(`has more than ${this.#limits.entries} entries`)
    if ('xgLK'.includes(header.type)) this.#extensionHeader(header)
    else this.#object(header)
  }

  #object(header: Header): void {
    const { path = header.name, linkpath = header.target, size = header.size } = this.#extension
    this.#extension = {}
    this.#checkName(path)
    // Old archives mark a folder only by a slash at the end of its name.
    const type = header.type === '0' && path.endsWith('/') ? '5' : header.type
    if (type === '0') {
      this.#file({ path, size, modified: header.modified, isExecutable: header.isExecutable })
      return
    }
    if (this.#limits.isOnlyRead && type !== '5') {
      this.#visitor.link?.(path, '12'.includes(type) ? linkpath : '', type === '1')
      this.#expect(size, undefined, () => undefined)
      return
    }
    if (!'125'.includes(type))
      throw brokenArchive(`holds an entry that is neither file, folder nor link (${JSON.stringify(type)})`)
    if (size !== 0) throw brokenArchive('has a folder or link with content')
    if (type === '5') {
      this.#visitor.folder?.(path)
      return
    }
    this.#checkLink(path, linkpath, type === '1')
    this.#visitor.link?.(path, linkpath, type === '1')
  }

  #file(file: TarFile): void {
    const wanted = this.#visitor.file(file)
    this.#current = file
    this.#expect(file.size, wanted, (bytes) => this.#visitor.content(file, bytes))
  }

  #extensionHeader({ type, size }: Header): void {
    // Enough for a name, its key and the record length. Other pax records are short.
    const limit = this.#limits.name * 4 + BLOCK
    if (size > limit) throw brokenArchive('has an entry whose name is too long')
    this.#expect(size, size, (content) => this.#extend(type, content))
  }

  #extend(type: string, content: Buffer): void {
    const said =
      type === 'L'
        ? { path: parseLongName(content) }
        : type === 'K'
          ? { linkpath: parseLongName(content) }
          : parsePax(content)
    const keys = Object.keys(said)
    // Readers disagree on whether a global header names the entries after it, and on which of two names wins.
    if (type === 'g' && keys.length > 0) throw brokenArchive('has a global header that names entries')
    if (keys.some((key) => key in this.#extension)) throw brokenArchive('names an entry twice')
    Object.assign(this.#extension, said)
  }

  #expect(size: number, wanted: number | undefined, deliver: (bytes: Buffer) => void): void {
    this.#left = size
    this.#padded = Math.ceil(size / BLOCK) * BLOCK
    this.#capture = wanted === undefined ? undefined : new Capture(Math.min(wanted, size), deliver)
    if (size === 0) this.#deliver()
  }

  #deliver(): void {
    const capture = this.#capture
    this.#capture = undefined
    this.#current = undefined
    capture?.end()
  }

  #checkName(path: string): void {
    if (Buffer.byteLength(path) > this.#limits.name) throw brokenArchive('has an entry whose name is too long')
    if (this.#limits.isOnlyRead) return
    if (!isPlainPath(path)) throw brokenArchive(`has an entry that would be unpacked elsewhere: ${quoted(path)}`)
    if (this.#links.isOnWayTo(path))
      throw brokenArchive(`has an entry that would be unpacked through a link: ${quoted(path)}`)
  }

  #checkLink(path: string, target: string, isHard: boolean): void {
    if (this.#limits.links === 'anywhere') this.#links.add(path)
    if (this.#limits.links === 'anywhere' && !isHard) return
    // The target of a hard link is a path in the archive. The target of a symbolic link is relative to the link's folder.
    if (!(isHard ? isPlainPath(target) : isInside(path, target, this.#limits.links === 'inside' ? 0 : 1)))
      throw brokenArchive(`has a link that leads out of it: ${quoted(path)}`)
  }
}

/** Collects the first bytes of an entry. */
class Capture {
  readonly #bytes: Buffer
  readonly #deliver: (bytes: Buffer) => void
  #filled = 0

  constructor(size: number, deliver: (bytes: Buffer) => void) {
    this.#bytes = Buffer.alloc(size)
    this.#deliver = deliver
  }

  add(chunk: Uint8Array): void {
    const part = chunk.subarray(0, this.#bytes.length - this.#filled)
    this.#bytes.set(part, this.#filled)
    this.#filled += part.length
  }

  end(): void {
    this.#deliver(this.#bytes)
  }
}

/**
 * Checks the name of an archive entry, assuming the least careful unpacking program on any operating system. True for a relative path that
 * never leaves the folder it starts in. A leading './' and a trailing '/' are allowed.
 */
export function isPlainPath(path: string): boolean {
  if (path === '' || path.startsWith('/') || DRIVE.test(path) || UNSAFE.test(path)) return false
  return !path.split('/').includes('..')
}

/** True when a symbolic link at `path` points to something at least `top` folders deep in the archive. */
export function isInside(path: string, target: string, top = 1): boolean {
  if (target === '' || target.startsWith('/') || DRIVE.test(target) || UNSAFE.test(target)) return false
  const folder = path.split('/').filter(isStep).slice(0, -1)
  let depth = folder.length
  for (const step of target.split('/').filter(isStep)) {
    depth += step === '..' ? -1 : 1
    if (depth < top) return false
  }
  return true
}

const DRIVE = /^[A-Za-z]:/
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const UNSAFE = /[\0-\x1f\x7f]|\\/

function isStep(segment: string): boolean {
  return segment !== '' && segment !== '.'
}
