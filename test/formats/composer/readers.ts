/** The readers of Composer, with valid inputs for the fuzzer. */

import { summarizeIndex } from '../../../formats/composer/composer-metadata.reader.js'
import { AT, BASE, CLIENT, installedFile, listing, SUM, searchedFile, sourceWith } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes } from '../../fuzz/target.js'
import { zip } from '../../support/zip-writer.js'

const ROOT = { 'metadata-url': '/p2/%package%.json', mirrors: [{ 'dist-url': '/%package%/%version%.%type%' }] }

export function readers(): FuzzTarget[] {
  const source = sourceWith({ 'packages.json': `${JSON.stringify(ROOT)}\n` })
  const index = { ...ROOT, 'available-packages': ['a/leaf'], providers: { 'a/moss': { sha256: SUM } } }
  return [
    ofBytes('composer indexes', (input) => summarizeIndex(input, true, CLIENT), JSON.stringify(index)),
    listing(
      'composer',
      'a/leaf',
      [
        {
          minified: 'composer/2.0',
          packages: {
            'a/leaf': [
              {
                version: 'v1.0',
                'published-time': AT,
                license: ['MIT'],
                require: { 'a/moss': '^1' },
                dist: { type: 'zip', url: `${BASE}%reference%`, reference: SUM },
              },
              {
                version: 'dev-main',
                require: '__unset',
                dist: '__unset',
                source: { type: 'git', url: 'git@forge.test:a', reference: SUM },
              },
            ],
          },
        },
      ],
      source,
    ),
    installedFile(
      'vendor/composer/installed.json',
      '{"packages":[{"name":"a/leaf","version":"v1.0","license":["MIT"]}]}',
    ),
    installedFile(
      'vendor/composer/installed.php',
      "<?php return array('versions' => array('a/leaf' => array('pretty_version' => 'v1.0')));",
    ),
    searchedFile(
      'a.zip',
      zip([{ name: 'composer.json', content: '{"name":"a/leaf","version":"v1.0"}', stored: true }]),
    ),
  ]
}
