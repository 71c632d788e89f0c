/** The lock files of Hugging Face. */
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'models.txt',
        text: 'acme/leaf@v1 *.json # why\ndatasets/acme/moss\n',
        found: ['acme/leaf v1 *.json', 'datasets/acme/moss main *'],
      },
    ],
    refused: [['models.txt', 'a/b/c/d']],
  }
}
