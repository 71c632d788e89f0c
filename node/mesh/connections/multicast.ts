/**
 * Finds the fleet's nodes on the local network by multicast DNS. A node asks when it starts, and from time to time afterwards. Every node
 * hears all answers, so another node's question counts as its own (RFC 6762, section 7.3). libp2p lacks that rule, and without it each
 * node's traffic grows with the square of their number.
 */
import type { EventEmitter } from 'node:events'
import { mdns } from '@libp2p/mdns'

/** The parts of a started discovery that the package's own type leaves out. */
interface MulticastInternals {
  mdns?: EventEmitter
  _queryInterval?: NodeJS.Timeout | null
}

const ASK_EVERY_MS = 30_000

export function multicastDiscovery(fleet: string): ReturnType<typeof mdns> {
  const serviceTag = `_cairn-${fleet.toLowerCase().slice(0, 40)}._udp.local`
  // The intervals differ, so that one node is the first to ask.
  const create = mdns({ serviceTag, interval: ASK_EVERY_MS * (1 + Math.random() / 4) })
  return (components) =>
    Object.assign(create(components), {
      afterStart(this: MulticastInternals): void {
        this.mdns?.on('query', ({ questions }: { questions: { name: string }[] }) => {
          if (questions[0]?.name === serviceTag) this._queryInterval?.refresh()
        })
      },
    })
}
