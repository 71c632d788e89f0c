/** The status line and headers of a reply, in the forms that the engines send. Frozen headers are checked and formatted only once. */
import { STATUS_CODES } from 'node:http'
import { encodeHeaderValue } from './outgoing.js'
import type { Reply } from './reply.js'

/** The engine adds the length, the transfer encoding, the date and everything about the connection. Call `checkHeaders` first. */
export class ReplyHead {
  readonly #reply: Reply
  readonly #requestId: string

  constructor(reply: Reply, requestId: string) {
    this.#reply = reply
    this.#requestId = requestId
  }

  get status(): number {
    return this.#reply.status
  }

  /** For example 'OK'. */
  get reason(): string {
    return this.#reply.reason ?? STATUS_CODES[this.status] ?? 'Unknown'
  }

  /** For example '200 OK', and then 'name: value' for each header, separated by CRLF. */
  get text(): string {
    const { headers, contentRange } = this.#reply
    const range = contentRange === undefined ? '' : `content-range: ${contentRange}\r\n`
    let lines = knownLines.get(headers)
    if (lines === undefined) {
      const pairs = pairsOf(headers)
      lines = ''
      for (let at = 0; at < pairs.length; at += 2) lines += `\r\n${pairs[at]}: ${pairs[at + 1]}`
      // Slicing makes one string of the pieces, which takes a fraction of their memory.
      lines = lines.slice(2)
      if (Object.isFrozen(headers)) knownLines.set(headers, lines)
    }
    return `${this.status} ${this.reason}\r\nx-request-id: ${this.#requestId}\r\n${range}${lines}`
  }

  /** A new list of alternating names and values, with one character for each byte, as Node writes them. */
  get pairs(): string[] {
    const { headers, contentRange } = this.#reply
    const known = knownPairs.get(headers) ?? pairsOf(headers).map(encodeHeaderValue)
    if (Object.isFrozen(headers) && !knownPairs.has(headers)) knownPairs.set(headers, known)
    const own = ['x-request-id', this.#requestId]
    if (contentRange !== undefined) own.push('content-range', contentRange)
    return own.concat(known)
  }
}

const knownLines = new WeakMap<Reply['headers'], string>()
const knownPairs = new WeakMap<Reply['headers'], string[]>()

function pairsOf(headers: Reply['headers']): string[] {
  const pairs = ['x-content-type-options', 'nosniff']
  for (const name in headers) if (!OWN.has(name)) pairs.push(name, headers[name] ?? '')
  if (isPage(headers)) pairs.push('content-security-policy', PAGE_POLICY)
  return pairs
}

/** A page without a content security policy of its own gets one that forbids everything. */
function isPage(headers: Reply['headers']): boolean {
  return headers['content-type']?.startsWith('text/html') === true && headers['content-security-policy'] === undefined
}

const PAGE_POLICY = "default-src 'none'; frame-ancestors 'none'"

/** Headers that this module or the engine sets. */
const OWN = new Set([
  'connection',
  'content-length',
  'date',
  'keep-alive',
  'transfer-encoding',
  'x-content-type-options',
  'x-request-id',
])

/** Throws a TypeError. `reply.headers` comes from this program, so an invalid header is a bug and becomes a 500. */
export function checkHeaders(headers: Reply['headers']): void {
  if (knownLines.has(headers) || knownPairs.has(headers)) return
  for (const name in headers) checkHeader(name, headers[name] ?? '')
}

/** The last valid value of each header. Most replies repeat it. */
const good = new Map<string, unknown>()

function checkHeader(name: string, value: unknown): void {
  if (good.get(name) === value) return
  if (!NAME.test(name)) throw new TypeError(`Not a name for a header: ${JSON.stringify(name)}`)
  // The error does not contain the value, which may be a secret.
  if (typeof value !== 'string' || UNSENDABLE.test(value)) throw new TypeError(`The value of ${name} cannot be sent`)
  good.set(name, value)
}

const NAME = /^[a-z0-9!#$%&'*+.^_`|~-]+$/
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const UNSENDABLE = /[\0-\x08\x0a-\x1f\x7f]/
