/** Clients of a fleet in memory that name the host of their URLs, as real ones do. */
import { clientOf, type MemoryFleet, type Send } from './memory-fleet.js'
import { ORIGIN } from './request.js'

export function hostClient(fleet: MemoryFleet, side: 'primary' | 'node', authorization?: string): Send {
  const send = clientOf(
    (request) => fleet[side].handle({ ...request, host: request.headers.get('host') }),
    authorization,
  )
  return (url, init) => send(url, { ...init, headers: { host: new URL(url, ORIGIN).host, ...init?.headers } })
}
