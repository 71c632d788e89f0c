/** The libraries for Python read the same variables as `hf`. */
import { shell } from '../../protocol/format/client-guide.js'
import type { ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { splitName } from './name.js'

const ANY_MODEL = { name: 'your-team/your-model', version: '' }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, token, sendsToken, package: { name, version } = ANY_MODEL } = repository
  const { kind, id } = splitName(name)
  const type = kind === 'models' ? '' : ` --repo-type ${kind.slice(0, -1)}`
  const revision = version === '' ? '' : command` --revision ${version}`
  return [
    {
      name: 'hf',
      settings: [
        { variable: 'HF_ENDPOINT', value: base, isExported: true },
        { variable: 'HF_HUB_DISABLE_XET', value: '1', isExported: true },
        { variable: 'HF_TOKEN', value: token, isExported: true, isCredential: true },
        // Without a token of Cairn, clients must not send the one that they have saved for the hub.
        !sendsToken && { variable: 'HF_HUB_DISABLE_IMPLICIT_TOKEN', value: '1' },
      ],
      publish: shell(`hf upload ${ANY_MODEL.name} ./your-model .`),
      install: { ...shell(command`hf download ${id}` + type + revision), title: 'Download' },
    },
  ]
}
