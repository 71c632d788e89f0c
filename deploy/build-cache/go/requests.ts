/** Reads what the go command sends to its GOCACHEPROG (cmd/go/internal/cacheprog): lines of JSON, and after a put its body in Base64. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { record } from '../../json-record.js'

/** The ids of actions and outputs are SHA-256 sums, here in hexadecimal. A body must be read to its end before the next request. */
export type GoCacheRequest = { id: number } & (
  | { command: 'close' }
  | { command: 'get'; action: string }
  | { command: 'put'; action: string; output: string; size: number; body: AsyncIterable<Uint8Array> }
)

const MAX_LINE_BYTES = 4096

/** Throws `invalid` for input that the go command would not send. */
export async function* goRequests(chunks: AsyncIterable<Buffer>): AsyncGenerator<GoCacheRequest> {
  const input = new GoInput(chunks)
  for (let line = await input.until('\n'); line !== undefined; line = await input.until('\n')) {
    // The quotation mark that ends a body is left over.
    if (line.trim() === '' || line.trim() === '"') continue
    const { ID: id, Command: command, ActionID, OutputID, BodySize: size = 0 } = record(jsonIn(line))
    if (typeof id !== 'number' || typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) throw malformed()
    if (command === 'close') yield { id, command }
    else if (command === 'get') yield { id, command, action: hexOf(ActionID) }
    else if (command !== 'put') throw malformed()
    else yield { id, command, action: hexOf(ActionID), output: hexOf(OutputID), size, body: input.base64(size) }
  }
}

class GoInput {
  readonly #chunks: AsyncIterator<Buffer>
  #rest: Buffer = Buffer.alloc(0)

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** The text before the next `sign`, which is skipped. Returns undefined at the end of the input. */
  async until(sign: string): Promise<string | undefined> {
    for (;;) {
      const at = this.#rest.indexOf(sign)
      if (at >= 0) return this.#take(at + 1).slice(0, -1)
      if (this.#rest.length > MAX_LINE_BYTES) throw malformed()
      if (!(await this.#readMore())) return undefined
    }
  }

  /** Decodes the next string, which stands for `size` bytes. It ends early if the input does. */
  async *base64(size: number): AsyncGenerator<Uint8Array> {
    if (size === 0 || (await this.until('"')) === undefined) return
    for (let left = 4 * Math.ceil(size / 3); left > 0;) {
      const length = Math.min(left, this.#rest.length - (this.#rest.length % 4))
      left -= length
      if (length > 0) yield Buffer.from(this.#take(length), 'base64')
      else if (!(await this.#readMore())) return
    }
  }

  #take(length: number): string {
    const text = this.#rest.toString('latin1', 0, length)
    this.#rest = this.#rest.subarray(length)
    return text
  }

  async #readMore(): Promise<boolean> {
    const next = await this.#chunks.next()
    if (!next.done) this.#rest = Buffer.concat([this.#rest, next.value])
    return !next.done
  }
}

function hexOf(id: unknown): string {
  const bytes = Buffer.from(typeof id === 'string' ? id : '', 'base64')
  if (bytes.length !== 32) throw malformed()
  return bytes.toString('hex')
}

function malformed(): RegistryError {
  return new RegistryError('invalid', 'The input is not a request of the go command')
}
