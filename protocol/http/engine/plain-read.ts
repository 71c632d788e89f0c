/**
 * Recognises the requests that nearly all downloads are: a GET or HEAD of HTTP/1.1 without a body, in the one form that no two parsers can
 * understand differently. Nothing is refused here. Whatever else arrives is left to Node's parser, which accepts every plain read too, and
 * finds the same in it.
 */
import type { RequestHead } from '../engine.js'
import { HeaderFields } from './fields.js'

/** Printable ASCII only, without a fragment. One space follows each colon, none ends a value, and nothing follows the empty line. */
const PLAIN_READ = /^(?:GET|HEAD) \/[!"$-~]* HTTP\/1\.1\r\n(?:[\w-]+: [!-~](?:[ -~]*[!-~])?\r\n)+\r\n$/
/** Headers that say where a request ends, or what becomes of its connection. */
const FRAMING = new Set(['connection', 'content-length', 'expect', 'proxy-connection', 'transfer-encoding', 'upgrade'])
const MOST_BYTES = 4096

/** undefined: the bytes are not exactly one plain read. */
export function plainRead(bytes: Buffer, maxHeaderBytes: number): RequestHead | undefined {
  const text = bytes.length <= MOST_BYTES ? bytes.toString('latin1') : ''
  if (!PLAIN_READ.test(text)) return undefined
  // Caches keep paths and values. A slice of `text` would keep all of it alive.
  const copy = (start: number, end: number): string => bytes.toString('latin1', start, end)
  const method = text.startsWith('G') ? 'GET' : 'HEAD'
  const targetEnd = text.indexOf(' ', method.length + 1)
  const target = copy(method.length + 1, targetEnd)
  const fields = new HeaderFields()
  for (let at = text.indexOf('\n', targetEnd) + 1; at < text.length - 2;) {
    const colon = text.indexOf(':', at)
    const end = text.indexOf('\r', colon)
    const name = text.slice(at, colon).toLowerCase()
    const value = copy(colon + 2, end)
    if (FRAMING.has(name) && (name !== 'connection' || value.toLowerCase() !== 'keep-alive')) return undefined
    fields.add(name, value)
    at = end + 2
  }
  const mark = target.indexOf('?')
  return {
    version: '1.1',
    method,
    path: mark < 0 ? target : target.slice(0, mark),
    query: mark < 0 ? '' : target.slice(mark + 1),
    headers: fields.headers,
    fault: fields.fault(target.length, maxHeaderBytes),
  }
}
