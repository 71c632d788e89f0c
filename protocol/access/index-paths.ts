/**
 * Tells the gate which paths are indexes over a whole repository: those that the format serves by a route marked `whole`. The same rights
 * then hold for such a file wherever it is listed or read, be it by a package client, by REST or at the console.
 */
import type { FormatRoute } from '../format/route.js'
import type { Format } from '../format.js'
import { compileRoutes, type RouteMatcher } from '../http/route.js'

export type IsIndexPath = (format: string, path: string) => boolean

export function indexPathsOf(formats: readonly Pick<Format, 'name' | 'routes'>[]): IsIndexPath {
  /** undefined: the format has no such routes. */
  const matchers = new Map<string, RouteMatcher<FormatRoute> | undefined>()
  return (format, path) => {
    if (!matchers.has(format)) {
      const routes = formats.find(({ name }) => name === format)?.routes
      matchers.set(format, routes?.some(({ whole }) => whole) ? compileRoutes(routes) : undefined)
    }
    const found = matchers.get(format)?.match('GET', path.startsWith('/') ? path : `/${path}`)
    return found?.kind === 'found' && found.route.whole === true
  }
}
