/**
 * The folder of a module. Ivy's layouts have no metadata, so clients find the revisions for `1.+` or `latest.release` among the links on
 * this page. A remote repository keeps those of its upstream's page as a listing, whose name is another
 * spelling of the package's name.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import { readFolder } from '../../protocol/registry/serving/folder.js'
import { listing } from '../generic/listing.js'
import { escapeHtml } from '../text/html.js'
import { readEntry } from './entry.js'
import { listingOf } from './ivy-layout.js'
import { isModuleFolder } from './mirrored-path.js'

type FolderCall = RouteCall<{ path: string }>

const MOST_STORED = 1000

/** Other folders, and requests for JSON or for pages, get the listing of the stored files. */
export async function folderReply(call: FolderCall): Promise<Reply> {
  const { params, request, repository } = call
  const isPlain = request.query === '' && !/\bapplication\/json\b/i.test(request.headers.get('accept') ?? '')
  if (!isPlain || !isModuleFolder(params.path)) return listing(call)
  const page = { folder: params.path, after: undefined, limit: MOST_STORED, allowedPrefixes: call.allowedPrefixes() }
  const { entries } = await readFolder(repository, page, (path) => call.may('read', path))
  const revisions = await revisionsIn(call).catch((error: unknown) => {
    // Without the upstream, only the stored revisions can be installed anyway.
    if (entries.length === 0 || !isOutage(error)) throw error
    return entries.flatMap(({ name, file }) => (file ? [] : [name]))
  })
  if (revisions.length === 0) return listing(call)
  // Coursier ignores links that begin with "./".
  const links = [...new Set([...revisions, ...entries.map(({ name }) => name)])].map(
    (name) => `<a href="${escapeHtml(encodePath(name).replaceAll('%2B', '+'))}">${escapeHtml(name)}</a>`,
  )
  const title = `Index of /${escapeHtml(params.path)}`
  const body = `<!doctype html>\n<html lang="en"><head><meta charset="utf-8"><title>${title}</title></head>\n<body><h1>${title}</h1>\n<pre>\n<a href="../">../</a>\n${links.join('\n')}\n</pre>\n</body></html>\n`
  const headers = { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache', vary: 'accept' }
  return { status: 200, headers, body }
}

/** The names of the folders. A version that was published here may be in another layout. */
async function revisionsIn(call: FolderCall): Promise<string[]> {
  const { path: folder } = call.params
  const found: string[] = []
  for await (const { meta, files } of call.repository.versions(listingOf(folder))) {
    const entry = readEntry(meta)
    const below = `${folder}${entry?.base}/`
    const isThere = files.length === 0 || files.some(({ path }) => path.startsWith(below))
    if (entry && isThere && call.may('read', below)) found.push(`${entry.base}/`)
  }
  return found
}
