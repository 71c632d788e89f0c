/** The lock files of RubyGems. */

import { SUM } from '../../fuzz/format-targets.js'
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

const LINUX = 'linux/amd64'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        ...writtenByTool('rubygems', 'Gemfile.lock'),
        found: [
          'leaf 1.0.1 sha256:49f1f1',
          'leaf 1.0.1-arm64-darwin',
          'leaf 1.0.1-x64-mingw-ucrt',
          'leaf 1.0.1-x86_64-linux sha256:836fa6',
          'moss 1.10.0',
        ],
      },
      {
        ...writtenByTool('rubygems', 'Gemfile.lock'),
        platform: LINUX,
        found: ['leaf 1.0.1 sha256:49f1f1', 'leaf 1.0.1-x86_64-linux sha256:836fa6', 'moss 1.10.0'],
      },
      {
        what: 'gems from Git',
        name: 'Gemfile.lock',
        text: 'GIT\n  remote: https://example.test/a.git\n  specs:\n    a (0.1)\n\nGEM\n  specs:\n    b (1.0)\n      a\n\nDEPENDENCIES\n  a!\n  b\n',
        found: ['b 1.0'],
        elsewhere: ['a 0.1 (git)'],
      },
      {
        name: 'Gemfile.lock',
        text: `GEM\n  remote: https://upstream.test/\n  specs:\n    leaf (1.0-x86_64-linux)\n      moss (>= 1)\n\nDEPENDENCIES\n  leaf\n\nCHECKSUMS\n  leaf (1.0-x86_64-linux) sha256=${SUM}\n`,
        found: ['leaf 1.0-x86_64-linux sha256:ababab'],
      },
    ],
    refused: [['Gemfile.lock', 'GEM\n  specs:\n    moss 1.0\n\nDEPENDENCIES\n']],
  }
}
