/** What the shared tests need to know about conda. */

import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { condaRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { condaScript } from './script.js'

export const condaKit: FormatKit = {
  format: 'conda',
  script: condaScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: condaRows,
  readers,
  lockFiles,
  client: (url, folder) => ({
    client: built('micromamba'),
    runs: [
      ['create', '--yes', '--no-rc', '--prefix', `${folder}/out`, '--override-channels', '--channel', url, 'moss'],
    ],
    variables: { MAMBA_ROOT_PREFIX: `${folder}/mamba` },
    leaves: 'out/share/moss.txt',
  }),
  upstream: {
    probe: { path: 'noarch/repodata.json', content: '{"info":{"subdir":"noarch"},"packages":{}}', isRequired: true },
    // An address without any index is no channel.
    entryDocuments: () => ({ '/noarch/repodata.json': '{"packages":{}}' }),
  },
}
