/** The lock files of Cargo. */

import { SUM } from '../../fuzz/format-targets.js'
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        ...writtenByTool('cargo', 'Cargo-v4.lock'),
        found: ['itoa 1.0.11 sha256:49f1f1', 'semver 1.0.20 sha256:836fa6'],
      },
      {
        ...writtenByTool('cargo', 'Cargo-v1.lock'),
        what: 'checksums at the end, and a crate from Git',
        found: ['itoa 1.0.11 sha256:49f1f1'],
        elsewhere: ['taken (git+https://example.test/taken?rev=abc#abc)'],
      },
      {
        what: 'an entry without a version',
        name: 'Cargo.lock',
        text: '[[package]]\nname = "a"\nsource = "registry+https://example.test"\n',
        found: [],
        unchecked: ['a'],
      },
      {
        name: 'Cargo.lock',
        text: `version = 4\n[[package]]\nname = "leaf"\nversion = "1.0.0"\nsource = "sparse+https://upstream.test/"\nchecksum = "${SUM}"\n`,
        found: ['leaf 1.0.0 sha256:ababab'],
      },
    ],
    refused: [['Cargo.lock', '']],
  }
}
