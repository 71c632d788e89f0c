/**
 * Reads conan.lock. It names the revisions of recipes, and no binaries, so that an installation may need the newest revision of any binary
 * that suits the platform.
 */

import type { LockContent, LockedVersion, LockSupport, NeededFile, Platform } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { binariesOf, binaryRevisions } from './binaries.js'
import { fileNames } from './files.js'
import { suits } from './platform.js'
import { filePath, parseReference, type Revision, textOf } from './reference.js'
import { latestRevision } from './revisions.js'

export const lock: LockSupport = {
  names: 'conan.lock',
  files: [{ name: /conan.*\.lock/, read: readConanLock }],
  find,
}

const KINDS = ['requires', 'build_requires', 'python_requires', 'config_requires']
/** Stands for the newest revision, where the lock file names none. */
const LATEST = 'latest'

function readConanLock(source: string): LockContent {
  const document = parseJson(source, 'The lock file')
  if (!isObject(document) || !KINDS.some((kind) => Array.isArray(document[kind])))
    throw new RegistryError('invalid', "The lock file is not one of Conan's")
  const locked = new Map<string, LockedVersion>()
  for (const kind of KINDS)
    for (const entry of Array.isArray(document[kind]) ? document[kind] : []) {
      const version = readEntry(entry)
      locked.set(`${version.package}#${version.version}`, version)
    }
  return { locked: [...locked.values()], elsewhere: [] }
}

/** `zlib/1.3.1#REVISION%TIME`, or a list that begins with it. */
function readEntry(entry: unknown): LockedVersion {
  const first: unknown = Array.isArray(entry) ? entry[0] : entry
  const text = typeof first === 'string' ? first : (JSON.stringify(first) ?? '')
  const [, name = '', revision = LATEST] = /^([^#%]+)(?:#([^%]+))?(?:%.*)?$/.exec(text) ?? []
  const reference = parseReference(name)
  if (!reference) throw new RegistryError('invalid', `${quoted(text)} in the lock file is no recipe`)
  return { package: textOf(reference), version: revision, files: [] }
}

async function find(
  repository: Repository,
  { package: name, version }: LockedVersion,
  platform?: Platform,
): Promise<NeededFile[] | undefined> {
  const reference = parseReference(name)
  if (!reference || !(await repository.package(name))) return undefined
  const recipe = version === LATEST ? (await latestRevision(repository, reference)).revision : version
  if (!(await repository.version(name, recipe))) return undefined
  const revisions: Revision[] = [{ reference, recipe }]
  for (const [id, binary] of Object.entries(await binariesOf(repository, { reference, recipe }))) {
    const isNeeded = platform === undefined || suits(binary, platform)
    const [latest] = isNeeded ? await binaryRevisions(repository, { reference, recipe }, id) : []
    if (latest) revisions.push({ reference, recipe, binary: { id, revision: latest.revision } })
  }
  const files = await Promise.all(revisions.map((revision) => filesOf(repository, revision)))
  return files.flat()
}

async function filesOf(repository: Repository, revision: Revision): Promise<NeededFile[]> {
  const names = await fileNames(repository, revision)
  return names.map((file) => {
    const path = filePath(revision, file)
    return { name: path, path, sums: [] }
  })
}
