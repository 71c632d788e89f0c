/** Why a way from a node to its primary does not work, and what helps. The sentences of the table name no address, so /health may show them. */
import { isIPv4, isIPv6 } from 'node:net'
import { HandshakeTimeoutError, WrongKeyError } from '../../contract/trust/pinned.js'
import { isLoopback } from '../../http/address.js'
import { lacksFamily } from '../../http/own-addresses.js'
import { NoTunnelError } from '../../http/tunnel/outer-connection.js'
import { ProxyError } from '../../runtime/outbound/proxy.js'
import { isUnknownAuthority } from '../../runtime/outbound/sockets.js'
import { type Diagnosis, reasonOf, warning } from './examine.js'

const SET_PROXY =
  'If this network has a proxy, set HTTPS_PROXY to its http address (SOCKS is ignored), and check that NO_PROXY does not cover the primary'
const MOVED = 'If the primary has moved, set CAIRN_FLEET_URL at this node to its new address'

/** If several ways fail, the fault that comes first here is taken for the real cause. */
export const WAY_FAULTS = {
  no_address: {
    text: 'No https address of the primary is known for a tunnel',
    remedy: 'Set CAIRN_TUNNEL_URL to the address at which clients reach the primary',
  },
  proxy_password: {
    text: 'The proxy wants a password, or does not accept it',
    remedy: 'Correct HTTPS_PROXY (http://USER:PASSWORD@proxy.example:3128) or unlock the account, and restart the node',
  },
  authority: {
    text: "The certificate of the primary's https address is from an authority that this machine does not trust",
    remedy:
      "If a proxy inspects TLS, that is your company's authority. Add it to those of the system, or name its file in NODE_EXTRA_CA_CERTS, and restart the node",
  },
  certificate: {
    text: "The certificate of the primary's https address is not valid",
    remedy: "Check the certificate's names and dates, and the clock of this machine",
  },
  primary_down: {
    text: 'A balancer or proxy answers, but gets no answer from the primary',
    remedy: 'Check that the primary runs, and read the log of the balancer or proxy',
  },
  no_tunnel: {
    text: "The primary's https address answers, but does not pass the tunnel",
    remedy:
      'Let every balancer and proxy pass POST /fleet/v1/tunnel to the primary, with the header X-Cairn-Tunnel and without a login. Check that the primary is of a version with tunnels, and that its CAIRN_TUNNELS is not no',
  },
  wrong_key: {
    text: "The server that answers does not hold the primary's key",
    remedy: `Check that the address is this fleet's primary, and that no proxy ends TLS before it. If one does, name the primary's https address in CAIRN_PUBLIC_URLS at the primary, or in CAIRN_TUNNEL_URL at the node. ${MOVED}`,
  },
  proxy_silent: {
    text: 'The proxy cannot be reached, or does not answer',
    remedy: 'Check the address in HTTPS_PROXY. If the primary needs no proxy, add it to NO_PROXY',
  },
  proxy_refuses: {
    text: 'The proxy refuses connections to the primary, or cannot reach it',
    remedy:
      "Have the proxy allow port 443 of the primary's https address. If the primary needs no proxy, add it to NO_PROXY",
  },
  silent: {
    text: "The primary's address takes connections, but no answer comes",
    remedy: 'Check that the primary runs, and read the log of any balancer or proxy before it',
  },
  closed: {
    text: "The primary's port cannot be reached",
    remedy: `Check that the primary runs and that the port is open. ${SET_PROXY}. ${MOVED}`,
  },
  closed_ipv6: {
    text: "The primary's port refuses connections over IPv6",
    remedy: `Check that the primary runs, and listens on IPv6 with CAIRN_HOST=::. ${MOVED}`,
  },
  no_family: {
    text: "This machine and the primary's address have no version of IP in common",
    remedy: `Give the primary an address of this machine's version, and name it in CAIRN_FLEET_URL. ${SET_PROXY}`,
  },
  dns: {
    text: "The primary's name is not found in DNS",
    remedy: `Check the name, and this machine's name servers. ${SET_PROXY}. ${MOVED}`,
  },
} as const

export type WayFaultKind = keyof typeof WAY_FAULTS

export interface WayFault {
  kind: WayFaultKind
  /** Begins in lowercase, and may name the proxy, but never its password. */
  detail: string
}

