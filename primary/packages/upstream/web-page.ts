/**
 * Recognizes the web pages that servers under maintenance, and proxies that want a sign-in, send with the status 200 instead of a file.
 * Other texts in place of a file are found only by a checksum.
 */
import { constants, gunzipSync } from 'node:zlib'
import { contentTypeOf } from '../../../protocol/http/mime.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamReply } from './client.js'
import { codingOf } from './document.js'

/** `beginsAsPage` looks at this many bytes. */
const PAGE_HEAD_BYTES = 2048
/** White space, or an XML declaration or a comment before the first tag. */
const PROLOGUE = /\s+|<\?xml[^>]*>|<!--.*?-->/sy
const FIRST_TAG = /^<(?:!doctype html|html|head|title|meta|script|style|body|div|center|h1|br)[\s/>]/i

export class WebPageError extends RegistryError {
  constructor(path: string, url: URL) {
    super('upstream', `The upstream ${url.host} sent a page instead of ${path}`)
  }
}

export function isNamedAsPage(path: string): boolean {
  return contentTypeOf(path).includes('html')
}

export function isLabelledAsPage(headers: ReadonlyMap<string, string>): boolean {
  return /^text\/html\b/i.test(headers.get('content-type') ?? '')
}

export function beginsAsPage(bytes: Buffer): boolean {
  const text = bytes.toString('utf8', 0, PAGE_HEAD_BYTES)
  let at = 0
  for (PROLOGUE.lastIndex = 0; PROLOGUE.test(text);) at = PROLOGUE.lastIndex
  return FIRST_TAG.test(text.slice(at))
}

/** Reads the beginning of a document. Returns a reply with the whole body, or undefined for a web page, which is dropped. */
export async function unlessPageReply(reply: UpstreamReply): Promise<UpstreamReply | undefined> {
  const isGzip = codingOf(reply) === 'gzip'
  const chunks = reply.body[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < PAGE_HEAD_BYTES) {
    const next = await chunks.next()
    if (next.done) break
    head = Buffer.concat([head, next.value])
  }
  const cancel = () => {
    reply.cancel()
    void chunks.return?.().catch(() => undefined)
  }
  if (beginsAsPage(isGzip ? unpackedHead(head) : head)) return void cancel()
  async function* body(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield head
      yield* { [Symbol.asyncIterator]: () => chunks }
    } finally {
      await chunks.return?.()
    }
  }
  return { ...reply, body: body(), cancel }
}

/** Damaged bytes are left to the reader of the whole body. */
function unpackedHead(packed: Buffer): Buffer {
  try {
    return gunzipSync(packed.subarray(0, PAGE_HEAD_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
  } catch {
    return Buffer.alloc(0)
  }
}

/** Passes a body on. If it is a web page, `onPage` can throw before the chunk that shows this is passed on. */
export async function* watchedForPage(
  body: AsyncIterable<Uint8Array>,
  onPage: () => void | Promise<void>,
): AsyncGenerator<Uint8Array, void, undefined> {
  let head = Buffer.alloc(0)
  for await (const chunk of body) {
    if (head.length < PAGE_HEAD_BYTES) {
      head = Buffer.concat([head, chunk.subarray(0, PAGE_HEAD_BYTES - head.length)])
      if (beginsAsPage(head)) await onPage()
    }
    yield chunk
  }
}
