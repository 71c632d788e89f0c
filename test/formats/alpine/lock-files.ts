/** The lock files of Alpine. */
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'apko.lock.json',
        text: JSON.stringify({
          contents: {
            packages: [
              { name: 'leaf', version: '1-r0', url: 'https://upstream.test/x86_64/leaf-1-r0.apk', checksum: 'Q1' },
            ],
          },
        }),
        found: ['leaf 1-r0 /x86_64/leaf-1-r0.apk apk:Q1'],
      },
    ],
    refused: [['apko.lock.json', '{}']],
  }
}
