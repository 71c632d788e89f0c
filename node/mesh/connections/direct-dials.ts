/** Dials a peer at one of its addresses after the other, and remembers for the doctor why each of them failed. */
import { isIPv4, isIPv6 } from 'node:net'
import { isLoopback } from '../../../protocol/http/address.js'
import { lacksFamily } from '../../../protocol/http/own-addresses.js'
import type { DialCause, FailedDial } from '../../../protocol/process/doctor/dial-failures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { authorityOf, multiaddrOf, type TcpAddress, tcpAddressOf } from './multiaddrs.js'

const REMEMBERED_PEERS = 256
const NO_WAY = new Set(['ENETUNREACH', 'EHOSTUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'])

export class DirectDials {
  readonly #dial: (peer: string, multiaddr: string, signal: AbortSignal) => Promise<unknown>
  readonly #failures = lru<FailedDial[]>(REMEMBERED_PEERS)

  constructor(dial: (peer: string, multiaddr: string, signal: AbortSignal) => Promise<unknown>) {
    this.#dial = dial
  }

  /** Throws `unavailable` if no address leads to the peer. */
  async dial(peer: string, multiaddrs: readonly string[], signal: AbortSignal): Promise<void> {
    const all = multiaddrs.flatMap((multiaddr) => tcpAddressOf(multiaddr) ?? [])
    const distinct = [...new Map(all.map((address) => [multiaddrOf(address), address])).values()]
    const outside = distinct.filter(({ host }) => !isLoopback(host))
    const failures: FailedDial[] = []
    for (const address of [...outside, ...distinct.filter(({ host }) => isLoopback(host))]) {
      try {
        await this.#dial(peer, multiaddrOf(address), signal)
        return this.forget(peer)
      } catch (error) {
        signal.throwIfAborted()
        if (outside.length === 0 || outside.includes(address))
          failures.push({ address: authorityOf(address), cause: causeOf(error, address) })
      }
    }
    this.#failures.set(peer, failures)
    throw new RegistryError('unavailable', 'The peer cannot be dialled')
  }

  /** Why the last attempt failed; empty if it did not. */
  failuresOf(peer: string): FailedDial[] {
    return this.#failures.get(peer) ?? []
  }

  forget(peer: string): void {
    this.#failures.delete(peer)
  }
}

function causeOf(error: unknown, { host }: TcpAddress): DialCause {
  const { name, message, code = '' }: NodeJS.ErrnoException = error instanceof Error ? error : new Error()
  if (isLoopback(host)) return 'loopback'
  if (code === 'ECONNREFUSED') return 'refused'
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'unknown_name'
  if (NO_WAY.has(code)) return missingFamily(host) ?? 'no_route'
  if (code === 'ETIMEDOUT' || name === 'AbortError' || name === 'TimeoutError') return 'silent'
  return name === 'UnexpectedPeerError' || message.includes('does not match expected') ? 'other_node' : 'handshake'
}

function missingFamily(host: string): DialCause | undefined {
  if (isIPv4(host) && lacksFamily(4)) return 'no_ipv4'
  return isIPv6(host) && lacksFamily(6) ? 'no_ipv6' : undefined
}
