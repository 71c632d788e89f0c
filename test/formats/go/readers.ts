/** The readers of Go, with valid inputs for the fuzzer. */

import { parseGoMod } from '../../../formats/go/go-mod.js'
import { AT, dating, installedFile, listing } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes } from '../../fuzz/target.js'

export function readers(): FuzzTarget[] {
  return [
    ofBytes(
      'go.mod',
      parseGoMod,
      '// Deprecated: old\nmodule "example.test/a"\ngo 1.21\nrequire (\n\texample.test/b v1.0.0 // indirect\n)\nretract [v1.0.0, v1.1.0] // why\n',
    ),
    dating('go', 'example.com/leaf/@v/v1.0.0.zip', { Version: 'v1.0.0', Time: AT }),
    listing('go', 'example.test/leaf', [`v1.0.0\nv1.1.0-rc.1 ${AT}\n`]),
    installedFile('vendor/modules.txt', '# example.test/leaf v1.0.0\n## explicit\n# example.test/a v1.0.0 => ./a\n'),
  ]
}
