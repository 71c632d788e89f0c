/** The lock files of Composer. */

import { SUM } from '../../fuzz/format-targets.js'
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'composer.lock',
        text: JSON.stringify({
          packages: [
            {
              name: 'a/leaf',
              version: 'v1.0',
              dist: {
                type: 'zip',
                url: `https://cairn.test/repository/php/a/leaf/1.0.0/${SUM}.zip`,
                reference: SUM,
                shasum: '',
              },
            },
          ],
          'packages-dev': [],
        }),
        found: [`a/leaf 1.0.0 a/leaf/1.0.0/${SUM}.zip`],
      },
    ],
    refused: [
      ['composer.lock', '{}'],
      ['composer.lock', '{"packages":[{"version":"1.0"}]}'],
    ],
  }
}
