/** The scripts of all formats, for the matrix tests. */
import { alpineScript } from './alpine/script.js'
import { cargoScript } from './cargo/script.js'
import { composerScript } from './composer/script.js'
import { conanScript } from './conan/script.js'
import { condaScript } from './conda/script.js'
import { debianScript } from './debian/script.js'
import { genericScript } from './generic/script.js'
import { gitlfsScript } from './gitlfs/script.js'
import { goScript } from './go/script.js'
import { helmScript } from './helm/script.js'
import { huggingfaceScript } from './huggingface/script.js'
import { mavenScript } from './maven/script.js'
import { npmScript } from './npm/script.js'
import { nugetScript } from './nuget/script.js'
import { ociScript } from './oci/script.js'
import { pypiScript } from './pypi/script.js'
import { rpmScript } from './rpm/script.js'
import { rubygemsScript } from './rubygems/script.js'
import type { Script } from './script.js'
import { terraformScript } from './terraform/script.js'

export const scripts: readonly Script[] = [
  genericScript, //
  alpineScript,
  cargoScript,
  composerScript,
  conanScript,
  condaScript,
  debianScript,
  gitlfsScript,
  goScript,
  helmScript,
  huggingfaceScript,
  mavenScript,
  npmScript,
  nugetScript,
  ociScript,
  pypiScript,
  rpmScript,
  rubygemsScript,
  terraformScript,
]

/** The scripts of the formats whose repositories can belong to stages. */
export const stagedScripts: readonly Script[] = scripts.filter((script) => script !== gitlfsScript)
