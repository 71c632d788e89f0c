/** A file at a scripted upstream that serves ranges as RFC 9110 says, and whose replies a test can break or hold up. */
import { createHash } from 'node:crypto'
import type { Answer } from './upstream.js'

export interface RangedFileOptions {
  /** Default: an ETag, and Accept-Ranges. */
  headers?: Record<string, string>
  /** Each reply breaks off after so many bytes. */
  breaksAfter?: number
  /** Replies that reach this offset stop there until `open` is called. */
  gateAt?: number
  ignores?: 'range' | 'if-range'
}

export function rangedFile(body: Uint8Array, options: RangedFileOptions = {}): { answer: Answer; open: () => void } {
  const etag = `"${createHash('sha256').update(body).digest('hex').slice(0, 16)}"`
  const { headers = { etag, 'accept-ranges': 'bytes' }, breaksAfter = body.length, gateAt = -1, ignores } = options
  const gate = Promise.withResolvers<void>()
  const answer: Answer = ({ headers: { range = '', 'if-range': ifRange } }, response) => {
    const isCurrent = !ifRange || ignores === 'if-range' || Object.values(headers).includes(String(ifRange))
    const [, first, last] = (isCurrent && ignores !== 'range' && /^bytes=(\d+)-(\d*)$/.exec(range)) || []
    const [start, end] = [Number(first ?? 0), last ? Number(last) + 1 : body.length]
    const described = first && { 'content-range': `bytes ${start}-${end - 1}/${body.length}` }
    response.writeHead(first ? 206 : 200, { ...headers, ...described, 'content-length': end - start })
    if (start <= gateAt && gateAt < end) {
      response.write(body.subarray(start, gateAt))
      void gate.promise.then(() => response.end(body.subarray(gateAt, end)))
    } else if (end - start <= breaksAfter) response.end(body.subarray(start, end))
    else response.write(body.subarray(start, start + breaksAfter), () => response.socket?.end())
  }
  return { answer, open: gate.resolve }
}
