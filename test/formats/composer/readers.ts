/** The readers of Composer, with valid inputs for the fuzzer. */

import { AT, BASE, installedFile, listing, SUM, searchedFile } from '../../fuzz/format-targets.js'
import type { FuzzTarget } from '../../fuzz/target.js'
import { zip } from '../../support/zip-writer.js'

export function readers(): FuzzTarget[] {
  return [
    listing('composer', 'a/leaf', [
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
            { version: 'dev-main', require: '__unset' },
          ],
        },
      },
    ]),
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
