/** A reply of an upstream, ready to be sent, and how it answers a request: compression, ETag and ranges. */
import { createHash } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { gunzipSync, gzipSync } from 'node:zlib'

export interface Recording {
  status: number
  headers: Record<string, string>
  /** Compressed, if the headers say so. */
  body: Buffer
}

/** Adds an ETag unless there is one. `headers` must not name an encoding. */
export function recordingOf(body: Buffer, headers: Record<string, string>, isCompressed = false): Recording {
  const etag = `"${createHash('sha256').update(body).digest('hex').slice(0, 32)}"`
  return isCompressed
    ? { status: 200, headers: { etag, ...headers, 'content-encoding': 'gzip' }, body: gzipSync(body) }
    : { status: 200, headers: { etag, 'accept-ranges': 'bytes', ...headers }, body }
}

export function emptyRecording(status: number): Recording {
  return { status, headers: {}, body: Buffer.alloc(0) }
}

export function plainBody({ headers, body }: Recording): Buffer {
  return headers['content-encoding'] ? gunzipSync(body) : body
}

export function replyTo(request: IncomingHttpHeaders, recording: Recording): Recording {
  if (recording.status !== 200) return recording
  const { 'content-encoding': encoding, ...headers } = recording.headers
  if (isCurrent(request, headers)) return { ...emptyRecording(304), headers }
  if (!encoding) return request.range ? rangeOf(recording, request.range) : recording
  return request['accept-encoding']?.includes('gzip') ? recording : { status: 200, headers, body: plainBody(recording) }
}

function isCurrent(
  request: IncomingHttpHeaders,
  { etag = '', 'last-modified': modified }: Recording['headers'],
): boolean {
  const tags = request['if-none-match']
  if (tags !== undefined) return tags.includes(etag.replace('W/', ''))
  return modified !== undefined && request['if-modified-since'] === modified
}

function rangeOf(recording: Recording, range: string): Recording {
  const { headers, body } = recording
  const [, from, to] = /^bytes=(\d*)-(\d*)$/.exec(range) ?? []
  if (!from && !to) return recording
  const start = from ? Number(from) : Math.max(0, body.length - Number(to))
  const end = from && to ? Math.min(Number(to) + 1, body.length) : body.length
  if (start >= end) return { ...emptyRecording(416), headers: { 'content-range': `bytes */${body.length}` } }
  const part = `bytes ${start}-${end - 1}/${body.length}`
  return { status: 206, headers: { ...headers, 'content-range': part }, body: body.subarray(start, end) }
}
