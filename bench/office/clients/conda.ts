/** micromamba solves an environment, and downloads and unpacks its packages. */
import { built } from '../../../test/clients/client.js'
import type { BuildClient } from './client.js'

const CREATE = ['create', '--yes', '--no-rc', '--download-only', '--name=app', '--override-channels']

export const conda: BuildClient = {
  name: 'conda',
  format: 'conda',
  program: built('micromamba'),
  projects: [
    { name: 'python', dependencies: 'python=3.12 requests', added: 'pyyaml' },
    { name: 'tools', dependencies: 'curl jq make', added: 'sqlite' },
  ],
  results: /^root\/pkgs\/.*(\.conda|\.tar\.bz2)$/,
  build: ({ folder, dependencies, registry, authority, run }) =>
    run([...CREATE, '--channel', registry, '--ssl-verify', authority, ...dependencies], {
      MAMBA_ROOT_PREFIX: `${folder}/root`,
    }),
}
