/** Lets requests that are sent without undici be traced too (traces/outgoing.ts). The events are those of undici's diagnostics channels. */
import { channel } from 'node:diagnostics_channel'

export const OWN_REQUESTS = 'cairn:request'

export interface SentRequest {
  origin: string | URL
  /** A whole URL if the request goes to a proxy. */
  path: string
  method: string
  /** Names and values in turn. A listener of `create` may change them. */
  headers: string[] | string
}

export interface RequestEvent {
  request: SentRequest
  response?: { statusCode: number }
  error?: unknown
}

export const requestEvents = {
  create: channel(`${OWN_REQUESTS}:create`),
  headers: channel(`${OWN_REQUESTS}:headers`),
  /** The reply has ended. */
  trailers: channel(`${OWN_REQUESTS}:trailers`),
  error: channel(`${OWN_REQUESTS}:error`),
}
