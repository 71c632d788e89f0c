/**
 * Every format that is built in. formats/adding-a-format.md explains how to add one. In short:
 *
 * 1. Write `formats/NAME.ts`, with a value of type `Format` that has `yieldsName`, and `formats/NAME/`, and list the format here.
 * 2. Write its test kit, `test/formats/NAME/kit.ts`, and list it in `test/formats/kits.ts`. The type in `test/formats/kit.ts` explains each part,
 *    and `npm test formats/kits` says which are missing. No other shared test changes.
 * 3. Write `test/clients/NAME.test.ts`, which tries everything that the real client can do, and `test/formats/NAME/install-clients.sh`, by which
 *    CI installs that client.
 * 4. Write the page `admin/manual/clients/NAME.md`, with the marks `client` and `end` and a table "Reference". `npm run manual` writes the
 *    lines of the client between the marks, and adds the format to the contents and to the comparison of formats.
 */
import type { Format } from '../protocol/format/format.js'
import { alpine } from './alpine.js'
import { ansible } from './ansible.js'
import { cargo } from './cargo.js'
import { composer } from './composer.js'
import { conan } from './conan.js'
import { conda } from './conda.js'
import { debian } from './debian.js'
import { generic } from './generic.js'
import { gitlfs } from './gitlfs.js'
import { go } from './go.js'
import { helm } from './helm.js'
import { huggingface } from './huggingface.js'
import { maven } from './maven.js'
import { npm } from './npm.js'
import { nuget } from './nuget.js'
import { oci } from './oci.js'
import { pypi } from './pypi.js'
import { rpm } from './rpm.js'
import { rubygems } from './rubygems.js'
import { terraform } from './terraform.js'

const known: Format[] = [
  generic, //
  alpine,
  ansible,
  cargo,
  composer,
  conan,
  conda,
  debian,
  gitlfs,
  go,
  helm,
  huggingface,
  maven,
  npm,
  nuget,
  oci,
  pypi,
  rpm,
  rubygems,
  terraform,
]

/** The built-in formats, then those of the modules in CAIRN_FORMATS. These are added at the start: do not copy the list on import. */
export const formats: readonly Format[] = known

const builtIn = new Set(known)

export function isBuiltIn(name: string): boolean {
  return known.some((format) => format.name === name && builtIn.has(format))
}

/** Replaces a built-in format of the same name (`Format.yieldsName`). */
export function addFormat(format: Format): void {
  const replaced = known.findIndex(({ name }) => name === format.name)
  if (replaced >= 0) known.splice(replaced, 1)
  known.push(format)
}
