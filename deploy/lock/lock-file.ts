/** Reads a lock file on this machine, with the files that it includes: the versions that they name, with their hashes. */

import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import {
  distinct,
  emptyContent,
  type LockContent,
  parsePlatform,
  readersFor,
  uncheckedInclude,
  withoutRepeats,
} from '../../protocol/format/lock-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'
import { usageError } from '../exit-code.js'

export const MAX_LOCK_BYTES = 64 * 1024 * 1024
const MAX_FILES = 100

export interface LockFileOptions {
  /** Format of the repository that the lock file is installed from. */
  format: string
  /** Name of the lock file, if the path has another one. */
  name?: string | undefined
  /** Such as linux/amd64. */
  platform?: string | undefined
  /** Adds the tools that a file beside the lock file names (`LockFile.tools`). */
  withTools?: boolean
}

/** Throws `invalid` for a file that is no lock file, `missing` for one that cannot be read or names no version at all. */
export async function readLockFile(
  path: string,
  { format, name, platform: wanted, withTools }: LockFileOptions,
): Promise<Required<LockContent>> {
  const platform = wanted === undefined ? undefined : parsePlatform(wanted)
  if (wanted !== undefined && !platform) throw usageError('--platform must be like linux/amd64')
  // Loaded only here, so that commands without lock files start quickly.
  const { formats } = await import('../../formats/index.js')
  const lock = formats.find((each) => each.name === format)?.lock
  if (!lock) throw usageError(`There are no lock files of the format ${format}`)
  const called = basename(name ?? path)
  const [reader] = readersFor(lock, called)
  if (!reader)
    throw usageError(`${called} is not called like a lock file of ${format} (${lock.names}); --as says what it is`)
  const all = emptyContent()
  /** Packages whose version a constraint decides. */
  const constrained = new Set<string>()
  const files = [{ file: path, isConstraint: false }]
  for (const { file, isConstraint } of files) {
    const [kind = reader] = file === path ? [] : readersFor(lock, basename(file))
    const { locked, elsewhere, unchecked = [], includes = [] } = kind.read(await readText(file), platform)
    all.locked = all.locked.concat(locked)
    all.elsewhere = all.elsewhere.concat(elsewhere)
    if (isConstraint) for (const one of locked) constrained.add(one.package)
    else all.unchecked = all.unchecked.concat(unchecked)
    for (const included of includes) {
      const next = { file: resolve(dirname(file), included.path), isConstraint: isConstraint || included.isConstraint }
      if (/^[a-z][a-z0-9+.-]+:/i.test(included.path)) all.unchecked.push(uncheckedInclude(included))
      else if (!files.some((one) => isDeepStrictEqual(one, next))) files.push(next)
    }
    if (files.length > MAX_FILES) throw usageError(`${path} includes more than ${MAX_FILES} files`)
  }
  const beside = resolve(dirname(path), reader.tools?.file ?? '')
  if (withTools && reader.tools && existsSync(beside))
    all.locked.push(...reader.tools.read(await readText(beside), platform))
  const unchecked = all.unchecked.filter((one) => !constrained.has(one.package))
  if (all.locked.length + unchecked.length === 0)
    throw new RegistryError('missing', `No version of a package was found in ${path}, so nothing was checked`, {
      code: 'no_versions',
    })
  return { ...all, locked: withoutRepeats(all.locked), unchecked: distinct(unchecked) }
}

async function readText(path: string): Promise<string> {
  const file = await open(path, 'r').catch((cause: NodeJS.ErrnoException) => {
    throw new RegistryError('missing', `${path} cannot be read (${cause.code ?? cause.message})`, { cause })
  })
  try {
    if ((await file.stat()).size > MAX_LOCK_BYTES) throw usageError(`${path} is larger than a lock file can be`)
    return decodeSavedText(await file.readFile(), path)
  } finally {
    await file.close()
  }
}
