/** Lists the files and folders of a commit. */
import { z } from 'zod'
import { readForm, readJson } from '../../protocol/http/body.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { longJson } from '../text/long-json.js'
import type { CommitFiles } from './commit-files.js'
import { noEntry } from './failure.js'
import { apiPath, foldersOf, isTrue, type ModelCall, revisionAndPath } from './name.js'
import { type ModelCommit, requireCommit } from './revision.js'
import { gitId, gitIdOf, lfsPointer, type TreeFile } from './tree-file.js'

/** A folder is known by its path alone. */
type TreeItem = TreeFile | string

const pathsShape = z.object({
  paths: z.union([z.string(), z.array(z.string())]).default([]),
  expand: z.unknown().optional(),
})
const FORM_BYTES = 256 * 1024
const PAGE_ITEMS = 20_000

export async function listTree(call: ModelCall<{ folder: string }>): Promise<Reply> {
  const { revision, path: folder } = revisionAndPath(call.request, call.params.folder)
  const commit = await requireCommit(call, revision)
  const prefix = folder === '' || folder.endsWith('/') ? folder : `${folder}/`
  const query = new URLSearchParams(call.request.query)
  const { items, next } = await pageOf(commit.entry.files, prefix, isTrue(query.get('recursive')), query.get('cursor'))
  if (items.length === 0 && prefix !== '') throw noEntry(commit.name, prefix)
  const headers = { ...commit.headers }
  if (next !== undefined) {
    query.set('cursor', next)
    const path = `${apiPath(commit.entry.name)}/tree/${commit.id}/${prefix}`.slice(0, -1)
    headers.link = `<${call.base}/${encodePath(path)}?${query}>; rel="next"`
  }
  return longJson(await described(commit, items, isTrue(query.get('expand'))), headers)
}

/** The client for Python sends a form, and the one for JavaScript sends JSON. */
export async function describePaths(call: ModelCall<{ revision: string }>): Promise<Reply> {
  const { request, params } = call
  const form = request.headers.get('content-type')?.includes('form') && (await readForm(request, FORM_BYTES))
  const { paths, expand } = form
    ? { paths: form.getAll('paths'), expand: form.get('expand') }
    : await readJson(request, pathsShape)
  const commit = await requireCommit(call, params.revision)
  const { files } = commit.entry
  const items: TreeItem[] = []
  for (const path of [...new Set([paths].flat())].sort()) {
    if (pace.isDue) await pace.rest()
    const item = files.at(path) ?? (files.hasFolder(path) && path)
    if (item) items.push(item)
  }
  return longJson(await described(commit, items, isTrue(expand)), commit.headers)
}

/** `cursor`: the path of the last file of the page before. */
async function pageOf(
  files: CommitFiles,
  prefix: string,
  isRecursive: boolean,
  cursor: string | null,
): Promise<{ items: TreeItem[]; next?: string }> {
  const items: TreeItem[] = []
  let last = cursor?.startsWith(prefix) ? cursor : prefix
  const childOf = (path: string) => path.slice(0, path.indexOf('/', prefix.length) + 1)
  // '0' follows '/', so this leads past everything in a folder.
  const after = (path: string) => (isRecursive || childOf(path) === '' ? `${path}\0` : `${childOf(path).slice(0, -1)}0`)
  let rest = files.from(after(last))
  for (let file = rest.next().value; file?.path.startsWith(prefix); file = rest.next().value) {
    if (items.length >= PAGE_ITEMS) return { items, next: last }
    if (pace.isDue) await pace.rest()
    const { path } = file
    if (isRecursive) items.push(...foldersOf(path).filter((folder) => !last.startsWith(`${folder}/`)), file)
    else if (childOf(path) === '') items.push(file)
    else {
      items.push(childOf(path).slice(0, -1))
      rest = files.from(after(path))
    }
    last = path
  }
  return { items }
}

/** Folders come first, as at the hub. Commits do not record when a file has changed, so `lastCommit` is the commit that is listed. */
async function described({ id, entry }: ModelCommit, items: TreeItem[], isExpanded: boolean): Promise<object[]> {
  const lastCommit = isExpanded && entry.date ? { id, title: entry.log?.title ?? '', date: entry.date } : undefined
  const [folders, files]: [object[], object[]] = [[], []]
  for (const item of items) {
    if (pace.isDue) await pace.rest()
    if (typeof item === 'string')
      // Clients demand an id for a folder, but do nothing with it.
      folders.push({ type: 'directory', oid: gitId(`${id}/${item}`), size: 0, path: item, lastCommit })
    else {
      const { path, size, sha256 } = item
      const lfs = sha256 && { oid: sha256, size, pointerSize: lfsPointer(sha256, size).length }
      files.push({ type: 'file', oid: gitIdOf(item), size, lfs, path, lastCommit })
    }
  }
  return folders.concat(files)
}
