/** The readers of conda, with valid inputs for the fuzzer. */

import { indexReader } from '../../../formats/conda/index-reader.js'
import { readPackage as readConda } from '../../../formats/conda/package.js'
import { readFacts } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, streamOf } from '../../fuzz/target.js'
import { condaOf, condaZip, repodataOf } from '../../support/conda-package.js'
import { bytesOf } from '../../support/go-module.js'
import { tar } from '../../support/tar-writer.js'

export function readers(): FuzzTarget[] {
  return [
    ofBytes(
      'conda packages',
      (content) => readConda('a.conda', bytesOf(condaZip('a', tar([{ name: 'info/index.json', content }])))),
      JSON.stringify(condaOf({ name: 'leaf' }).record),
    ),
    ofBytes(
      'conda indexes',
      async (input) => {
        for await (const entries of indexReader.entries(streamOf(input), () => undefined))
          for (const offered of (await indexReader.read('noarch/', entries)).versions)
            readFacts('conda', 'leaf', offered)
      },
      repodataOf([condaOf({ name: 'leaf', index: { depends: ['moss >=1'], license: 'MIT', timestamp: 1 } })]),
    ),
  ]
}
