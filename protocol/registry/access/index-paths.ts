/**
 * Tells the gate which paths are indexes over many packages. The same rights then hold for such a file wherever it is listed or read, be it
 * by a package client, by REST or at the console.
 */

import type { Format } from '../../format/format.js'
import type { FormatRoute } from '../../format/route.js'
import { compileRoutes, type RouteMatcher } from '../../http/route.js'

/**
 * `repository`: the format serves the path by a route marked `whole`. `folder`: an upstream's index in a folder, which a virtual repository
 * merges from all its members.
 */
export type IndexExtent = 'repository' | 'folder'

/** undefined: the path is that of no index. */
export type IndexAt = (format: string, path: string) => IndexExtent | undefined

export function indexPathsOf(formats: readonly Format[]): IndexAt {
  /** undefined: the format has no indexes. */
  const known = new Map<string, { format: Format; matcher: RouteMatcher<FormatRoute> } | undefined>()
  return (name, path) => {
    if (!known.has(name)) {
      const format = formats.find((one) => one.name === name && one.routes.some(({ whole }) => whole))
      known.set(name, format && { format, matcher: compileRoutes(format.routes) })
    }
    const entry = known.get(name)
    if (!entry) return undefined
    const absolute = path.startsWith('/') ? path : `/${path}`
    const found = entry.matcher.match('GET', absolute)
    if (found.kind === 'found' && found.route.whole) return 'repository'
    return isUpstreamIndex(entry.format, absolute) ? 'folder' : undefined
  }
}

/** `path` begins with a slash. */
export function isUpstreamIndex({ upstream }: Format, path: string): boolean {
  return !path.endsWith('/') && upstream?.indexSets?.setOf(path.slice(1)) !== undefined
}
