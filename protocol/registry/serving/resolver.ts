/** Finds the repository, the format and the route that an address means. */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { FormatRoute } from '../../format/route.js'
import { parsePath } from '../../http/path.js'
import type { HttpRequest } from '../../http/request.js'
import { compileRoutes, type RouteMatcher } from '../../http/route.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { RepositoryAddress } from './url-forms.js'

/** What a request is about. */
export interface RequestTarget {
  record: RepositoryRecord
  format: Format
  /** Decoded, with a leading slash, inside the repository. */
  path: string
  /** undefined: the path is that of a plain file. */
  route: FormatRoute | undefined
  /** The methods that the path offers, when the request uses another one. */
  allow: string[] | undefined
  params: Record<string, string>
  /** The virtual repository that the client has addressed, if `record` is the member that takes its publishes. */
  through?: RepositoryRecord
}

/** The package or path that the gate decides about; undefined: the whole repository. */
export function subjectOf({ route, params, path }: RequestTarget): string | undefined {
  return route?.whole ? undefined : (route?.subject?.(params) ?? path.slice(1))
}

export class Resolver {
  readonly #metadata: Pick<Metadata, 'repository'>
  readonly #formats: ReadonlyMap<string, { format: Format; matcher: RouteMatcher<FormatRoute> }>

  constructor(metadata: Pick<Metadata, 'repository'>, formats: readonly Format[]) {
    this.#metadata = metadata
    this.#formats = new Map(formats.map((format) => [format.name, { format, matcher: compileRoutes(format.routes) }]))
  }

  format(name: string): Format | undefined {
    return this.#formats.get(name)?.format
  }

  /** The format that the address itself names, as `/npm/KEY/…` does. */
  formatNamedBy(address: RepositoryAddress): Format | undefined {
    return this.format(address.format ?? '')
  }

  /** undefined: there is no such repository, or it has another format. Throws `invalid` for a malformed path. */
  resolve(request: HttpRequest, address: RepositoryAddress): RequestTarget | undefined {
    const method = request.method === 'HEAD' ? 'GET' : request.method
    const { path: written } = parsePath(address.rest)
    const record = this.#metadata.repository(address.key)
    const entry = record && this.#formats.get(record.format)
    if (!record || !entry || !leadsTo(address, entry.format)) return undefined
    const path = entry.format.ownPath?.(written, record, method) ?? written
    const { route, allow, params } = routeOf(entry.matcher, method, path)
    return { record, format: entry.format, path, route, allow, params }
  }
}

export function leadsTo({ format, isAtRoot }: RepositoryAddress, { name, sharesRootOf }: Format): boolean {
  return format === undefined || format === name || (isAtRoot === true && format === sharesRootOf)
}

/** A GET that matches no route asks for a plain file. */
function routeOf(
  matcher: RouteMatcher<FormatRoute>,
  method: string,
  path: string,
): Pick<RequestTarget, 'route' | 'allow' | 'params'> {
  const found = method === 'GET' ? matcher.find(method, path) : matcher.match(method, path)
  if (found?.kind === 'found') return { route: found.route, allow: undefined, params: found.params }
  const offered = found?.kind === 'method' ? found.allow : ['GET', 'HEAD']
  return { route: undefined, allow: method === 'GET' ? undefined : offered, params: {} }
}
