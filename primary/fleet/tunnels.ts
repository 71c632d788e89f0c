/** The addresses at which this primary offers tunnels to its nodes, and the doctor's check of them. */
import { Client } from 'undici'
import { pinned } from '../../protocol/contract/trust/pinned.js'
import { tunnelUrls } from '../../protocol/contract/wire/tunnel-urls.js'
import { clientUrls } from '../../protocol/http/origin.js'
import { tunnelsTo } from '../../protocol/http/tunnel/tunnels.js'
import { type Diagnosis, ok, warning } from '../../protocol/process/doctor/examine.js'
import { WAY_FAULTS, wayFaultOf } from '../../protocol/process/doctor/way-faults.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { deadline } from '../../protocol/runtime/deadline.js'

const ANSWER_MS = 8_000

export function offeredTunnels(settings: PrimarySettings): string[] {
  return settings.tunnels === false
    ? []
    : tunnelUrls(clientUrls({ ...settings, scheme: settings.tls ? 'https' : 'http' }))
}

/** `ofPort`: the diagnoses of the port for nodes. Its problems do not matter if a tunnel works. */
export async function orInTunnel(ofPort: Diagnosis[], settings: PrimarySettings, pin: string): Promise<Diagnosis[]> {
  const [url] = offeredTunnels(settings)
  if (url === undefined || ofPort.every(({ state }) => state === 'ok')) return ofPort
  const tunnels = tunnelsTo(new URL(url), undefined)
  const client = new Client(new URL(url).origin, { connect: pinned(pin, { open: tunnels.open }) })
  try {
    await client.request({ method: 'HEAD', path: '/health', signal: deadline(ANSWER_MS) })
    return [ok(`Nodes that cannot reach the port for nodes use a tunnel at ${url}, where this primary answers`)]
  } catch (error) {
    const { kind, detail } = wayFaultOf(error)
    return [
      ...ofPort,
      warning(`This primary does not find itself in a tunnel at ${url} (${detail})`, WAY_FAULTS[kind].remedy),
    ]
  } finally {
    await client.destroy()
    tunnels.close()
  }
}
