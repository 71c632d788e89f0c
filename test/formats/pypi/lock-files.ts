/** The lock files of PyPI. */

import { SUM } from '../../fuzz/format-targets.js'
import type { LockFileCases } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        what: 'requirements without hashes, with markers, extras, options and URLs',
        name: 'requirements-dev.txt',
        text: '--index-url https://example.test/simple\nA_b[extra]==1.0.0 ; python_version > "3"  # why\n-e .\nc @ https://example.test/c.whl\n./d.whl\n',
        found: ['a-b 1.0.0'],
        elsewhere: ['-e .', 'c @ https://example.test/c.whl', './d.whl'],
      },
      {
        what: 'an entry without a version',
        name: 'uv.lock',
        text: 'version = 1\n[[package]]\nname = "a"\nsource = { registry = "https://example.test" }\n',
        found: [],
        unchecked: ['a'],
      },
      {
        name: 'requirements.txt',
        text: `-r requirements.txt\n--no-index\nleaf[a]==1.0 ; os_name == "posix" \\\n  --hash=sha256:${SUM} # why\nmoss>=2\nfern @ https://upstream.test/f.whl\n`,
        found: ['leaf 1.0 sha256:ababab'],
        elsewhere: ['fern @ https://upstream.test/f.whl'],
        unchecked: ['moss'],
      },
      {
        name: 'uv.lock',
        text: `version = 1\n[[package]]\nname = "leaf"\nversion = "1.0"\nsource = { registry = "https://upstream.test" }\nwheels = [{ url = "https://upstream.test/leaf-1.0-py3-none-any.whl", hash = "sha256:${SUM}" }]\n`,
        found: ['leaf 1.0 leaf-1.0-py3-none-any.whl sha256:ababab'],
      },
      {
        name: 'pylock.toml',
        text: `lock-version = "1.0"\n[[packages]]\nname = "leaf"\nversion = "1.0"\nsdist = { name = "leaf-1.0.tar.gz", hashes = { sha256 = "${SUM}" } }\n`,
        found: ['leaf 1.0 leaf-1.0.tar.gz sha256:ababab'],
      },
    ],
    refused: [
      ['uv.lock', 'a = "b"'],
      ['poetry.lock', '[[package]'],
    ],
  }
}
