/**
 * Asks the forge for what its archive cannot show (clone.ts): a .gitattributes or .gitmodules that was left out together with the files that
 * it names. The archive is compared with the files of its commit. If Git's protocol is closed to Cairn, as it is to some tokens, each
 * folder's .gitattributes is requested as a raw file.
 */
import { createHash } from 'node:crypto'
import { constants, gunzipSync } from 'node:zlib'
import { isRefusedInput } from '../../protocol/format/imported-file.js'
import type { FileLocator } from '../../protocol/format/upstream.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { GitHash } from '../archive/git-pack.js'
import { type CommittedFile, committedFiles, hashOfId } from '../archive/git-tree.js'
import { readTarFiles } from '../archive/tar-files.js'
import { readRange } from '../archive/zip-range.js'
import { quoted } from '../text/quoted.js'
import { READ_TAR } from './archive.js'
import { ATTRIBUTES, exportRuleIn, isAside, isUnread } from './clone.js'
import type { ModuleArchive } from './module-archive.js'
import { isConfiguration, lastSegment } from './name.js'
import type { ForgeProject } from './source.js'

export interface AskedForge extends ForgeProject {
  get: FileLocator['get']
}

/** The ids that the files have in Git, by their paths without the forge's folder. Links have none. */
type ArchivedIds = Map<string, string | undefined>

const MOST_RAW_FOLDERS = 200

/** A difference from a clone that may matter, as a part of a sentence. */
export async function hiddenDifference(
  bytes: Bytes,
  forge: AskedForge,
  isReached: ModuleArchive['isReached'],
  signal: AbortSignal,
): Promise<string | undefined> {
  const commit = await commitOf(bytes, signal)
  const { ids, folders } = await contentsOf(bytes, hashOfId(commit), signal)
  let failure: RegistryError | undefined
  try {
    const committed = commit === '' ? undefined : await committedFiles(forge.get, forge.project, commit)
    if (committed) return await differenceFrom(committed, ids, isReached)
  } catch (error) {
    if (!(error instanceof RegistryError && (error.kind === 'upstream' || isRefusedInput(error)))) throw error
    failure = error
  }
  const unseen = [...folders].filter((folder) => !isAside(folder) && !ids.has(folder + ATTRIBUTES))
  if (unseen.length > MOST_RAW_FOLDERS) return 'it has too many folders to be checked without access by Git'
  for (const folder of unseen) {
    const reason = exportRuleIn((await rawFile(forge, folder + ATTRIBUTES)) ?? '', folder)
    if (reason !== undefined) return reason
  }
  // Forges also answer 404 for what a token may not read, so a file that exists must be readable.
  const sample = [...ids.keys()].find((path) => isConfiguration(lastSegment(path)))
  if (!failure || (sample !== undefined && (await rawFile(forge, sample)) !== undefined)) return undefined
  return `Cairn can check it neither by Git nor by raw files. ${failure.message}`
}

async function differenceFrom(
  committed: Map<string, CommittedFile>,
  ids: ArchivedIds,
  isReached: ModuleArchive['isReached'],
): Promise<string | undefined> {
  const configured = new Set([...ids.keys()].filter((path) => isConfiguration(lastSegment(path))).map(folderOf))
  const hasHiddenRules = [...committed.keys()].some((path) => lastSegment(path) === ATTRIBUTES && !ids.has(path))
  for (const [path, { id, isSubmodule }] of committed) {
    if (pace.isDue) await pace.rest()
    // An example that is missing altogether fails where it is used. One that lacks a part would give a wrong plan.
    const isRead = isConfiguration(lastSegment(path))
      ? !isAside(path) || configured.has(folderOf(path))
      : !isUnread(path)
    if (!isRead && (ids.has(path) || !isReached(path))) continue
    if (!ids.has(path)) return `it lacks ${isSubmodule ? 'the Git submodule ' : ''}${quoted(path)}`
    // Rules that can be read tell `export-subst` from line ends, which a clone converts, too.
    if (hasHiddenRules && (ids.get(path) ?? id) !== id) return `it has other text in ${quoted(path)} than the commit`
  }
  return undefined
}

/** `git archive` names the commit in a comment at the beginning. '': the archive has none. */
async function commitOf(bytes: Bytes, signal: AbortSignal): Promise<string> {
  const packed = await readRange(bytes, 0, Math.min(2048, bytes.size), signal)
  const head = gunzipSync(packed, { finishFlush: constants.Z_SYNC_FLUSH }).toString('latin1', 512, 1024)
  return /^\d\d comment=([0-9a-f]{40}|[0-9a-f]{64})\n/.exec(head)?.[1] ?? ''
}

async function contentsOf(
  bytes: Bytes,
  hash: GitHash,
  signal: AbortSignal,
): Promise<{ ids: ArchivedIds; folders: Set<string> }> {
  const ids: ArchivedIds = new Map()
  const folders = new Set([''])
  const inside = (path: string) => path.slice(path.indexOf('/') + 1)
  const addLink = (path: string) => void ids.set(inside(path), undefined)
  const addFolder = (path: string) => void folders.add(inside(path.endsWith('/') ? path : `${path}/`))
  for await (const { path, size, content } of readTarFiles(bytes, READ_TAR, signal, addLink, addFolder)) {
    if (pace.isDue) await pace.rest()
    const id = createHash(hash).update(`blob ${size}\0`)
    for await (const chunk of content) id.update(chunk)
    ids.set(inside(path), id.digest('hex'))
    folders.add(folderOf(inside(path)))
  }
  return { ids, folders }
}

/** A page that asks for a log-in is no file. */
async function rawFile({ get, rawFiles }: AskedForge, path: string): Promise<string | undefined> {
  const reply = await get(rawFiles + encodePath(path))
  return reply?.headers.get('content-type')?.startsWith('text/html') ? undefined : reply?.body.toString()
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/') + 1)
}
