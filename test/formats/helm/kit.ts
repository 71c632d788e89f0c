/** What the shared tests need to know about Helm. */

import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { textOf } from '../kit-parts/client-visit.js'
import { helmRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { mergedIndex } from './merged-index.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { helmScript } from './script.js'

export const helmKit: FormatKit = {
  format: 'helm',
  script: helmScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: helmRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: built('helm'),
    runs: [['pull', 'moss', '--repo', url]],
    leaves: 'moss-1.0.0.tgz',
    index: () => textOf(`${url}/index.yaml`),
  }),
  upstream: {
    mergedIndex,
    probe: { path: 'index.yaml', content: 'apiVersion: v1\nentries: {}\n', isRequired: true },
    entryDocuments(_, names) {
      const entries = names.map((name) => [
        name,
        [{ name, version: '1.0.0', urls: [`${name}-1.0.0.tgz`], created: '2026-01-01T00:00:00Z' }],
      ])
      return { '/index.yaml': JSON.stringify({ apiVersion: 'v1', entries: Object.fromEntries(entries) }) }
    },
  },
}
