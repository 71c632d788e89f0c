/** The readers of Cargo, with valid inputs for the fuzzer. */

import { gunzipSync, gzipSync } from 'node:zlib'
import { CrateReader } from '../../../formats/cargo/crate.js'
import { parseDraft } from '../../../formats/cargo/draft.js'
import { parseManifest as parseCargoToml } from '../../../formats/cargo/manifest.js'
import { parseJson } from '../../../formats/text/json.js'
import { AT, BASE, CLIENT, installedFile, listing, SUM, sourceWith, summed } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, streamOf } from '../../fuzz/target.js'
import { crateOf, manifestOf } from '../../support/crate.js'

const CRATE = {
  name: 'leaf',
  vers: '1.0.0',
  features: { a: ['dep:moss'] },
  authors: ['A'],
  license: 'MIT',
  rust_version: '1.70',
  deps: [
    { name: 'moss', version_req: '^1.2, <2', features: [], optional: true, default_features: true, kind: 'normal' },
  ],
}

export function readers(): FuzzTarget[] {
  const cargoToml = manifestOf(
    'leaf',
    '1.0.0',
    `authors = ["A"]\n[features]\na = ["moss/b"]\n[dependencies.moss]\nversion = "1"\noptional = true\n[target."cfg(unix)".dev-dependencies]\nfern = "2"`,
  )
  return [
    ofBytes(
      'crates',
      (input) => new CrateReader('leaf', '1.0.0').watch(streamOf(gzipSync(summed(input))), CLIENT),
      gunzipSync(crateOf({ name: 'leaf', vers: '1.0.0' })),
    ),
    ofBytes('Cargo.toml', parseCargoToml, cargoToml),
    ofBytes('the descriptions of crates', (input) => parseDraft(parseJson(input)), JSON.stringify(CRATE)),
    listing(
      'cargo',
      'leaf',
      [
        {
          name: 'leaf',
          vers: '1.0.0',
          cksum: SUM,
          yanked: false,
          pubtime: AT,
          features: { a: [] },
          deps: [{ name: 'moss', req: '^1', kind: 'dev' }],
        },
      ],
      sourceWith({ 'config.json': `{"dl":"${BASE}dl"}` }),
    ),
    installedFile('vendor/leaf/Cargo.toml', '[package]\nname = "leaf"\nversion = "1.0.0"\n'),
    installedFile('leaf-1.0.0/Cargo.toml', '[package]\nname = "leaf"\nversion = "1.0.0"\n'),
  ]
}
