/** What the shared tests need to know about Ansible Galaxy. */
import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { ansibleRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { ansibleScript } from './script.js'

const ROOT = '{"available_versions":{"v3":"v3/"}}'

export const ansibleKit: FormatKit = {
  format: 'ansible',
  script: ansibleScript,
  sample,
  routes,
  publishing,
  imports,
  badInputs: ansibleRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: built('ansible-galaxy'),
    runs: [['collection', 'install', '--server', `${url}/api/`, 'acme.moss']],
    leaves: 'ansible_collections/acme/moss/code.txt',
  }),
  upstream: {
    probe: { path: 'api/', content: ROOT, isRequired: true },
    entryDocuments: () => ({ '/api/': ROOT }),
  },
}
