/** Opens tunnels to one address of a primary. The certificate of that address is verified like that of any https server. */
import type { Socket } from 'node:net'
import type { OutboundProxy } from '../../runtime/outbound/proxy.js'
import { openTcp, openTls } from '../../runtime/outbound/sockets.js'
import { OuterPool } from './outer-pool.js'
import { Tunnel } from './tunnel.js'

export interface Tunnels extends Pick<OuterPool, 'warmUp' | 'renew' | 'close'> {
  open(signal: AbortSignal): Promise<Tunnel>
}

export interface TunnelHooks {
  /** Wraps the opening of each outer connection. */
  attempt?: (open: () => Promise<Socket>) => Promise<Socket>
  onRefusal?: OuterPool['onRefusal']
}

export function tunnelsTo(
  url: URL,
  proxy: OutboundProxy | undefined,
  { attempt = (open) => open(), onRefusal }: TunnelHooks = {},
): Tunnels {
  const openSocket = url.protocol === 'https:' ? openTls : openTcp
  const pool = new OuterPool(url, (signal) => attempt(() => openSocket(url, proxy, signal)), onRefusal)
  return {
    open: async (signal) => new Tunnel(pool, await pool.takeFirst(signal)),
    warmUp: () => pool.warmUp(),
    renew: () => pool.renew(),
    close: () => pool.close(),
  }
}