const BAD_GATEWAY = [502, 503, 504]

export function wayFaultOf(error: unknown): WayFault {
  const code = reasonOf(error)
  if (error instanceof HandshakeTimeoutError) {
    if (error.cause instanceof ProxyError) return wayFaultOf(error.cause)
    return error.hasBegun
      ? { kind: 'silent', detail: 'the connection opens, but no answer comes' }
      : { kind: 'closed', detail: 'no connection opens in time, as when a firewall drops it' }
  }
  if (error instanceof ProxyError) return { kind: proxyFault(error.status), detail: error.message.replace(/^T/, 't') }
  if (error instanceof WrongKeyError) return { kind: 'wrong_key', detail: "the server does not hold the primary's key" }
  if (error instanceof NoTunnelError) return strangeAnswer(error)
  if (isUnknownAuthority(error))
    return { kind: 'authority', detail: `the certificate is from an authority that is not trusted here (${code})` }
  if (/CERT/.test(code)) return { kind: 'certificate', detail: `the certificate is not valid (${code})` }
  if (/^(ENOTFOUND|EAI_)/.test(code)) {
    const orOnly4 = lacksFamily(4) && !lacksFamily(6) ? ', or has no IPv6 address, which this machine needs' : ''
    return { kind: 'dns', detail: `the name is not found in DNS (${code})${orOnly4}` }
  }
  if (/^(ERR_SSL|EPROTO)/.test(code))
    return { kind: 'wrong_key', detail: `the server does not speak the primary's TLS (${code})` }
  if (/^(ECONNRESET|EPIPE|UND_ERR)/.test(code)) return { kind: 'silent', detail: `the connection is cut (${code})` }
  return familyFault(error, code) ?? { kind: 'closed', detail: `the port is closed or cannot be reached (${code})` }
}

/** If a name has addresses of both families, the error names none of them. */
function familyFault(error: unknown, code: string): WayFault | undefined {
  const address = error instanceof Error && 'address' in error ? String(error.address) : ''
  const family = isIPv4(address) ? 4 : isIPv6(address) ? 6 : undefined
  if (family === undefined || isLoopback(address)) return undefined
  if (lacksFamily(family) && !lacksFamily(family === 4 ? 6 : 4))
    return { kind: 'no_family', detail: `the address needs IPv${family}, which this machine lacks` }
  return family === 6 && code === 'ECONNREFUSED'
    ? { kind: 'closed_ipv6', detail: 'the port refuses connections over IPv6' }
    : undefined
}

/** `status`: the answer with which a filter or a limit has ended an open tunnel. */
export function refusedTunnel(status: number): Diagnosis {
  return warning(
    `A balancer or proxy has refused requests of an open tunnel within the last hour (${status}), so transfers break off`,
    'Exempt POST /fleet/v1/tunnel from its filters, and from its limits on the number and size of requests',
  )
}

export function isWayFaultKind(text: unknown): text is WayFaultKind {
  return typeof text === 'string' && Object.hasOwn(WAY_FAULTS, text)
}

export function rankOf({ kind }: WayFault): number {
  return Object.keys(WAY_FAULTS).indexOf(kind)
}

function proxyFault(status: number | undefined): WayFaultKind {
  return status === undefined ? 'proxy_silent' : status === 407 ? 'proxy_password' : 'proxy_refuses'
}

/** A proxy that inspects TLS accepts the connection first, and refuses the request inside it. */
function strangeAnswer({ status, headers }: NoTunnelError): WayFault {
  const word = (name: string) => /^[\w./-]{1,40}/.exec(String(headers[name] ?? ''))?.[0]
  const squidError = word('x-squid-error')
  const answer = `${word('server') ?? 'the server'} answers ${status}${squidError ? ` (${squidError})` : ''}`
  if (status === 407 || squidError)
    return {
      kind: proxyFault(status),
      detail: `the proxy ${status >= 500 ? 'cannot pass on' : 'refuses'} the request: ${answer}`,
    }
  if (BAD_GATEWAY.includes(status)) return { kind: 'primary_down', detail: `${answer} in place of the primary` }
  return { kind: 'no_tunnel', detail: `the tunnel is not passed: ${answer}` }
}
