/**
 * Recognizes the web pages that servers under maintenance, and proxies that want a sign-in, send with the status 200 instead of a file.
 * Other texts in place of a file are found only by a checksum.
 */
import { RegistryError } from '../../../protocol/errors.js'
import { contentTypeOf } from '../../../protocol/http/mime.js'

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
  for (PROLOGUE.lastIndex = 0; PROLOGUE.test(text); ) at = PROLOGUE.lastIndex
  return FIRST_TAG.test(text.slice(at))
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
