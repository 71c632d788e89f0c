/** The replies for a download site's indexes, pages and companions. Each request asks the rules anew, so none of them is cached. */
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { ageHeaders } from '../../../protocol/format/age-headers.js'
import type { RouteCall } from '../../../protocol/format/route.js'
import { questionAt } from '../../../protocol/format/site-question.js'
import { contentTypeOf } from '../../../protocol/http/mime.js'
import { encodePath } from '../../../protocol/http/path.js'
import { empty, type Reply } from '../../../protocol/http/reply.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { filteredIndex } from './filtered-index.js'
import { withMirroredLinks } from './links.js'
import type { ProvidedState } from './provider.js'

const TYPES = { html: 'text/html; charset=utf-8', json: 'application/json', text: 'text/plain; charset=utf-8' }
/** The page has the origin of the console, so it may run nothing and load nothing. Its links work. */
const PAGE_POLICY = "sandbox; default-src 'none'; style-src 'unsafe-inline'"

export async function indexReply(call: RouteCall, file: FileRecord, state: ProvidedState): Promise<Reply> {
  const { site, type, isGzip, location, links = {} } = state
  const { path } = questionAt(file.path)
  const addressOf = (target: string) => `${call.base}/${encodePath(target)}`
  if (location !== undefined) return empty(302, { ...moving(call, file), location: addressOf(location) })
  const link = Object.entries(links).map(([relation, query]) => `<${addressOf(path)}?${query}>; rel="${relation}"`)
  const headers = {
    ...moving(call, file),
    ...(type && { 'content-type': TYPES[type] }),
    ...(type === 'html' && { 'content-security-policy': PAGE_POLICY, 'content-disposition': 'inline' }),
    ...(isGzip && { 'content-encoding': 'gzip' }),
    ...(link.length > 0 && { link: link.join(', ') }),
  }
  const page = type === 'html' && !isGzip ? site.urlOf(path) : undefined
  const filtered = page ? undefined : await filteredIndex(call.repository, file, state)
  if (!page && filtered === undefined) return call.file(file, headers)
  call.noteUse(file.path)
  if (!page) return made({ 'content-type': contentTypeOf(path), ...headers }, Buffer.from(filtered ?? ''))
  const mirrored = (url: URL) => {
    const target = site.pathOf(url)
    return target === undefined ? undefined : addressOf(target)
  }
  const body = withMirroredLinks((await call.repository.open(file)).read(), page, mirrored)
  return { status: 200, headers: { ...headers, etag: `W/"${file.digest}"` }, body }
}

export function companionReply(call: RouteCall, lead: FileRecord, path: string, content: Buffer): Reply {
  return made({ 'content-type': contentTypeOf(path), ...moving(call, lead) }, content)
}

function made(headers: Record<string, string>, body: Buffer): Reply {
  return { status: 200, headers: { ...headers, etag: `"${sha256(body)}"` }, body }
}

function moving({ repository, isOpen }: RouteCall, { path }: FileRecord): Record<string, string> {
  const freshness = repository.upstream?.freshness(path)
  const isShared = isOpen && repository.virtual === undefined
  return {
    'cache-control': `${isShared ? 'public' : 'private'}, no-cache`,
    ...(freshness?.stale && ageHeaders(freshness)),
  }
}
