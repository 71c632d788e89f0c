/**
 * The only place that converts an error to a status and a document (RFC 9457). Unknown exceptions become a 500 with the request id and
 * without any details; the caller logs them.
 */
import { STATUS_CODES } from 'node:http'
import { type ErrorKind, RegistryError } from '../runtime/errors.js'
import { manualUrlFor } from '../runtime/manual.js'
import { reasonPhrase } from './reason.js'
import type { Reply } from './reply.js'
import { type HttpRequest, siteUrl } from './request.js'

const STATUS: Readonly<Record<ErrorKind, number>> = {
  invalid: 400,
  unauthenticated: 401,
  forbidden: 403,
  missing: 404,
  unsupported: 405,
  conflict: 409,
  precondition: 412,
  too_large: 413,
  range: 416,
  throttled: 429,
  upstream: 502,
  // The data is damaged here but intact elsewhere. Like a bad gateway, this is worth a retry or another node, and is not a bug.
  corrupt: 502,
  unavailable: 503,
  over_quota: 507,
}

/** Default Retry-After in seconds, for errors that clients should retry. */
const RETRY_AFTER: Partial<Record<ErrorKind, number>> = { throttled: 1, unavailable: 5 }

/** Both schemes are offered, for clients that know only one of them. Basic comes first, because pip and Maven read only the first. */
const CHALLENGE = 'Basic realm="Cairn", Bearer realm="Cairn"'

export function statusOf(error: unknown): number {
  return error instanceof RegistryError ? STATUS[error.kind] : 500
}

/** The error kind behind a status of another Cairn server; undefined if no kind has this status. */
export function kindOf(status: number): ErrorKind | undefined {
  return KINDS.get(status)
}

// If two kinds share a status, the first one counts.
const KINDS = new Map(
  Object.entries(STATUS)
    .reverse()
    .map(([kind, status]) => [status, kind as ErrorKind]),
)

/** Headers for an error, independent of the error document. */
export function errorHeaders(error: unknown): Record<string, string> {
  if (!(error instanceof RegistryError)) return {}
  const headers: Record<string, string> = {}
  const retryAfter = error.retryAfter ?? RETRY_AFTER[error.kind]
  if (retryAfter) headers['retry-after'] = String(Math.max(1, Math.ceil(retryAfter)))
  if (error.kind === 'unauthenticated') headers['www-authenticate'] = CHALLENGE
  return headers
}

/** Adds the error's sentence as the reason phrase. Unexpected errors reveal nothing about themselves. */
export function withReasonPhrase(reply: Reply, error: unknown): Reply {
  return error instanceof RegistryError ? { ...reply, reason: reasonPhrase(error.message) } : reply
}

/** Represents an error as application/problem+json. With the request's origin, `documentation_url` names the page that explains it. */
export function problem(error: unknown, request: Pick<HttpRequest, 'id'> | HttpRequest): Reply {
  const status = statusOf(error)
  const known = error instanceof RegistryError
  const reply = document(status, {
    detail: known ? error.message : `Something went wrong here. The log has more under request ${request.id}.`,
    code: known ? error.code : 'internal',
    request_id: request.id,
    documentation_url: known && 'origin' in request ? manualUrlFor(error, siteUrl(request)) : undefined,
    headers: errorHeaders(error),
  })
  return withReasonPhrase(reply, error)
}

/** A 405 with an Allow header, which a `RegistryError` cannot carry. */
export function notAllowed(method: string, allow: readonly string[], request: Pick<HttpRequest, 'id'>): Reply {
  return document(405, {
    detail: `${method} is not offered here`,
    code: 'unsupported',
    request_id: request.id,
    headers: { allow: allow.join(', ') },
  })
}

/** For statuses without an error kind, such as 431. */
export function refusal(status: number, detail: string, code: string, request: Pick<HttpRequest, 'id'>): Reply {
  return document(status, { detail, code, request_id: request.id, headers: {} })
}

interface Problem {
  detail: string
  code: string
  request_id: string
  documentation_url?: string | undefined
  headers: Record<string, string>
}

function document(status: number, { headers, ...members }: Problem): Reply {
  const body = { type: 'about:blank', title: STATUS_CODES[status] ?? 'Error', status, ...members }
  return {
    status,
    // An error describes a momentary state, so it must not be cached.
    headers: { 'content-type': 'application/problem+json', 'cache-control': 'no-store', ...headers },
    body: JSON.stringify(body),
  }
}
