/**
 * Finds the endpoint for a method and a path; the console finds its pages in the same way. Endpoints are matched like all other routes
 * (http/route.ts), but their order does not matter: literal segments take precedence over parameters.
 */
import { compileRoutes, type Routable, type RouteMatcher } from '../../http/route.js'
import type { ApiEndpoint } from './endpoint.js'

type Addressed = Pick<ApiEndpoint, 'method' | 'path'>

export interface EndpointRoute<E extends Addressed> extends Routable {
  readonly endpoint: E
}

const PARAMETER = /\{([a-z_]+)(\*?)\}/g
const SEGMENTS = /.+/
/** Identity providers have groups such as `acme/release`. Such a name ends where the path of its members begins. */
const GROUP_NAME = /[^/]+(?:\/(?!members\/)[^/]+)*/

export function endpointMatcher<E extends Addressed>(endpoints: readonly E[]): RouteMatcher<EndpointRoute<E>> {
  return compileRoutes([...endpoints].sort(bySpecificity).map(routeOf))
}

function routeOf<E extends Addressed>(endpoint: E): EndpointRoute<E> {
  const { method, path } = endpoint
  // A star matches one segment or more here; in other routes it may match none.
  const stars = [...path.matchAll(PARAMETER)].flatMap(([, name = '', star]) => (star === '*' ? [[name, SEGMENTS]] : []))
  if (path.includes('/groups/{name}')) stars.push(['name', GROUP_NAME])
  return { endpoint, method, pattern: path.replace(PARAMETER, ':$1$2'), params: Object.fromEntries(stars) }
}

/**
 * Paths with fewer parameters come first. Among paths with a star, longer ones come first, so that '{path*}/restore' is tried before
 * '{path*}'.
 */
function bySpecificity(a: Addressed, b: Addressed): number {
  const stars = (path: string) => path.split('*').length
  const parameters = (path: string) => path.split('{').length
  return stars(a.path) - stars(b.path) || parameters(a.path) - parameters(b.path) || b.path.length - a.path.length
}
