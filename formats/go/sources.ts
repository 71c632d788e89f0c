/** Asks the go command for its sources. */
import type { AskClient, ClientSource } from '../../protocol/format/client-setup.js'

export async function goSources(ask: AskClient): Promise<ClientSource[]> {
  const answer = await ask(['env', 'GOPROXY', 'GONOPROXY'], { variables: { GOTOOLCHAIN: 'local' } })
  const [proxies = '', exempt = ''] = answer.split('\n').map((line) => line.trim())
  return [
    ...proxies.split(/[,|]/).map((address, i) => (i === 0 ? { address } : { address, scope: 'fallback' })),
    ...(exempt === '' || exempt === 'none' ? [] : [{ address: 'direct', scope: exempt }]),
  ]
}
