/** What the shared tests need to know about Debian. */

import { program } from '../../clients/client.js'
import { aptRoot } from '../../support/apt-root.js'
import type { FormatKit } from '../kit.js'
import { textOf } from '../kit-parts/client-visit.js'
import { debianRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { mergedIndex } from './merged-index.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { debianScript } from './script.js'

export const debianKit: FormatKit = {
  format: 'debian',
  script: debianScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: debianRows,
  readers,
  client: async (url, folder) => ({
    client: program('apt-get'),
    runs: [['update'], ['download', 'moss']],
    variables: await aptRoot(folder, { 'etc/apt/sources.list': `deb [trusted=yes] ${url} stable main\n` }),
    leaves: 'moss_1.0_amd64.deb',
    index: () => textOf(`${url}/dists/stable/main/binary-amd64/Packages.gz`),
  }),
  upstream: {
    mergedIndex,
    probe: { path: 'dists/stable/Release', content: 'Suite: stable\nComponents: main\n' },
  },
  advisoryRanges: [
    {
      ecosystem: 'Debian:12',
      events: 'introduced:0 fixed:1:2.0-1',
      affected: ['9.0-1', '1:2.0~rc1-1'],
      clear: ['1:2.0-1+b1'],
    },
  ],
}
