/**
 * A `fetch` for identity providers. It connects only to addresses that the guard allows, follows no redirects, limits the size
 * of replies, and sets one deadline for the whole exchange. Errors from the guard and the limits reach the caller as a
 * `RegistryError`.
 */

import { collect } from '../../../protocol/runtime/chunks.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Egress } from '../../network/egress.js'
import { certificateProblem } from './certificate-problem.js'

export interface GuardedFetchOptions {
  /** Maximum size of a reply. */
  maxBytes?: number
  /** Deadline for the complete reply. */
  deadlineMs?: number
}

const MAX_BYTES = 512 * 1024
const DEADLINE_MS = 10_000
const NO_BODY = new Set([204, 205, 304])

export function guardedFetch(
  egress: Pick<Egress, 'to'>,
  { maxBytes = MAX_BYTES, deadlineMs = DEADLINE_MS }: GuardedFetchOptions = {},
): typeof fetch {
  return async (input, init) => {
    const request = new Request(input, { ...init, redirect: 'manual' })
    const url = new URL(request.url)
    if (!/^https?:$/.test(url.protocol) || url.username !== '' || url.password !== '')
      throw new RegistryError('upstream', `${url.protocol}//${url.host} is not an address of an identity provider`)
    const body = new Uint8Array(await request.arrayBuffer())
    try {
      const reply = await egress.to(url).request({
        origin: url.origin,
        path: url.pathname + url.search,
        method: request.method === 'POST' ? 'POST' : 'GET',
        headers: { ...Object.fromEntries(request.headers), 'user-agent': 'cairn' },
        ...(body.length === 0 ? {} : { body }),
        signal: deadline(deadlineMs, request.signal),
      })
      const tooLong = () =>
        new RegistryError('upstream', `The identity provider ${url.host} sent more than ${maxBytes} bytes`)
      const bytes = await collect(reply.body, maxBytes, tooLong)
      return new Response(NO_BODY.has(reply.statusCode) ? null : bytes, {
        status: reply.statusCode,
        headers: headersOf(reply.headers),
      })
    } catch (cause) {
      throw explained(cause, url)
    }
  }
}

function headersOf(headers: Record<string, string | string[] | undefined>): Headers {
  const all = new Headers()
  for (const [name, value] of Object.entries(headers)) for (const one of [value ?? []].flat()) all.append(name, one)
  return all
}

function explained(cause: unknown, { host }: URL): RegistryError {
  let reason = `The identity provider ${host} cannot be reached`
  for (let error = cause; error instanceof Error; error = error.cause) {
    if (error instanceof RegistryError) return error
    if (error.name === 'TimeoutError') reason = `The identity provider ${host} does not answer`
    const certificate = certificateProblem('code' in error ? String(error.code) : '', error.message, host)
    if (certificate !== undefined) reason = `${certificate}; CAIRN_UPSTREAM_CA adds authorities`
  }
  return new RegistryError('unavailable', reason, { cause, retryAfter: 30, code: 'provider_unavailable' })
}
