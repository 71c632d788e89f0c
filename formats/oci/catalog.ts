/**
 * GET /v2/_catalog: the names of all images that the client may read. The route comes from Docker, not from the OCI specification; skopeo
 * and others use it.
 */

import type { Repository } from '../../protocol/format/repository.js'
import type { RootCall } from '../../protocol/format/root-route.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { packagesWithin } from '../search/packages.js'
import { VERSION_HEADER } from './failure.js'
import { isBlobs } from './name.js'
import { inOrder, nextPageLink, type PageQuery, parsePageQuery } from './page.js'
import { demandToken } from './ping.js'

interface Listed {
  repository: Repository
  reads: (path: string) => boolean
  allowedPrefixes: readonly string[]
  /** The prefix of the image names in the reply. */
  before: string
}

const PAGE = 100
const READ_AT_ONCE = 500

export async function catalogOfAll(call: RootCall): Promise<Reply> {
  const principal = await demandToken(call)
  const listed = call.repositories(principal).map((each) => ({ ...each, before: `${each.repository.key}/` }))
  return catalog(listed, call.request.query, '/v2/_catalog')
}

/** The catalogue of one repository, below its own URL. */
export async function catalogOfOne(call: RouteCall<unknown>): Promise<Reply> {
  const { repository, request } = call
  const reads = (path: string) => call.may('read', path)
  const listed = [{ repository, reads, allowedPrefixes: call.allowedPrefixes(), before: '' }]
  return catalog(listed, request.query, request.path)
}

async function catalog(listed: Listed[], query: string, path: string): Promise<Reply> {
  const asked = parsePageQuery(new URLSearchParams(query), PAGE)
  // Reads one name more than requested, to know whether another page follows.
  const found: string[] = []
  for (const each of listed.sort((a, b) => inOrder(a.before, b.before)))
    for await (const name of namesOf(each, asked)) if (found.push(name) > asked.n) return page(found, asked, path)
  return page(found, asked, path)
}

function page(found: string[], asked: PageQuery, path: string): Reply {
  const repositories = found.slice(0, asked.n)
  const last = repositories.at(-1)
  const more = last !== undefined && found.length > asked.n ? { link: nextPageLink(path, asked, last) } : {}
  return json({ repositories }, 200, { ...VERSION_HEADER, 'cache-control': 'no-store', ...more })
}

async function* namesOf(
  { repository, reads, allowedPrefixes, before }: Listed,
  { last }: PageQuery,
): AsyncGenerator<string, void, undefined> {
  if (last > before && !last.startsWith(before)) return
  const after = last.startsWith(before) ? last.slice(before.length) : ''
  for await (const packages of packagesWithin(repository, allowedPrefixes, { atOnce: READ_AT_ONCE, after }))
    for (const { name } of packages) if (!isBlobs(name) && reads(name)) yield before + name
}
