/**
 * Recognizes the web pages that servers under maintenance, and proxies that want a sign-in, send with the status 200 instead of a file.
 * Other texts in place of a file are found only by a checksum.
 */
import { contentTypeOf } from '../../../protocol/http/mime.js'

/** This many bytes are enough for `beginsAsPage`. */
export const PAGE_HEAD_BYTES = 512
const FIRST_TAG = /^<(?:!doctype html|html|head|title|body|h1)[\s>]/i

export function isNamedAsPage(path: string): boolean {
  return contentTypeOf(path).includes('html')
}

export function isLabelledAsPage(headers: ReadonlyMap<string, string>): boolean {
  return /^text\/html\b/i.test(headers.get('content-type') ?? '')
}

export function beginsAsPage(head: Buffer): boolean {
  return FIRST_TAG.test(head.toString().trimStart())
}
