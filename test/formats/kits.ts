/** The kits of all built-in formats. This is the only shared file of the tests that a new format changes. */

import { alpineKit } from './alpine/kit.js'
import { ansibleKit } from './ansible/kit.js'
import { cargoKit } from './cargo/kit.js'
import { composerKit } from './composer/kit.js'
import { conanKit } from './conan/kit.js'
import { condaKit } from './conda/kit.js'
import { debianKit } from './debian/kit.js'
import { genericKit } from './generic/kit.js'
import { gitlfsKit } from './gitlfs/kit.js'
import { goKit } from './go/kit.js'
import { helmKit } from './helm/kit.js'
import { huggingfaceKit } from './huggingface/kit.js'
import type { FormatKit } from './kit.js'
import { mavenKit } from './maven/kit.js'
import { npmKit } from './npm/kit.js'
import { nugetKit } from './nuget/kit.js'
import { ociKit } from './oci/kit.js'
import { pypiKit } from './pypi/kit.js'
import { rpmKit } from './rpm/kit.js'
import { rubygemsKit } from './rubygems/kit.js'
import { terraformKit } from './terraform/kit.js'

export const kits: readonly FormatKit[] = [
  genericKit, //
  alpineKit,
  ansibleKit,
  cargoKit,
  composerKit,
  conanKit,
  condaKit,
  debianKit,
  gitlfsKit,
  goKit,
  helmKit,
  huggingfaceKit,
  mavenKit,
  npmKit,
  nugetKit,
  ociKit,
  pypiKit,
  rpmKit,
  rubygemsKit,
  terraformKit,
]

export function kitOf(format: string): FormatKit {
  const kit = kits.find((one) => one.format === format)
  if (kit) return kit
  throw new Error(
    `The format ${format} has no test kit. Write test/formats/${format}/kit.ts, with a value of the type FormatKit, and list it in test/formats/kits.ts.`,
  )
}
