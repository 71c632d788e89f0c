/** The lock files of Conan. */

import { SUM } from '../../fuzz/format-targets.js'
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        ...writtenByTool('conan', 'conan.lock'),
        found: ['fern/1.0 d6606c02f0a1ff105248352c2d464cc2', 'moss/2.1@corp/stable 96950f5f8a0ab830e3b8a3953f4d90a1'],
      },
      {
        name: 'conan.lock',
        text: JSON.stringify({
          version: '0.5',
          requires: [`leaf/1.0@corp/stable#${SUM.slice(32)}%1700000000.5`],
          build_requires: ['moss/2'],
        }),
        found: ['leaf/1.0@corp/stable abababababababababababababababab', 'moss/2 latest'],
      },
    ],
    refused: [
      ['conan.lock', '{"version":"0.5"}'],
      ['conan.lock', '{"requires":["fern"]}'],
      ['conan.lock', '{"requires":[{"toString":1}]}'],
    ],
  }
}
