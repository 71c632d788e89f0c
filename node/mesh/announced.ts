/**
 * The addresses that this node tells the primary, for other nodes to dial in this order. A node in a container does not know the address
 * of its host. Unless a setting names it, the node adds two guesses: the hosts of its public URLs, and the address that its heartbeats come
 * from. A wrong guess costs a peer one attempt, since the handshake proves who answers.
 */
import { isIPv6 } from 'node:net'
import { isLoopback, isWildcard, unbracketed } from '../../protocol/http/address.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import { multiaddrOf, type TcpAddress, tcpAddressOf } from './connections/multiaddrs.js'

type AnnouncingSettings = Pick<NodeSettings, 'meshHost' | 'meshPort' | 'bulkPort' | 'meshAnnounce' | 'publicUrls'>

/** Peers dial no more. */
const MOST_ADDRESSES = 16
const MOST_GUESSED_URLS = 2

/** `listening`: the multiaddrs of the open ports. `seenAt`: the address that the primary sees, if it is this node's or that of its NAT. */
export function announcedAddresses(
  { meshHost, meshPort, meshAnnounce = [], publicUrls }: AnnouncingSettings,
  listening: readonly string[],
  seenAt: string | undefined,
): string[] {
  const hosts = publicUrls.map((url) => unbracketed(new URL(url).hostname)).filter(isOutside)
  const guesses = [...hosts.slice(0, MOST_GUESSED_URLS), ...(seenAt && isOutside(seenAt) ? [seenAt] : [])]
  const named = meshAnnounce.flatMap(({ host, port = meshPort }) =>
    (host === undefined ? guesses : [host]).map((one) => ({ host: one, port })),
  )
  // Only a fixed port can have been published, and a node that listens on one address was told where it is reached.
  const mayGuess = meshAnnounce.length === 0 && meshPort !== 0 && isWildcard(meshHost)
  const guessed = mayGuess ? guesses.map((host) => ({ host, port: meshPort })) : []
  const own = ownOf(listening).slice(0, Math.max(0, MOST_ADDRESSES - named.length - guessed.length))
  return [...new Set([...named, ...own, ...guessed].map(multiaddrOf))].slice(0, MOST_ADDRESSES)
}

/** Ports are published in ranges, so the bulk port is expected to be moved by as much as the mesh port. undefined: it is not moved. */
export function publishedBulkPort({ meshPort, bulkPort, meshAnnounce = [] }: AnnouncingSettings): number | undefined {
  const moved = meshAnnounce.find(({ port = meshPort }) => port !== meshPort)?.port
  const port = moved === undefined || bulkPort === 0 ? 0 : bulkPort + moved - meshPort
  return port > 0 && port <= 65_535 ? port : undefined
}

/** The families alternate, so that neither is cut off in a long list. Loopback addresses would lead other machines to themselves. */
function ownOf(listening: readonly string[]): TcpAddress[] {
  const all = listening.flatMap((multiaddr) => tcpAddressOf(multiaddr) ?? [])
  const outside = all.filter(({ host }) => isOutside(host))
  const [four, six] = [outside.filter(({ host }) => !isIPv6(host)), outside.filter(({ host }) => isIPv6(host))]
  return outside.length === 0 ? all : outside.flatMap((_, at) => [four[at] ?? [], six[at] ?? []].flat())
}

function isOutside(host: string): boolean {
  return !isLoopback(host) && !/(?:^|\.)localhost$/.test(host)
}
