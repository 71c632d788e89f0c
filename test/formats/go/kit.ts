/** What the shared tests need to know about Go. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { goRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { goScript } from './script.js'

export const goKit: FormatKit = {
  format: 'go',
  script: goScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: goRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('go'),
    runs: [['mod', 'download', 'example.com/moss@v1.0.0']],
    variables: { GOPROXY: url, GONOSUMDB: 'example.com', GOFLAGS: '-modcacherw', GOTOOLCHAIN: 'local' },
    leaves: 'v1.0.0.zip',
  }),
  upstream: {
    probe: { path: 'golang.org/x/text/@v/list', content: 'v0.3.0\n' },
    indirectRequests: (name) => [
      `/sumdb/sum.example.com/lookup/example.com/${name}@v1.0.0`,
      `/sumdb/sum.example.com/lookup/example.com/${name}/billing@v1.0.0`,
      ...['@v/list', '@latest', '@v/v1.0.0.info', '@v/main.info'].map(
        (end) => `/example.com/${name}/billing/fraud/${end}`,
      ),
    ],
  },
  advisoryRanges: [
    {
      ecosystem: 'Go',
      events: 'introduced:0.0.0-20200101000000-0123456789ab fixed:2.0.0+incompatible',
      affected: ['v1.9.0'],
      clear: ['v2.0.0+incompatible', 'v0.0.0-20190101000000-0123456789ab'],
    },
  ],
}
