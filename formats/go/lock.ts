/**
 * Reads go.sum. Some lines stand for a whole module, others only for its go.mod (when only its requirements were read). The hashes cover
 * the contents of a zip file, so they can only be compared where the bytes are available. A go.mod adds the toolchain.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type {
  LockContent,
  LockedVersion,
  LockFile,
  LockSupport,
  NeededFile,
  Platform,
} from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { type ModuleFile, parseModuleFile, pathOf } from './address.js'
import { isPublishedHere, readEntry } from './entry.js'
import { parseMainModule } from './go-mod.js'
import { ignoreUnavailable, proofOf } from './proof.js'
import { goModSum, zipSum } from './sum.js'
import { databaseOf, TOOLCHAIN, toolchainFor } from './toolchain.js'

export const lock: LockSupport = {
  names: 'go.sum, go.work.sum, go.mod',
  files: [
    { name: /go\.work.*\.sum/, read: readGoSum, tools: toolchainLineIn('go.work') },
    { name: /go.*\.sum/, read: readGoSum, tools: toolchainLineIn('go.mod') },
    { name: /go\.mod/, read: readMainModule },
  ],
  find,
  told,
  sum,
}

const LINE = /^(\S+) (v\S+?)(\/go\.mod)? (h1:[A-Za-z0-9+/]{43}=)$/
const GO_MOD_LIMIT = 16 * 1024 * 1024

function readGoSum(source: string): LockContent {
  const locked: LockedVersion[] = []
  for (const [i, line] of source.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue
    const [, module, version, goMod, hash] = LINE.exec(line.trim()) ?? []
    if (module === undefined || version === undefined || hash === undefined)
      throw new RegistryError('invalid', `Line ${i + 1} is none of a go.sum`)
    locked.push({ package: module, version, files: [{ name: goMod ? 'mod' : 'zip', sums: [hash] }] })
  }
  return { locked, elsewhere: [] }
}

function readMainModule(source: string, platform?: Platform): LockContent {
  const { go, toolchain, hasRequirements } = parseMainModule(source)
  const includes = hasRequirements ? [{ line: 'go.sum', path: 'go.sum', isConstraint: false }] : []
  return { locked: toolchainFor(go, toolchain, platform), elsewhere: [], includes }
}

/** Nearly every project has a line `go`, which the installed Go usually meets, so it counts only beside a line `toolchain`. */
function toolchainLineIn(file: string): NonNullable<LockFile['tools']> {
  const read = (source: string, platform?: Platform) => {
    const { go, toolchain } = parseMainModule(source)
    return toolchain === undefined ? [] : toolchainFor(go, toolchain, platform)
  }
  return { file, read }
}

/** An upstream may have versions that it does not list, so the files are looked up by their path. */
async function find(repository: Repository, { package: module, version, files }: LockedVersion): Promise<NeededFile[]> {
  const needed = (kind: ModuleFile['kind'], sums: string[]): NeededFile => {
    const path = pathOf(module, version, kind)
    return { name: path, path, sums }
  }
  const wanted = files.flatMap(({ name, sums }) => (name === 'zip' || name === 'mod' ? [needed(name, sums)] : []))
  const isWhole = files.some(({ name }) => name === 'zip')
  // The .info document of a version that is published here is rendered from its record, so no file is needed.
  if (isWhole && !(await publishedHere(repository, module, version))) wanted.push(needed('info', []))
  const database = module === TOOLCHAIN ? await databaseOf(repository, version).catch(ignoreUnavailable) : undefined
  const proof = database === undefined ? [] : await proofOf(repository, database, module, version)
  return [...wanted, ...proof.map((path) => ({ name: path, path, sums: [] }))]
}

async function publishedHere(repository: Repository, module: string, version: string): Promise<boolean> {
  try {
    const found = await repository.version(module, version)
    return found !== undefined && isPublishedHere(found.meta)
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unavailable') return false
    throw error
  }
}

function told({ path, meta }: { path: string; meta: string }): string[] {
  if (meta === '') return []
  const { sum: zip, goModSum: goMod } = readEntry(meta)
  return [path.endsWith('.zip') ? zip : goMod].filter((hash) => hash !== '')
}

async function sum(
  repository: Repository,
  { path, file }: { path: string; file: StoredBlob },
  signal: AbortSignal,
): Promise<string> {
  const at = path.indexOf('/@v/')
  const what = parseModuleFile(path.slice(0, at), path.slice(at + '/@v/'.length))
  if (!what) throw new RegistryError('invalid', `${path} is no file of a module`)
  const known = await repository.version(what.module, what.version)
  const entry = known?.files.some((each) => 'digest' in each && each.digest === file.digest)
    ? readEntry(known.meta)
    : undefined
  const kept = what.kind === 'zip' ? entry?.sum : entry?.goModSum
  if (kept) return kept
  const bytes = await repository.open({ path, ...file })
  if (what.kind !== 'zip') return goModSum(await collect(bytes.read(undefined, signal), GO_MOD_LIMIT))
  return inZipTurn(bytes, { client: 'lock files', signal }, () => zipSum(bytes, signal))
}
