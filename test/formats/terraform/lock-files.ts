/** The lock files of Terraform. */

import { SUM } from '../../fuzz/format-targets.js'
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: '.terraform.lock.hcl',
        text: `# why\nprovider "upstream.test/a/leaf" {\n  version = "1.0.0"\n  hashes = [\n    "zh:${SUM}",\n  ]\n}\n`,
        found: ['a/leaf 1.0.0 sha256:ababab'],
      },
    ],
    refused: [['.terraform.lock.hcl', 'provider "a b" {\n}\n']],
  }
}
