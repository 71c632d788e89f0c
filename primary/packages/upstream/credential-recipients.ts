/**
 * Decides which token servers get the credentials that a repository has for its upstream. An upstream can name any server, so credentials
 * go only to the upstream itself, and over https to servers in its domain or on the operator's list (`CAIRN_UPSTREAM_ALLOW`).
 */
import { isIP } from 'node:net'
import { bareHost } from '../../../protocol/runtime/outbound/no-proxy.js'
import type { Guard } from '../../network/guard.js'

export function mayHaveCredentials(upstream: URL, server: URL, guard: Pick<Guard, 'names'>): boolean {
  if (server.origin === upstream.origin) return true
  if (server.protocol !== 'https:') return false
  return domainOf(server.hostname) === domainOf(upstream.hostname) || guard.names(server.hostname)
}

/** The last two labels of a host name; three below a short label of a country, as in `co.uk`. */
function domainOf(hostname: string): string {
  const host = bareHost(hostname)
  if (isIP(host) !== 0) return host
  const labels = host.split('.')
  const [second = '', top = ''] = labels.slice(-2)
  return labels.slice(top.length === 2 && second.length <= 3 ? -3 : -2).join('.')
}
