/** Makes the path of a request from a route, its parameters and its query. */
import type { PathParameters } from '../protocol/rest/api/endpoint.js'
import type { QueryOf, QueryValue, RestRoute } from './routes.js'

const PARAMETER = /\{(\w+)(\*?)\}/g

export function methodOf(route: RestRoute): string {
  return route.slice(0, route.indexOf(' '))
}

/** The names of the parameters, in the order of the path. */
export function parametersOf(route: RestRoute): string[] {
  return [...route.matchAll(PARAMETER)].map(([, name = '']) => name)
}

/** A parameter becomes one segment, unless it has a star. Values of the query that are undefined are left out. */
export function restPath<R extends RestRoute>(route: R, request: PathParameters<R> & { query?: QueryOf<R> }): string
export function restPath(route: string, request: { query?: Record<string, QueryValue> }): string {
  const path = route.slice(route.indexOf(' ') + 1).replace(PARAMETER, (_, name: string, star: string) => {
    const value = String(Reflect.get(request, name))
    return (star ? value.split('/') : [value]).map(encodeURIComponent).join('/')
  })
  const query = Object.entries(request.query ?? {}).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${encodeURIComponent(value)}`,
  )
  return `/api/v1${path}${query.length === 0 ? '' : `?${query.join('&')}`}`
}
