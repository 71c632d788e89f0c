/** What the shared tests need to know about Composer. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { composerRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { composerScript } from './script.js'

export const composerKit: FormatKit = {
  format: 'composer',
  script: composerScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: composerRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('composer'),
    runs: [['require', 'acme/moss', '--no-interaction']],
    files: {
      'composer.json': JSON.stringify({
        repositories: { cairn: { type: 'composer', url }, packagist: false },
        config: { 'secure-http': false },
      }),
    },
    leaves: 'vendor/acme/moss/code.txt',
  }),
  upstream: {
    probe: { path: 'packages.json', content: '{"packages":[],"metadata-url":"/p2/%package%.json"}', isRequired: true },
    entryDocuments: () => ({ '/packages.json': '{"metadata-url":"/p/%package%","search":"/s/%query%"}' }),
    indirectRequests: (name) => [`/p2/acme/${name}~dev.json`, `/search.json?q=acme/${name.toUpperCase()}`],
  },
  advisoryRanges: [
    {
      ecosystem: 'Packagist',
      events: 'introduced:v2.4-beta1 fixed:2.4-p2',
      affected: ['2.4.0-RC1', '2.4.0', '2.4.0-patch1'],
      clear: ['2.4.0-alpha3', '2.4.0-patch10'],
    },
  ],
}
