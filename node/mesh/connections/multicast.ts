/**
 * Finds the fleet's nodes on the local network by multicast DNS, over IPv4 and IPv6, with the records of libp2p's specification. A node asks
 * when it starts, and from time to time afterwards. Every node hears all answers, so another node's question counts as its own (RFC 6762,
 * section 7.3); otherwise each node's traffic would grow with the square of their number. libp2p's own module lacks that rule and IPv6.
 */
import { randomUUID } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import multicastDns, { type MulticastDNS, type RemoteInfoOutgoing, type ResponsePacket } from 'multicast-dns'
import { isRoutable } from '../../../protocol/http/own-addresses.js'
import type { PeerAddresses } from './dialer.js'

export interface MulticastOptions {
  fleet: string
  /** This node's multiaddrs, each with its peer id. */
  addresses: () => string[]
  /** Receives every answer, also this node's own. */
  onFound: (found: PeerAddresses) => void
}

const ASK_EVERY_MS = 30_000
const PORT = 5353
const [GROUP_4, GROUP_6] = ['224.0.0.251', 'ff02::fb']
const RECORD = { class: 'IN', ttl: 120 } as const
const ANSWERED = /^dnsaddr=(\/.+)\/p2p\/(\w{32,64})$/
/** With more, an answer would not fit into one packet. */
const MOST_ADDRESSES = 8

/** Returns the function that ends the discovery. A family that the machine lacks fails silently. */
export function discoverByMulticast(options: MulticastOptions): () => Promise<void> {
  const service = `_cairn-${options.fleet.toLowerCase().slice(0, 40)}._udp.local`
  const six = {
    type: 'udp6',
    ip: GROUP_6,
    bind: '::',
    // The library reads this again every few seconds, and takes a list although its types do not say so.
    get interface() {
      return interfacesWithIpv6().map((name) => `::%${name}`) as unknown as string
    },
  } as const
  const ends = [
    discover(multicastDns(), () => [GROUP_4], service, options),
    discover(multicastDns(six), () => interfacesWithIpv6().map((name) => `${GROUP_6}%${name}`), service, options),
  ]
  return async () => void (await Promise.all(ends.map((end) => end())))
}

function discover(
  socket: MulticastDNS,
  groups: () => string[],
  service: string,
  { addresses, onFound }: MulticastOptions,
): () => Promise<void> {
  const name = `${randomUUID().slice(0, 8)}.${service}`
  const targets = (): RemoteInfoOutgoing[] => groups().map((address) => ({ address, port: PORT }))
  const ask = () => {
    for (const target of targets()) socket.query([{ name: service, type: 'PTR' }], target)
  }
  // The intervals differ, so that one node is the first to ask.
  const asking = setInterval(ask, ASK_EVERY_MS * (1 + Math.random() / 4))
  socket.on('error', () => undefined)
  socket.on('query', ({ questions = [] }) => {
    if (questions[0]?.name !== service) return
    asking.refresh()
    const texts = addresses()
      .slice(0, MOST_ADDRESSES)
      .map((address) => ({ ...RECORD, name, type: 'TXT' as const, data: `dnsaddr=${address}` }))
    if (texts.length === 0) return
    for (const target of targets())
      socket.respond([{ ...RECORD, name: service, type: 'PTR', data: name }, ...texts], target)
  })
  socket.on('response', (response) => {
    const found = peerIn(response, service)
    if (found) onFound(found)
  })
  ask()
  return () => {
    clearInterval(asking)
    socket.removeAllListeners('query').removeAllListeners('response')
    return new Promise((resolve) => socket.destroy(resolve))
  }
}

function peerIn({ answers = [] }: ResponsePacket, service: string): PeerAddresses | undefined {
  if (!answers.some(({ type, name }) => type === 'PTR' && name === service)) return undefined
  const matches = answers.map((answer) => (answer.type === 'TXT' ? ANSWERED.exec(String(answer.data)) : null))
  const peer = matches.find(Boolean)?.[2]
  const addresses = matches.flatMap((match) => (match?.[1] && match[2] === peer ? [match[1]] : []))
  return peer === undefined ? undefined : { peer, addresses }
}

/** The many interfaces that a host has for its containers have only link-local addresses. */
function interfacesWithIpv6(): string[] {
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.some(({ family, address }) => family === 'IPv6' && isRoutable(address)) ? [name] : [],
  )
}
