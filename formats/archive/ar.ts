/**
 * Reads an ar archive as it arrives: checks the headers, delivers the few members that the visitor wants, and skips the rest. Its memory use
 * is bounded.
 */
import { brokenArchive } from './tar-header.js'

export interface ArMember {
  /** Without the slash that some programs put at its end. */
  name: string
  /** In bytes. */
  size: number
}

export interface ArVisitor {
  /** Called for each member. Returns whether its content is wanted. */
  member(member: ArMember): boolean
  /** Called with the whole content of a wanted member. The bytes stay valid. */
  content(member: ArMember, bytes: Buffer): void
}

const MAGIC = Buffer.from('!<arch>\n')
const HEADER = 60
const HEADER_END = '`\n'
const NAME = /^[\w.+-]{1,16}$/

/** Call `write` with all bytes in order, then `end`. Both throw `invalid`, after which the reader cannot be used any more. */
export class ArReader {
  readonly #visitor: ArVisitor
  /** The magic at the beginning, or a header. */
  #head = Buffer.alloc(MAGIC.length)
  #filled = 0
  #isBegun = false
  #member: ArMember | undefined
  #content: Buffer | undefined
  /** The bytes of the current member that have not arrived yet. */
  #left = 0
  /** Members begin at even offsets. */
  #isPadded = false

  constructor(visitor: ArVisitor) {
    this.#visitor = visitor
  }

  write(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;)
      at += this.#member ? this.#body(this.#member, chunk.subarray(at)) : this.#begin(chunk.subarray(at))
  }

  end(): void {
    if (!this.#isBegun || this.#member || this.#filled > 0) throw brokenArchive('ends too early')
  }

  /** Returns the number of bytes consumed. */
  #body(member: ArMember, chunk: Uint8Array): number {
    const taken = chunk.subarray(0, this.#left)
    this.#content?.set(taken, member.size - this.#left)
    this.#left -= taken.length
    if (this.#left === 0) this.#finish(member)
    return taken.length
  }

  #finish(member: ArMember): void {
    const content = this.#content
    this.#member = undefined
    this.#content = undefined
    this.#isPadded = member.size % 2 === 1
    if (content) this.#visitor.content(member, content)
  }

  #begin(chunk: Uint8Array): number {
    if (this.#isPadded) {
      if (chunk[0] !== 0x0a) throw brokenArchive('has a member whose size is wrong')
      this.#isPadded = false
      return 1
    }
    const taken = chunk.subarray(0, this.#head.length - this.#filled)
    this.#head.set(taken, this.#filled)
    this.#filled += taken.length
    if (this.#filled === this.#head.length) this.#parseHead()
    return taken.length
  }

  #parseHead(): void {
    this.#filled = 0
    if (this.#isBegun) this.#parseHeader(this.#head.toString('latin1'))
    else if (!this.#head.equals(MAGIC)) throw brokenArchive('does not begin like an ar archive')
    else this.#head = Buffer.alloc(HEADER)
    this.#isBegun = true
  }

  #parseHeader(header: string): void {
    const name = header.slice(0, 16).trimEnd().replace(/\/$/, '')
    const size = /^(\d{1,10}) *$/.exec(header.slice(48, 58))?.[1]
    if (!header.endsWith(HEADER_END) || size === undefined) throw brokenArchive('has a member whose header is broken')
    if (!NAME.test(name)) throw brokenArchive('has a member with an unusual name')
    const member = { name, size: Number(size) }
    this.#member = member
    this.#left = member.size
    this.#content = this.#visitor.member(member) ? Buffer.alloc(member.size) : undefined
    if (member.size === 0) this.#finish(member)
  }
}
