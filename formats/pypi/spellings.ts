/**
 * Installers take 1.0 and 1.0.0 for one version, but each has its own record and folder here. A release therefore keeps its first spelling.
 * Files under another one would escape its yank, its removal and its denies, and could stand in for files that must not change.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { otherSpellings } from '../../protocol/registry/rules/range.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PythonDistribution } from './filename.js'
import { filePath } from './name.js'
import { compareTexts } from './version.js'

/** For the first file of a version. The refusal is no conflict, which `twine --skip-existing` would pass over in silence. */
export async function refuseOtherSpelling(
  call: RouteCall<unknown>,
  { name, version, file }: PythonDistribution,
): Promise<void> {
  for (const other of otherSpellings(version, compareTexts)) {
    const path = filePath(name, other, file.replace(`-${version}`, `-${other}`))
    call.requireAccess('write', path)
    const isTaken = await call.repository.version(name, other).catch((error: unknown) => {
      if (error instanceof RegistryError && error.kind === 'forbidden') return true
      throw error
    })
    if (!isTaken && !(await call.target().removed(path))) continue
    const sentence = `${name} ${other} was published here, and installers take ${version} for the same version. Spell it ${other}`
    throw new RegistryError('invalid', sentence, { code: 'invalid_upload' })
  }
}
