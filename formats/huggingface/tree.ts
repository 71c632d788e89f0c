/** Lists the files and folders of a commit, always on one page. */
import { z } from 'zod'
import { readForm, readJson } from '../../protocol/http/body.js'
import type { Reply } from '../../protocol/http/reply.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { longJson } from '../text/long-json.js'
import { gitId, lfsPointer, MOST_FILES, type TreeFile } from './entry.js'
import { noEntry } from './failure.js'
import { foldersOf, type ModelCall, revisionAndPath } from './name.js'
import { type ModelCommit, requireCommit } from './revision.js'

const pathsShape = z.object({ paths: z.union([z.string(), z.array(z.string())]).default([]) })
const FORM_BYTES = 256 * 1024

export async function listTree(call: ModelCall<{ folder: string }>): Promise<Reply> {
  const { revision, path: folder } = revisionAndPath(call.request, call.params.folder)
  const commit = await requireCommit(call, revision)
  const prefix = folder === '' || folder.endsWith('/') ? folder : `${folder}/`
  const isRecursive = /^(?:true|1)$/i.test(new URLSearchParams(call.request.query).get('recursive') ?? '')
  const items = await itemsOf(
    commit,
    (path) => path.startsWith(prefix) && (isRecursive || !path.includes('/', prefix.length)),
  )
  if (items.length === 0 && prefix !== '') throw noEntry(commit.name, prefix)
  return longJson(items, commit.headers)
}

/** The client for Python sends a form, and the one for JavaScript sends JSON. */
export async function describePaths(call: ModelCall<{ revision: string }>): Promise<Reply> {
  const { request, params } = call
  const paths = request.headers.get('content-type')?.includes('form')
    ? (await readForm(request, FORM_BYTES)).getAll('paths')
    : (await readJson(request, pathsShape)).paths
  const wanted = new Set([paths].flat())
  const commit = await requireCommit(call, params.revision)
  return longJson(await itemsOf(commit, (path) => wanted.has(path)), commit.headers)
}

/** Throws `too_large`, since deep paths can imply far more folders than files. */
export async function foldersIn(files: Iterable<TreeFile>): Promise<Set<string>> {
  const budget = new Budget('The commit', { folders: MOST_FILES })
  const folders = new Set<string>()
  for (const { path } of files) {
    if (pace.isDue) await pace.rest()
    if (folders.has(path.slice(0, Math.max(0, path.lastIndexOf('/'))))) continue
    for (const folder of foldersOf(path)) if (folders.size < folders.add(folder).size) budget.spend('folders')
  }
  return folders
}

async function itemsOf({ id, entry }: ModelCommit, isWanted: (path: string) => boolean): Promise<object[]> {
  const folders = [...(await foldersIn(entry.files))].filter(isWanted)
  return [
    // Clients demand an id for a folder, but do nothing with it.
    ...folders.map((path) => ({ type: 'directory', oid: gitId(`${id}/${path}`), size: 0, path })),
    ...entry.files.filter(({ path }) => isWanted(path)).map(itemOf),
  ]
}

function itemOf({ path, size, oid, sha256 }: TreeFile): object {
  const lfs = sha256 && { oid: sha256, size, pointerSize: lfsPointer(sha256, size).length }
  return { type: 'file', oid, size, lfs, path }
}
