/** The files that another registry offers in the tests of imports. */
import { type ConanRevision, conanBinary, conanRecipe } from '../../support/conan-package.js'
import type { ScriptedFile } from '../../support/scripted-source.js'
import type { ImportCases } from '../kit-parts/imports.js'

const recipe = (name: string) => conanRecipe(`${name}/1.0/_/_`, '', [{ name: 'conandata.yml', content: 'a: 1' }])
export const binary = () => conanBinary(recipe('moss'), { os: 'Linux' })
const filesOf = ({ path, files }: ConanRevision): ScriptedFile[] =>
  files.map(({ name, bytes }) => ({ path: `${path.slice('/v2/conans/'.length)}/files/${name}`, bytes }))

export const imports: ImportCases = {
  files: () => [
    ...filesOf(binary()),
    ...filesOf(recipe('moss')),
    // The source has lost a file of this revision.
    ...filesOf(recipe('torn')).map((file) => (file.path.endsWith('.tgz') ? { ...file, bytes: undefined } : file)),
  ],
  listing: { files: /\.(?:tgz|py|txt)$/ },
}
