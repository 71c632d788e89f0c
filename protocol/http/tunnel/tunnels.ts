/** Opens tunnels to one address of a primary. The certificate of that address is verified like that of any https server. */
import type { OutboundProxy } from '../../runtime/outbound/proxy.js'
import { openTcp, openTls } from '../../runtime/outbound/sockets.js'
import { OuterPool } from './outer-pool.js'
import { Tunnel } from './tunnel.js'

export interface Tunnels extends Pick<OuterPool, 'warmUp' | 'renew' | 'close'> {
  open(signal: AbortSignal): Promise<Tunnel>
}

export function tunnelsTo(url: URL, proxy: OutboundProxy | undefined): Tunnels {
  const openSocket = url.protocol === 'https:' ? openTls : openTcp
  const pool = new OuterPool(url, (signal) => openSocket(url, proxy, signal))
  return {
    open: async (signal) => new Tunnel(pool, await pool.takeFirst(signal)),
    warmUp: () => pool.warmUp(),
    renew: () => pool.renew(),
    close: () => pool.close(),
  }
}
