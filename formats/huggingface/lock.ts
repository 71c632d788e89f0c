/** The ecosystem has no lock files, so a list takes their place. Each line is `NAME[@REVISION] [GLOB …]`; globs choose among the files. */

import type { LockContent, LockedVersion, LockSupport, NeededFile } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { ignoreMissing } from '../../protocol/registry/kinds/checks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { matches } from '../../protocol/runtime/glob.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { blobPath, isName, isRevision, MAIN } from './name.js'
import { commitOf, isRenamed } from './revision.js'
import { blobId } from './tree-file.js'

export const lock: LockSupport = {
  names: 'a list of models, one a line',
  files: [{ name: /.*/, read: readModels }],
  find,
}

function readModels(text: string): LockContent {
  const locked: LockedVersion[] = []
  for (const [i, line] of text.split('\n').entries()) {
    const [model, ...globs] = line.replace(/#.*/s, '').match(/\S+/g) ?? []
    if (model === undefined) continue
    const [name = '', version = MAIN] = model.split(/@(.*)/s)
    if (!isName(name) || !isRevision(version)) throw new RegistryError('invalid', `Line ${i + 1} names no model`)
    const files = (globs.length > 0 ? globs : ['*']).map((glob) => ({ name: glob, sums: [] }))
    locked.push({ package: name, version, files })
  }
  return { locked, elsewhere: [] }
}

async function find(repository: Repository, locked: LockedVersion): Promise<NeededFile[] | undefined> {
  const commit = await commitOf(repository, locked.package, locked.version).catch(ignoreMissing)
  if (!commit) return undefined
  if (isRenamed(commit))
    throw new RegistryError('invalid', `It is now called ${commit.entry.name}; list it under that name`)
  const needed = new Map<string, NeededFile>()
  for (const { name: glob = '*', sums } of locked.files.length > 0 ? locked.files : [{ sums: [] }]) {
    let isMatched = false
    for (const file of commit.entry.files) {
      if (pace.isDue) await pace.rest()
      if (!matches(glob, file.path)) continue
      isMatched = true
      needed.set(file.path, { name: file.path, path: blobPath(commit.name, blobId(file)), sums })
    }
    if (!isMatched) needed.set(glob, { name: glob, path: undefined, sums })
  }
  return [...needed.values()]
}
