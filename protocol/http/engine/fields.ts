/** Collects the headers of one request while an engine reads them, and detects errors that concern several headers. */

import type { RequestFault } from '../engine.js'
import { SINGLE } from '../incoming.js'

export class HeaderFields {
  readonly headers = new Map<string, string>()
  #bytes = 0
  #repeated: string | undefined

  /** `name` must be in lowercase. */
  add(name: string, value: string): void {
    this.#bytes += name.length + value.length + 4
    const before = this.headers.get(name)
    if (before === undefined) {
      this.headers.set(name, value)
      return
    }
    if (SINGLE.has(name)) this.#repeated = name
    // HTTP/2 clients may send each cookie in a separate header (RFC 9113, 8.2.3).
    this.headers.set(name, `${before}${name === 'cookie' ? '; ' : ', '}${value}`)
  }

  /** `line`: length of the request target in bytes; `limit`: maximum size of the target and the headers together. */
  fault(line: number, limit: number): RequestFault | undefined {
    if (line > limit) return { status: 414, detail: 'The URL is too long' }
    if (line + this.#bytes > limit) return { status: 431, detail: 'The request line and headers are too long' }
    if (this.#repeated === undefined) return undefined
    return { status: 400, detail: `There is more than one ${this.#repeated} header` }
  }
}
