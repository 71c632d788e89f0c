/** `apt-get update`, and then the download of packages with all that they need, for a system on which nothing is installed. */
import { program } from '../../../test/clients/client.js'
import { aptRoot } from '../../../test/support/apt-root.js'
import type { BuildClient } from './client.js'

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'

export const apt: BuildClient = {
  name: 'apt',
  format: 'debian',
  program: program('apt-get'),
  projects: [
    { name: 'tools', dependencies: 'curl ca-certificates jq', added: 'rsync' },
    { name: 'server', dependencies: 'nginx-light python3', added: 'redis-server' },
  ],
  results: /\.deb$/,
  build: async ({ folder, dependencies, registry, run }) => {
    const variables = await aptRoot(folder, {
      'etc/apt/sources.list': `deb [signed-by=${KEYRING}] ${registry} bookworm main\n`,
      'etc/apt/apt.conf.d/bench': 'Acquire::Languages "none";\n',
    })
    await run(['update', '-qq'], variables)
    await run(['install', '-qq', '--download-only', '--no-install-recommends', ...dependencies], variables)
  },
}
