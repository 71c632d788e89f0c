/**
 * Links to the web interfaces of Nexus and Artifactory, which people keep in wikis and tickets, lead to the same file here:
 *
 *     /ui/native/KEY/path       /ui/repos/tree/General/KEY/path       /webapp/#/artifacts/browse/tree/General/KEY/path
 *     /#browse/browse:KEY:path
 *
 * `/admin/`, where people look for a console, leads to the home page.
 * Servers do not receive what follows a '#', so a script on the home page reads it.
 */
import { empty, type Reply } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'

const PATH = /^\/ui\/(?:native|repos\/tree\/[^/]+)\/(.+)$/
/** Browsers keep the part after '#' when they are redirected. */
const HOMES = /^\/(?:admin|ui|webapp|artifactory\/webapp|nexus)\/?$/

/** Pages about a repository that had other addresses in earlier versions. */
const REPOSITORY = /^\/admin\/(repositories|usage)\/([^/]+)(\/.+)?$/
const REVIEW = /^(\/browse\/[^/]+)\/review$/

/** Returns undefined if the path is not an old link. */
export function oldLink({ path, query }: Pick<HttpRequest, 'path' | 'query'>): Reply | undefined {
  if (HOMES.test(path)) return moved('/')
  if (path === '/admin/repositories') return moved('/browse')
  const [, kind, repository, page = ''] = REPOSITORY.exec(path) ?? []
  if (repository !== undefined) {
    const now = kind === 'usage' ? `/space${page}` : page || '/settings'
    return moved(`/browse/${repository}${now}${query && `?${query}`}`)
  }
  if (REVIEW.test(path)) return moved(`${path.replace(REVIEW, '$1/quarantine')}${query && `?${query}`}`)
  const found = PATH.exec(path)?.[1]
  if (found === undefined) return undefined
  const [key = '', ...rest] = decoded(found).split('/').map(encodeURIComponent)
  return moved(rest.join('/') === '' ? `/browse/${key}` : `/browse/${key}/files/${rest.join('/')}`)
}

function moved(location: string): Reply {
  return empty(302, { location, 'cache-control': 'no-store' })
}

/** Artifactory sometimes encodes the slashes, too. */
function decoded(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

/** Nexus lists images below v2/NAME/tags and v2/NAME/manifests. */
export const OLD_LINKS_SCRIPT = `
const home = document.querySelector('.brand')?.pathname
const [, key, path = ''] = /^#browse\\/browse:([^:]+)(?::(.*))?$/.exec(location.hash)
  ?? /^#\\/artifacts\\/browse\\/tree\\/\\w+\\/([^/]+)(?:\\/(.*))?$/.exec(location.hash) ?? []
if (key && location.pathname === home) {
  const encoded = (text) => decodeURIComponent(text).split('/').map(encodeURIComponent).join('/')
  const [, image, version] = /^v2\\/(.+)\\/(?:tags|manifests)\\/([^/]+)$/.exec(decodeURIComponent(path)) ?? []
  const page = image ? '/package/' + encoded(image) + '?version=' + encodeURIComponent(version) : path ? '/files/' + encoded(path) : ''
  location.replace(home + 'browse/' + encoded(key) + page)
}
`
