/** What the shared tests need to know about npm. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { npmRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { npmScript } from './script.js'

export const npmKit: FormatKit = {
  format: 'npm',
  script: npmScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: npmRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('npm'),
    runs: [['pack', 'moss', '--registry', `${url}/`]],
    leaves: 'moss-1.0.0.tgz',
  }),
  upstream: {
    probe: {
      path: 'ms',
      content:
        '{"name":"ms","versions":{"2.1.3":{"name":"ms","version":"2.1.3","dist":{"tarball":"http://registry.test/ms/-/ms-2.1.3.tgz"}}}}',
    },
    indirectRequests: (name) => [name, name.toUpperCase()].map((text) => `/-/v1/search?text=${text}`),
  },
  advisoryRanges: [
    {
      ecosystem: 'npm',
      events: 'introduced:0 fixed:1.0.2',
      affected: ['0.0.0-a', '1.0.1', '1.0.2-rc.1'],
      clear: ['1.0.2', '1.0.10'],
    },
    {
      ecosystem: 'npm',
      events: 'fixed:3.2.5 introduced:3.0.0 fixed:1.0.2 introduced:1.0.0',
      affected: ['1.0.0', '3.1.0'],
      clear: ['0.9.0', '2.0.0', '3.2.5'],
    },
    {
      ecosystem: 'npm',
      events: 'introduced:2.0.0 fixed:3.0.0 introduced:1.0.0 fixed:2.0.0',
      affected: ['1.0.0', '2.0.0'],
      clear: ['3.0.0'],
    },
    { ecosystem: 'npm', events: 'introduced:1.0.0 fixed:1.0.0', affected: [], clear: ['1.0.0', '2.0.0'] },
    { ecosystem: 'npm', events: 'last_affected:2.1.214 introduced:0', affected: ['2.1.214'], clear: ['2.1.215-a'] },
    {
      ecosystem: 'npm',
      events: 'last_affected:1.0.0 introduced:1.0.0',
      affected: ['1.0.0'],
      clear: ['0.9.0', '1.0.1'],
    },
    {
      ecosystem: 'npm',
      events: 'introduced:1.0.0 limit:2.0.0 limit:3.0.0 introduced:4.0.0',
      affected: ['2.5.0'],
      clear: ['3.0.0', '4.0.0'],
    },
    { ecosystem: 'npm', events: 'introduced:1.0.0 limit:2.0.0 limit:*', affected: ['9.0.0'], clear: ['0.1.0'] },
  ],
}
