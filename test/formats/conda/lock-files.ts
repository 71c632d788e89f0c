/** The lock files of conda. */

import { SUM } from '../../fuzz/format-targets.js'
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'conda-lock.yml',
        text: `version: 1\npackage:\n- name: leaf\n  manager: conda\n  url: https://upstream.test/noarch/leaf-1-0.conda\n  hash:\n    sha256: ${SUM}\n`,
        found: ['leaf 1 noarch/leaf-1-0.conda sha256:ababab'],
      },
      {
        name: 'explicit.txt',
        text: `@EXPLICIT\nhttps://upstream.test/noarch/leaf-1-0.conda#${SUM}\n`,
        found: ['leaf 1 noarch/leaf-1-0.conda sha256:ababab'],
      },
      {
        name: 'pixi.lock',
        text: `packages:\n- conda: https://upstream.test/noarch/leaf-1-0.conda\n  sha256: ${SUM}\n- pypi: ./a\n`,
        found: ['leaf 1 noarch/leaf-1-0.conda sha256:ababab'],
        elsewhere: ['a'],
      },
    ],
    refused: [
      ['explicit.txt', 'leaf=1.0'],
      ['pixi.lock', 'version: 6'],
    ],
  }
}
