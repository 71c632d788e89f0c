/** Sends clients elsewhere before a process stops, without refusing any request. */

import type { Listening } from '../../http/engine/server.js'
import { json } from '../../http/reply.js'

/** From now on `/ready` tells balancers to leave these ports out, and clients do not keep their connections to them. */
export function drainPorts(...ports: Pick<Listening, 'drain'>[]): void {
  const stopping = () =>
    json({ status: 'not ready', detail: 'This process is about to stop' }, 503, { 'cache-control': 'no-store' })
  for (const port of ports) port.drain(({ path }) => (path === '/ready' ? stopping() : undefined))
}
