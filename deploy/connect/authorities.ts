/**
 * Several clients bring their own list of certificate authorities, which lacks that of a company or its proxy. If only the system's store
 * vouches for a node, those clients get a file with all the authorities that this machine trusts.
 */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import type { SettingsFile } from '../../protocol/format/client-setup.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { trustedAuthorities } from '../../protocol/runtime/outbound/authorities.js'
import { bareHost } from '../../protocol/runtime/outbound/no-proxy.js'
import { isUnknownAuthority, openTcp } from '../../protocol/runtime/outbound/sockets.js'
import { connections } from '../connections.js'
import { cairnFolder, type Home } from '../platform/home.js'

const HANDSHAKE_MS = 15_000

/** Returns undefined if the clients need no such file for this address. A laptop keeps the file while it is away from its proxy. */
export async function authoritiesFile(site: string, home: Home): Promise<SettingsFile | undefined> {
  const url = new URL(site)
  const path = join(cairnFolder(home), 'authorities.pem')
  if (url.protocol !== 'https:' || !(existsSync(path) || (await handshake(url)) === 'unknown authority'))
    return undefined
  const all = await trustedAuthorities(process.env)
  const distinct = new Map(all.map((pem) => [pem.replace(/\s/g, ''), pem.replaceAll('\r', '')]))
  return {
    path,
    syntax: 'whole',
    entries: [{ key: [], text: `${[...distinct.values()].join('\n')}\n` }],
    note: `These are the authorities that this machine trusts, for clients whose own list lacks that of ${url.host}.`,
  }
}

/** `ca`: the authorities to accept. Default: those of Node. */
export async function handshake(url: URL, ca?: string[]): Promise<'trusted' | 'unknown authority' | 'failed'> {
  const signal = deadline(HANDSHAKE_MS)
  const host = bareHost(url.hostname)
  const socket = await openTcp(url, await connections.proxyTo(url), signal).catch(() => undefined)
  if (!socket) return 'failed'
  const secure = connect({ socket, host, ...(ca && { ca }), ...(isIP(host) === 0 && { servername: host }) })
  return once(secure, 'secureConnect', { signal })
    .then(
      () => 'trusted' as const,
      (error) => (isUnknownAuthority(error) ? 'unknown authority' : 'failed'),
    )
    .finally(() => secure.destroy())
}
