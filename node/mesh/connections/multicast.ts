/**
 * Finds the fleet's nodes on the local network by multicast DNS. A node asks when it starts, and from time to time afterwards. Every node
 * hears all answers, so another node's question counts as its own (RFC 6762, section 7.3). libp2p lacks that rule, and without it each
 * node's traffic grows with the square of their number.
 */
import type { EventEmitter } from 'node:events'
import type { PeerInfo } from '@libp2p/interface'
import { mdns } from '@libp2p/mdns'

/** The parts of a started discovery that the package's own type leaves out. */
interface MulticastInternals {
  mdns?: EventEmitter
  _onMdnsResponse: (response: { answers: { data?: unknown }[] }) => void
  _queryInterval?: NodeJS.Timeout | null
}

const ASK_EVERY_MS = 30_000

export interface MulticastOptions {
  fleet: string
  /** The answers of connected peers are skipped, since libp2p would parse and store their addresses each time. */
  isConnected: (peer: string) => boolean
  /** Receives every other answer. libp2p itself does not report a peer that it has already dialled in vain. */
  onFound?: (peer: PeerInfo) => void
}

export function multicastDiscovery({ fleet, isConnected, onFound }: MulticastOptions): ReturnType<typeof mdns> {
  const serviceTag = `_cairn-${fleet.toLowerCase().slice(0, 40)}._udp.local`
  // The intervals differ, so that one node is the first to ask.
  const create = mdns({ serviceTag, interval: ASK_EVERY_MS * (1 + Math.random() / 4) })
  return (components) => {
    const discovery = create(components)
    discovery.addEventListener('peer', ({ detail }) => onFound?.(detail))
    return Object.assign(discovery, {
      beforeStart(this: MulticastInternals): void {
        const learn = this._onMdnsResponse
        this._onMdnsResponse = (response) => {
          if (!response.answers.some(({ data }) => isConnected(peerIn(data)))) learn(response)
        }
      },
      afterStart(this: MulticastInternals): void {
        this.mdns?.on('query', ({ questions }: { questions: { name: string }[] }) => {
          if (questions[0]?.name === serviceTag) this._queryInterval?.refresh()
        })
      },
    })
  }
}

/** The peer id at the end of an address in a TXT record; empty for other records. */
function peerIn(data: unknown): string {
  return (Array.isArray(data) && /\/p2p\/(\w+)$/.exec(data.join(''))?.[1]) || ''
}
