/** The readers of PyPI, with valid inputs for the fuzzer. */

import { parseFilename } from '../../../formats/pypi/filename.js'
import { parseMetadata } from '../../../formats/pypi/metadata.js'
import { AT, installedFile, listing, SUM } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, ofText } from '../../fuzz/target.js'
import { metadataOf } from '../../support/python-package.js'

const WHEEL = {
  filename: 'leaf-1.0-py3-none-any.whl',
  url: '../a.whl',
  hashes: { sha256: SUM },
  size: 1,
  yanked: 'why',
  'upload-time': AT,
  'requires-python': '>=3',
  'core-metadata': { sha256: SUM },
}

export function readers(): FuzzTarget[] {
  return [
    ofBytes(
      'Python metadata',
      parseMetadata,
      metadataOf({ name: 'leaf', version: '1.0', requires: ['moss[a]>=1; os_name=="b"'] }),
    ),
    ofText('Python file names', parseFilename, 'leaf_a-1.0-1-py3-none-any.whl', 'leaf-1.0.tar.gz'),
    listing('pypi', 'leaf', [
      { meta: { 'api-version': '1.1' }, name: 'leaf', files: [WHEEL] },
      `<html><base href="/a/"><a href="leaf-1.0.tar.gz#sha256=${SUM}" data-requires-python="&gt;=3" data-yanked>leaf-1.0.tar.gz</a></html>`,
    ]),
    installedFile('pip/_vendor/vendor.txt', 'leaf==1.0\n    moss[fern]==2.0  # patched\n'),
    installedFile('leaf-1.0.dist-info/METADATA', metadataOf({ name: 'leaf', version: '1.0' })),
  ]
}
