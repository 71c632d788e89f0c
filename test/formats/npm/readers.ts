/** The readers of npm, with valid inputs for the fuzzer. */
import { AT, BASE, installedFile, listing, SUM } from '../../fuzz/format-targets.js'
import type { FuzzTarget } from '../../fuzz/target.js'

const NPM = {
  name: 'leaf',
  version: '1.0.0',
  description: 'd',
  license: { type: 'MIT' },
  keywords: ['a'],
  deprecated: 'old',
  author: { name: 'A' },
  repository: { url: 'git+https://git.test/a' },
  dependencies: { moss: '^1' },
  scripts: { install: 'a' },
  dist: { tarball: `${BASE}leaf/-/leaf-1.0.0.tgz`, shasum: SUM.slice(24), integrity: `sha512-${'A'.repeat(86)}==` },
}

export function readers(): FuzzTarget[] {
  return [
    listing('npm', 'leaf', [
      {
        name: 'leaf',
        'dist-tags': { latest: '1.0.0' },
        time: { '1.0.0': AT },
        versions: { '1.0.0': NPM },
      },
    ]),
    installedFile(
      'node_modules/leaf/package.json',
      '{"name":"leaf","version":"1.0.0","license":{"type":"MIT"},"author":{"name":"A"}}',
    ),
  ]
}
