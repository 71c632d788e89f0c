/** A package file of each format whose client wraps the file in a form or a document. */
import { crateOf, manifestOf } from './crate.js'
import { gemOf } from './gem.js'
import { packed } from './npm-package.js'
import { packageOf } from './nuget-package.js'
import { wheel } from './python-package.js'

const leaf = { name: 'leaf', version: '1.0.0' }

export const WRAPPED_FILES: { format: string; file: string; bytes: Buffer }[] = [
  { format: 'npm', file: 'leaf-1.0.0.tgz', bytes: packed(leaf) },
  { format: 'pypi', ...wheel(leaf) },
  { format: 'nuget', file: 'leaf.1.0.0.nupkg', bytes: packageOf({ id: 'leaf', version: '1.0.0' }) },
  {
    format: 'cargo',
    file: 'leaf-1.0.0.crate',
    bytes: crateOf({ name: 'leaf', vers: '1.0.0' }, [], manifestOf('leaf', '1.0.0')),
  },
  { format: 'rubygems', file: 'leaf-1.0.0.gem', bytes: gemOf(leaf) },
]
