/**
 * One request for every route that a format registers, and the right that it needs according to its protocol: GET reads, DELETE removes,
 * everything else writes. The format's kit has the exceptions and the values of the parameters. A route without a request is an error.
 */

import { formats } from '../../formats/index.js'
import type { Format } from '../../protocol/format/format.js'
import type { RootRoute } from '../../protocol/format/root-route.js'
import type { FormatRoute } from '../../protocol/format/route.js'
import { compileRoutes } from '../../protocol/http/route.js'
import type { RouteTraits } from '../formats/kit-parts/routes.js'
import { kitOf } from '../formats/kits.js'
import { once } from '../support/once.js'
import { firstRequest } from './flowers.js'
import type { Need } from './model.js'

export interface Asked {
  name: string
  method: string
  /** Path inside the repository, for a package. */
  path: (flower: string) => string
  body: ((flower: string) => string | Uint8Array) | undefined
  /** Headers that belong to the body. */
  headers?: Record<string, string> | undefined
  /** The path that the gate must check: it begins with the package's name, wherever that name is in the URL. undefined: all paths. */
  subject: (flower: string) => string | undefined
  need: Need
  writes: boolean
  /** The status does not reveal whether anything exists. */
  empty: boolean
  /** What the kit says about the route. */
  traits: RouteTraits
}

export function requestsFor(format: Format): Asked[] {
  const { match } = compileRoutes(format.routes)
  const file: Asked = {
    name: `${format.name} GET a file`,
    method: 'GET',
    need: 'read',
    body: undefined,
    writes: false,
    empty: false,
    traits: {},
    path: (flower) => pathOfFile(format, flower),
    subject: (flower) => below(format.name, flower),
  }
  const logins = (format.logins ?? []).map((route) => loginFor(format, route))
  // Routes that another format has, too, are tested there.
  const shared = formats.find(({ name }) => name === format.sharesRootOf)?.routes ?? []
  const own = format.routes.filter((route) => !shared.includes(route))
  const asked = [...logins, ...own.map((route) => requestFor(format, route, match))]
  return match('GET', file.path('violet')).kind === 'none' ? [...asked, file] : asked
}

/** Prefix of the checked paths for everything about a package. */
export function below(format: string, flower: string): string {
  return (kitOf(format).sample.prefix ?? '') + flower
}

export function pathOfFile({ name }: Format, flower: string): string {
  return kitOf(name).sample.file(flower)
}

/** The method and the pattern, by which a kit names the route of a request. */
export function routeOf({ name }: Pick<Asked, 'name'>): string {
  return name.slice(name.indexOf(' ') + 1)
}

/** A log-in route accepts requests from everybody, unless the credentials are in the request's headers. */
function loginFor(format: Format, route: RootRoute): Asked {
  const { method, pattern } = route
  const traits = traitsOf(format, route)
  const path = fill(format, route, 'absent')
  return {
    name: `${format.name} ${method} ${pattern}`,
    method,
    path: () => path,
    body: undefined,
    subject: () => path.slice(1),
    need: traits.need ?? 'login',
    writes: method !== 'GET' && !route.isLocal,
    empty: true,
    traits,
  }
}

function requestFor(
  format: Format,
  route: FormatRoute,
  match: ReturnType<typeof compileRoutes<FormatRoute>>['match'],
): Asked {
  const { method, pattern, writes } = route
  const traits = traitsOf(format, route)
  // The planted packages must stay, so requests that change something use a name that does not exist.
  const path = once((flower) => fill(format, route, writes ? 'absent' : flower))
  const found = match(method, path('violet'))
  if (found.kind !== 'found' || found.route !== route)
    throw unreachable(format, route, `${path('violet')} does not lead to it. Choose other values`)
  const sample = () => firstRequest(format.name, 'absent')
  const bodyOf = traits.takesSample ? () => sample()?.body ?? '' : traits.body
  const body = bodyOf && (() => bodyOf('absent'))
  const subject = (flower: string) => {
    if (route.whole) return undefined
    const asked = path(flower)
    const named = body || writes ? 'absent' : flower
    return body || asked.includes(named) ? below(format.name, named) : asked.slice(1)
  }
  return {
    name: `${format.name} ${method} ${pattern}`,
    method,
    path,
    body,
    headers: traits.takesSample && sample()?.headers,
    subject,
    need: traits.need ?? (method === 'GET' ? 'read' : method === 'DELETE' ? 'delete' : 'write'),
    writes,
    empty: traits.empty !== undefined,
    traits,
  }
}

function traitsOf({ name }: Format, { method, pattern }: FormatRoute | RootRoute): RouteTraits {
  return kitOf(name).routes.traits?.[`${method} ${pattern}`] ?? {}
}

function fill(format: Format, route: FormatRoute | RootRoute, flower: string): string {
  const values = kitOf(format.name).routes.parameters(flower)
  return route.pattern.replace(/:([A-Za-z_]\w*)\*?/g, (_, key: string) => {
    const value = values[key]
    if (value === undefined) throw unreachable(format, route, `its parameter ${key} has no value. Add one`)
    return value
  })
}

function unreachable({ name }: Format, { method, pattern }: FormatRoute | RootRoute, problem: string): Error {
  return new Error(
    `The tests cannot ask for ${method} ${pattern}: ${problem} in routes.parameters of the kit of ${name}.`,
  )
}
