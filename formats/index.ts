/** Every format that this registry speaks. To add one, write `formats/NAME.ts` with a value of type `Format`, and list it here. */
import type { Format } from '../protocol/format.js'
import { cargo } from './cargo.js'
import { conan } from './conan.js'
import { debian } from './debian.js'
import { generic } from './generic.js'
import { go } from './go.js'
import { helm } from './helm.js'
import { maven } from './maven.js'
import { npm } from './npm.js'
import { nuget } from './nuget.js'
import { oci } from './oci.js'
import { pypi } from './pypi.js'
import { rpm } from './rpm.js'
import { rubygems } from './rubygems.js'

const known: Format[] = [
  generic, //
  cargo,
  conan,
  debian,
  go,
  helm,
  maven,
  npm,
  nuget,
  oci,
  pypi,
  rpm,
  rubygems,
]

/** The built-in formats, then those of the modules in CAIRN_FORMATS. These are added at the start: do not copy the list on import. */
export const formats: readonly Format[] = known

export function addFormat(format: Format): void {
  known.push(format)
}
