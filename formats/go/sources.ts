/** Asks the go command for its sources. */
import { ABSENT } from '../../protocol/format/absent-name.js'
import { type AskClient, type ClientSource, SCRATCH } from '../../protocol/format/client-setup.js'

export async function goSources(ask: AskClient): Promise<ClientSource[]> {
  const answer = await ask(['env', 'GOPROXY', 'GONOPROXY'], { variables: { GOTOOLCHAIN: 'local' } })
  const [proxies = '', exempt = ''] = answer.split('\n').map((line) => line.trim())
  return [
    ...proxies.split(/[,|]/).map((address, i) => ({ ...tried(address), ...(i > 0 && { scope: 'fallback' }) })),
    ...(exempt === '' || exempt === 'none' ? [] : [{ address: 'direct', scope: exempt }]),
  ]
}

function tried(address: string): ClientSource {
  // In an empty folder, the dependencies of the project are not loaded.
  const args = ['-C', SCRATCH, 'list', '-m', `${ABSENT}.invalid/m@v0.0.0`]
  const variables = { GOTOOLCHAIN: 'local', GOPROXY: address, GONOPROXY: 'none', GOFLAGS: '-mod=mod', GOWORK: 'off' }
  return { address, trial: { args, variables, absent: /: 404 / } }
}
