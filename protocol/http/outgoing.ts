/**
 * Validates requests that this process sends with undici. Undici's pool assigns a connection to a request before it checks the headers,
 * and does not free the connection if it rejects them. After a few dozen such requests, no more could be sent to that host. So no request
 * that undici would reject may reach it.
 */
import type { Dispatcher } from 'undici'
import { RegistryError } from '../runtime/errors.js'

/** An interceptor for `Dispatcher.compose`. The request fails with `invalid` instead of an error from undici. */
export const refuseUnsendable: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
  const { path, method, headers } = options
  if (!TARGET.test(path)) throw refused('The address')
  if (!TOKEN.test(method)) throw refused('The method')
  for (const [name, value] of Object.entries(headers ?? {}))
    for (const one of [value ?? []].flat())
      if (!isField(name, String(one))) throw refused(TOKEN.test(name) ? `The header ${name}` : 'The name of a header')
  return dispatch(options, handler)
}

/** Encodes text as a header value: UTF-8, with one character for each byte, as Node and undici expect. */
export function encodeHeaderValue(text: string): string {
  return ASCII.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1')
}

/** Decodes the text of a header value as Node and undici return it. */
export function decodeHeaderValue(field: string): string {
  return ASCII.test(field) ? field : Buffer.from(field, 'latin1').toString('utf8')
}

function isField(name: string, value: string): boolean {
  if (NEVER.has(name.toLowerCase()) || !TOKEN.test(name)) return false
  return name.toLowerCase() === 'content-length' ? /^\d+$/.test(value) : VALUE.test(value)
}

const ASCII = /^[\t\x20-\x7e]*$/
const TARGET = /^\/[\x21-\xff]*$/
const TOKEN = /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/
const VALUE = /^[\t\x20-\x7e\x80-\xff]*$/
/** Undici sets these headers itself. */
const NEVER = new Set(['connection', 'expect', 'keep-alive', 'transfer-encoding', 'upgrade'])

function refused(what: string): RegistryError {
  return new RegistryError('invalid', `${what} holds something that cannot be passed on`, { code: 'bad_request' })
}
