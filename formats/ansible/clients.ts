/** A `server_list` replaces the client's default server. The token is a variable, because projects commit their ansible.cfg. */
import { exactly, shell } from '../../protocol/format/client-guide.js'
import type { ClientFile, ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const EXAMPLE = { name: 'your_namespace.your_collection', version: '' }
const CONFIG: ClientFile = { syntax: 'python-ini', name: 'ansible.cfg' }

export function packageClients({ base, token, package: asked = EXAMPLE }: ClientRepository): PackageClient[] {
  return [
    {
      name: 'ansible-galaxy',
      settings: [
        { file: CONFIG, key: ['galaxy', 'server_list'], variable: 'ANSIBLE_GALAXY_SERVER_LIST', value: 'cairn' },
        {
          file: CONFIG,
          key: ['galaxy_server.cairn', 'url'],
          variable: 'ANSIBLE_GALAXY_SERVER_CAIRN_URL',
          value: `${base}/api/`,
        },
        { variable: 'ANSIBLE_GALAXY_SERVER_CAIRN_TOKEN', value: token, isExported: true, isCredential: true },
      ],
      publish: shell('ansible-galaxy collection build', 'ansible-galaxy collection publish --server cairn ./*.tar.gz'),
      install: shell(command`ansible-galaxy collection install ${exactly(asked, ':')}`),
    },
  ]
}
