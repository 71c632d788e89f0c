/**
 * GET /{folder}/: the folder's contents as HTML, or as JSON (Accept: application/json, or ?format=json), in pages (?limit, ?after).
 * ?recursive lists the files of all subfolders. A client sees only the names that it may read. A page can be short although another one
 * follows.
 */

import { createHash } from 'node:crypto'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { hasUpstream } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { readFolder } from '../../protocol/registry/serving/folder.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { escapeHtml } from '../text/html.js'

type FileCall = RouteCall<{ path: string }>

interface Page {
  /** Names with a trailing slash. */
  folders: string[]
  files: FileRecord[]
  /** The value of ?after for the next page; null on the last page. */
  next: string | null
  /** An upstream has further files, which nobody has asked for yet. */
  isPartial?: boolean
}

interface Wanted {
  recursive: boolean
  after: string | undefined
  limit: number
}

const MAX_ENTRIES = 1000
const PARTIAL = 'Of the upstream, this lists only the files that have been fetched so far'

export async function listing(call: FileCall): Promise<Reply> {
  const isPartial = hasUpstream(call.repository)
  const { request, params } = call
  const asked = new URLSearchParams(request.query)
  const recursive = asked.has('recursive') && asked.get('recursive') !== 'false'
  const after = asked.get('after') ?? undefined
  const page = { ...(await read(call, { recursive, after, limit: limitOf(asked.get('limit')) })), isPartial }
  if (params.path !== '' && after === undefined && page.files.length + page.folders.length === 0 && page.next === null)
    throw new RegistryError('missing', `There is no ${params.path} in ${call.repository.key}`)
  const asJson = asked.get('format') === 'json' || /\bapplication\/json\b/i.test(request.headers.get('accept') ?? '')
  const made = asJson ? jsonPage(params.path, page) : htmlPage(params.path, page, asked, folderOf(request.path))
  return isPartial ? { ...made, headers: { ...made.headers, warning: `299 - "${PARTIAL}"` } } : made
}

async function read(call: FileCall, { recursive, after, limit }: Wanted): Promise<Page> {
  const request = { folder: call.params.path, after, limit, recursive, allowedPrefixes: call.allowedPrefixes() }
  const { entries, next } = await readFolder(call.repository, request, (path) => call.may('read', path))
  return {
    folders: entries.flatMap(({ name, file }) => (file ? [] : [name])),
    files: entries.flatMap(({ file }) => file ?? []),
    next,
  }
}

function limitOf(asked: string | null): number {
  return asked !== null && /^[1-9]\d{0,8}$/.test(asked) ? Math.min(Number(asked), MAX_ENTRIES) : MAX_ENTRIES
}

function jsonPage(path: string, { folders, files, next, isPartial }: Page): Reply {
  const body = {
    path,
    folders,
    files: files.map((file) => ({
      name: file.path.slice(path.length),
      path: file.path,
      size: file.size,
      sha256: file.digest,
      modified: file.publishedAt,
    })),
    next,
    ...(isPartial && { is_partial: true }),
  }
  return reply('application/json', JSON.stringify(body))
}

/**
 * The prefix of relative links. A browser resolves the links on /repository/KEY (no trailing slash) against /repository/, so they start
 * with KEY. The leading './' keeps a name with a colon from being read as a URL scheme.
 */
function folderOf(address: string): string {
  return address.endsWith('/') ? './' : `./${address.slice(address.lastIndexOf('/') + 1)}/`
}

function htmlPage(path: string, page: Page, asked: URLSearchParams, folder: string): Reply {
  const { folders, files, next, isPartial } = page
  const title = `Index of /${escapeHtml(path)}`
  const rows = [
    ...(path === '' ? [] : [link('../', '../')]),
    ...folders.map((name) => link(folder + encodePath(name), name)),
    ...files.map((file) => {
      const name = file.path.slice(path.length)
      return `${link(folder + encodePath(name), name)}  ${file.publishedAt.slice(0, 19).replace('T', ' ')}  ${file.size}`
    }),
    ...(next === null ? [] : [link(`?${nextQuery(asked, next)}`, 'more …')]),
  ]
  const body = `<!doctype html>\n<html lang="en"><head><meta charset="utf-8"><title>${title}</title></head>\n<body><h1>${title}</h1>\n${isPartial ? `<p>${PARTIAL}.</p>\n` : ''}<pre>\n${rows.join('\n')}\n</pre>\n</body></html>\n`
  return reply('text/html; charset=utf-8', body)
}

function nextQuery(asked: URLSearchParams, next: string): string {
  const query = new URLSearchParams(asked)
  query.set('after', next)
  return query.toString()
}

function link(href: string, name: string): string {
  return `<a href="${escapeHtml(href)}">${escapeHtml(name)}</a>`
}

function reply(type: string, body: string): Reply {
  const etag = `"${createHash('sha256').update(body).digest('base64url').slice(0, 27)}"`
  return {
    status: 200,
    headers: { 'content-type': type, 'cache-control': 'no-cache', vary: 'accept', etag },
    body,
  }
}
