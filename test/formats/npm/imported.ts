/** The files that another registry offers in the tests of imports. */
import { packed } from '../../support/npm-package.js'
import type { ScriptedFile } from '../../support/scripted-source.js'
import type { ImportCases } from '../kit-parts/imports.js'

const npm = (name: string, version: string, more: Partial<ScriptedFile> = {}): ScriptedFile => ({
  path: `${name}/-/${name}-${version}.tgz`,
  bytes: packed({ name, version }),
  ...more,
})

export const imports: ImportCases = {
  files: () => [
    npm('left', '2.0.0', { tags: ['next'], deprecated: 'Too early' }),
    npm('left', '1.0.0', {
      tags: ['latest'],
      entry: JSON.stringify({ name: 'left', version: '1.0.0', gitHead: 'abc' }),
    }),
    ...['1.10.0', '1.9.0'].map((version) => npm('untagged', version)),
    npm('h~t', '0.0.1'),
    { path: 'left', bytes: '{}' },
  ],
  replaced: () => ({ 'left/-/left-2.0.0.tgz': packed({ name: 'left', version: '2.0.0', description: 'other' }) }),
  marked: () => ['h~t/-/h~t-0.0.1.tgz'],
}
