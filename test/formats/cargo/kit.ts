/** What the shared tests need to know about Cargo. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { cargoRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { cargoScript } from './script.js'

export const cargoKit: FormatKit = {
  format: 'cargo',
  script: cargoScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: cargoRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: program('cargo'),
    runs: [['fetch']],
    files: {
      '.cargo/config.toml': `[registries.cairn]\nindex = "sparse+${url}/"\n`,
      'Cargo.toml': `[package]\nname = "meadow"\nversion = "1.0.0"\nedition = "2021"\n
[dependencies]\nmoss = { version = "1", registry = "cairn" }\n`,
      'src/lib.rs': '',
    },
    leaves: 'moss-1.0.0.crate',
  }),
  upstream: {
    probe: { path: 'config.json', content: '{"dl":"http://registry.test/crates"}', isRequired: true },
    entryDocuments: (url) => ({ '/config.json': JSON.stringify({ dl: url, api: url }) }),
    indirectRequests: (name) => [name.toUpperCase(), `"${name}"`, `${name}@1.0.0`].map((q) => `/api/v1/crates?q=${q}`),
  },
  advisoryRanges: [
    { ecosystem: 'crates.example', events: 'introduced:0.0.0-0 fixed:0.10.0', affected: ['0.9.9'], clear: ['0.10.0'] },
  ],
}
