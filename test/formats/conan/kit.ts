/** What the shared tests need to know about Conan. */

import { ofPython } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { conanRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { conanScript } from './script.js'

export const conanKit: FormatKit = {
  format: 'conan',
  script: conanScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: conanRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: ofPython('conan'),
    runs: [['download', 'moss/1.0.0', '-r', 'cairn']],
    files: { '.conan2/remotes.json': JSON.stringify({ remotes: [{ name: 'cairn', url, verify_ssl: true }] }) },
    leaves: 'conan_package.tgz',
  }),
  upstream: {
    probe: { path: 'v2/conans/search?q=zlib', content: '{"results":[]}' },
    indirectRequests: (name) =>
      [`${name}/*`, name, `${name}*`, `${name.toUpperCase()}*`, name.toUpperCase(), `*${name}*`].map(
        (q) => `/v2/conans/search?q=${q}`,
      ),
  },
  advisoryRanges: [
    { ecosystem: 'ConanCenter', events: 'introduced:1.2 fixed:1.2.12', affected: ['1.2.9'], clear: ['1.3'] },
  ],
}
