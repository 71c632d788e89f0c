/** A web server for a folder, as the upstreams of apt, dnf, apk and conda are. It follows nginx: validators from the file's time and size. */
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { dirname, join, posix } from 'node:path'
import { type Answer, type ScriptedUpstream, scriptedUpstream } from './upstream.js'

export interface StaticSite extends ScriptedUpstream {
  folder: string
  /** Writes a file by its path below the folder. */
  put(path: string, content: string | Uint8Array): Promise<void>
}

/** `moved`: matches the paths that are redirected to a second server, with a signature in the query, as a CDN has them. */
export async function staticSite(folder: string, moved?: RegExp): Promise<StaticSite> {
  const files: Answer = (request, response) => void send(folder, request, response)
  const cdn = await scriptedUpstream(files)
  const site = await scriptedUpstream((request, response, nth) => {
    const path = request.url ?? ''
    if (moved?.test(path)) response.writeHead(302, { location: `${cdn.url}${path.slice(1)}?signature=a%2Bb` }).end()
    else files(request, response, nth)
  })
  const put: StaticSite['put'] = async (path, content) => {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
  return { ...site, folder, put, close: async () => void (await Promise.all([site.close(), cdn.close()])) }
}

async function send(
  folder: string,
  ...[{ url = '', headers }, response]: [Parameters<Answer>[0], Parameters<Answer>[1]]
) {
  const path = join(folder, posix.normalize(decodeURIComponent(url.replace(/\?.*/, ''))))
  const stats = await stat(path).catch(() => undefined)
  if (!stats?.isFile()) return response.writeHead(404).end()
  const validators = { etag: `"${stats.mtimeMs}-${stats.size}"`, 'last-modified': stats.mtime.toUTCString() }
  // If-Modified-Since is ignored, because a test changes a file twice within a second.
  if (headers['if-none-match'] === validators.etag) return response.writeHead(304, validators).end()
  const body = await readFile(path)
  return response.writeHead(200, { ...validators, 'content-length': body.length }).end(body)
}
