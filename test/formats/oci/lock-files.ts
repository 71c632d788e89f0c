/** The lock files of OCI. */

import { SUM } from '../../fuzz/format-targets.js'
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        what: 'references of images',
        name: 'images.txt',
        text: `# ours\nlocalhost:5000/team/app:1.0\nexample.test/app@sha256:${'a'.repeat(64)}\nteam/base\n`,
        found: ['app sha256:aaaaaaa', 'team/app 1.0', 'team/base latest'].map((line) =>
          line.replace('aaaaaaa', 'a'.repeat(64)),
        ),
      },
      {
        name: 'images.txt',
        text: `upstream.test/a/leaf:1.0@sha256:${SUM} # why\nmoss\n`,
        found: [`a/leaf sha256:${SUM}`, 'moss latest'],
      },
    ],
    refused: [['images.txt', 'Not An Image']],
  }
}
