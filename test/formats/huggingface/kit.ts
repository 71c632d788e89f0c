/** What the shared tests need to know about Hugging Face. */

import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { huggingfaceRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { huggingfaceScript } from './script.js'

export const huggingfaceKit: FormatKit = {
  format: 'huggingface',
  script: huggingfaceScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: huggingfaceRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: built('hf'),
    runs: [['download', 'acme/moss']],
    variables: { HF_ENDPOINT: url, HF_HUB_DISABLE_TELEMETRY: '1', HF_HUB_DISABLE_UPDATE_CHECK: '1' },
    leaves: 'file.txt',
  }),
  upstream: {
    probe: { path: 'api/models?limit=1', content: '[{"id":"a/b"}]' },
    indirectRequests: (name) => [
      `/api/models/Acme/${name}`,
      `/api/models?search=acme/${name}`,
      `/api/models?filter=base_model:acme/${name}`,
    ],
  },
}
