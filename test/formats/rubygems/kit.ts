/** What the shared tests need to know about RubyGems. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { textOf } from '../kit-parts/client-visit.js'
import { rubygemsRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { rubygemsScript } from './script.js'

export const rubygemsKit: FormatKit = {
  format: 'rubygems',
  script: rubygemsScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: rubygemsRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('gem'),
    runs: [['fetch', 'moss', '--clear-sources', '--source', `${url}/`]],
    leaves: 'moss-1.0.0.gem',
    index: () => textOf(`${url}/versions`),
  }),
  upstream: {
    probe: { path: 'versions', content: 'created_at: 2026-01-01T00:00:00Z\n---\n' },
  },
  advisoryRanges: [
    {
      ecosystem: 'RubyGems',
      events: 'introduced:1.0.0.beta1 fixed:1.0.1',
      affected: ['1.0.0.rc1', '1.0.0-x86_64-linux'],
      clear: ['1.0.0.alpha', '1.0.1-java'],
    },
  ],
}
