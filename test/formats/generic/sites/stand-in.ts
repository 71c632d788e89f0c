/**
 * A stand-in for a download site: a web server with dated files, as the public ones are buckets behind a cache. It reads a plus in a path as
 * a space, as S3 does, and lists a folder with absolute links.
 */
import { createHash } from 'node:crypto'
import { type Answer, type ScriptedUpstream, scriptedUpstream } from '../../../support/upstream.js'

export interface SiteStandIn extends ScriptedUpstream {
  /** `path` has no leading slash, and may end with a query. Returns the SHA-256. */
  put(path: string, content: string | Uint8Array, options?: PutOptions): string
  /** The same, with `PATH.sha256` beside it. */
  putWithSum(path: string, content: string | Uint8Array, options?: PutOptions): string
  text(path: string): string | undefined
  remove(path: string): void
}

export interface PutOptions {
  /** Default: 60. null: the site sends no date. */
  daysAgo?: number | null
  headers?: Record<string, string>
}

interface SiteFile {
  content: Buffer
  headers: Record<string, string>
}

const DAY_MS = 86_400_000

export function sha256(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex')
}

export function daysAgo(days: number): Date {
  return new Date(Date.now() - days * DAY_MS)
}

export async function siteStandIn(): Promise<SiteStandIn> {
  const files = new Map<string, SiteFile>()
  const answer: Answer = (request, response) => {
    const url = new URL(request.url ?? '', server.url)
    url.searchParams.sort()
    const path = decodeURIComponent(url.pathname.slice(1).replaceAll('+', ' '))
    const file = files.get(path + url.search) ?? files.get(path) ?? pageOf(path)
    if (!file && pageOf(`${path}/`)) return void response.writeHead(301, { location: `${url.pathname}/` }).end()
    if (!file) return void response.writeHead(404).end()
    const { content, headers } = file
    if (request.headers['if-none-match'] === headers.etag) return void response.writeHead(304).end()
    response.writeHead(headers.location ? 302 : 200, { ...headers, 'content-length': content.length }).end(content)
  }
  const pageOf = (folder: string): SiteFile | undefined => {
    const below = [...files.keys()].filter((path) => /(?:^|\/)$/.test(folder) && path.startsWith(folder))
    const names = new Set(below.map((path) => path.slice(folder.length).replace(/(?<=\/).*/, '')))
    const links = [...names].map((name) => `<a href="/${encodeURI(folder + name)}">${name}</a>`)
    const content = Buffer.from(`<html><script>alert(1)</script>\n${links.join('\n')}\n</html>`)
    return names.size === 0
      ? undefined
      : { content, headers: { 'content-type': 'text/html', etag: `"${sha256(content)}"` } }
  }
  const server = await scriptedUpstream(answer)
  const put: SiteStandIn['put'] = (path, given, { daysAgo: days = 60, headers } = {}) => {
    const content = Buffer.from(given)
    const type = /\.json$/.test(path) ? 'application/json' : 'application/octet-stream'
    const dated = days === null ? {} : { 'last-modified': daysAgo(days).toUTCString() }
    files.set(path, { content, headers: { 'content-type': type, etag: `"${sha256(content)}"`, ...dated, ...headers } })
    return sha256(content)
  }
  return {
    ...server,
    put,
    putWithSum: (path, content, options) => {
      put(`${path}.sha256`, `${sha256(content)}  ${path.slice(path.lastIndexOf('/') + 1)}\n`, options)
      return put(path, content, options)
    },
    text: (path) => files.get(path)?.content.toString(),
    remove: (path) => void files.delete(path),
  }
}
