/** What the shared tests need to know about PyPI. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { pypiRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { pypiScript } from './script.js'

export const pypiKit: FormatKit = {
  format: 'pypi',
  script: pypiScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: pypiRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('pip3'),
    runs: [['download', 'moss', '--no-deps', '--index-url', `${url}/simple/`]],
    leaves: 'moss-1.0.0-py3-none-any.whl',
  }),
  upstream: {
    probe: { path: 'six/', content: '<a href="six-1.16.0.tar.gz">six-1.16.0.tar.gz</a>' },
    indirectRequests: (name) => [`/simple/${name.toUpperCase()}/`, `/pypi/${name.toUpperCase()}/json`],
  },
  advisoryRanges: [
    {
      ecosystem: 'PyPI',
      events: 'introduced:1.0 fixed:1.10',
      affected: ['1.0.0', '1.9.post1', '1.10rc1', '1.10.dev0'],
      clear: ['1.0a1', '1.10.0', '1!0.5'],
    },
  ],
}
