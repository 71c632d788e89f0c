/** The lock files of Git LFS. */
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'lfs-files.json',
        text: JSON.stringify({ folder: 'game', files: [{ name: 'a.bin', size: 1, oid: 'ab'.repeat(32) }] }),
        found: [`game/objects/ab/ab/${'ab'.repeat(32)}-1  a.bin sha256:ababab`],
      },
    ],
    refused: [['lfs-files.json', '[]']],
  }
}
