/** Sets up the go command, in the file that `go env -w` writes. */

import type {
  AskClient,
  ClientSetup,
  ClientSource,
  SettingsFile,
  SetupTarget,
  UserMachine,
} from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

export const setups: ClientSetup[] = [{ programs: ['go'], files, sources }]

function files(
  { base, token, isPublic }: SetupTarget,
  { home, configHome, platform, environment }: UserMachine,
): SettingsFile[] {
  const isPlain = base.startsWith('http:')
  if (isPlain && !isPublic)
    throw new RegistryError('unsupported', 'The repository is private, and go sends credentials only over https')
  if (environment.GOENV === 'off')
    throw new RegistryError('unsupported', 'GOENV=off keeps go from reading its settings')
  // An entry in .netrc would hand the token to other programs, and to every port of the host.
  const proxy = token && !isPlain ? base.replace('://', `://token:${token}@`) : base
  return [
    {
      path: environment.GOENV || `${platform === 'darwin' ? `${home}/Library/Application Support` : configHome}/go/env`,
      syntax: 'ini',
      entries: [{ key: ['GOPROXY'], text: `GOPROXY=${proxy}` }],
      note: `List your own modules in GONOSUMDB.${proxy === base ? '' : ' The output of `go env` will contain your token.'}`,
    },
  ]
}

async function sources(ask: AskClient): Promise<ClientSource[]> {
  const answer = await ask(['env', 'GOPROXY', 'GONOPROXY'], { variables: { GOTOOLCHAIN: 'local' } })
  const [proxies = '', exempt = ''] = answer.split('\n').map((line) => line.trim())
  return [
    ...proxies.split(/[,|]/).map((address, i) => (i === 0 ? { address } : { address, scope: 'fallback' })),
    ...(exempt === '' || exempt === 'none' ? [] : [{ address: 'direct', scope: exempt }]),
  ]
}
