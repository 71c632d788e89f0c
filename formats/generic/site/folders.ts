/** Decides whether a folder is answered with the upstream's page, or with Cairn's own list of the files that are recorded in it. */
import { membersOf } from '../../../protocol/format/repository.js'
import type { RouteCall } from '../../../protocol/format/route.js'
import { recordedPath } from '../../../protocol/format/site-question.js'
import type { Site } from './site.js'

type FileCall = RouteCall<{ path: string }>

const OF_LISTING = ['format', 'recursive', 'after', 'limit']
const FILE_ENDING = /\.[a-z\d]{0,3}[a-z][a-z\d]{0,7}$/i

/** The page would hide the files that a local member has in the folder. */
export async function isForUpstreamPage(
  { params, request, repository }: FileCall,
  sites: readonly Site[],
): Promise<boolean> {
  if (!sites.some((site) => site.isDescribed && site.urlOf(params.path))) return false
  const names = [...new URLSearchParams(request.query).keys()]
  if (names.some((name) => OF_LISTING.includes(name))) return false
  if (names.length > 0) return true
  for (const member of membersOf(repository))
    if (member.record.type === 'local' && (await member.files({ prefix: params.path, limit: 1 })).length > 0)
      return false
  return true
}

/** Whether a path that is no file is a folder at an upstream. A name that ends like that of a file is not tried. */
export async function hasUpstreamPage(call: FileCall, sites: readonly Site[]): Promise<boolean> {
  const { path } = call.params
  const page = recordedPath({ path: `${path}/`, query: '' })
  const isPossible =
    (!FILE_ENDING.test(path) || path.endsWith('.x')) && call.request.query === '' && call.may('read', page)
  return isPossible && sites.some(({ isDescribed }) => isDescribed) && (await call.repository.file(page)) !== undefined
}
