/**
 * Finds the route for a method and a decoded path. Routes are tried in order; HEAD uses the routes of GET. Independent of formats: any
 * object with a method, a pattern and parameter patterns can be routed.
 */
export interface Routable {
  readonly method: string
  /**
   * For example '/:package/-/:file', '/@:scope/:name' or '/v2/:name*' + '/tags'. A parameter matches one segment; with '*', any number of
   * segments.
   */
  readonly pattern: string
  /** Pattern of a parameter, without anchors and flags. Default: one segment. */
  readonly params: Readonly<Record<string, RegExp>>
}

export type RouteMatch<R extends Routable> =
  | { kind: 'found'; route: R; params: Record<string, string> }
  /** The path exists, but not with this method: answer 405 with these methods in Allow. */
  | { kind: 'method'; allow: string[] }
  | { kind: 'none' }

export interface RouteMatcher<R extends Routable> {
  /** `path`: decoded, relative to where the routes are mounted, beginning with '/'. */
  match(method: string, path: string): RouteMatch<R>
  /** Like `match`, but does not look for other methods. */
  find(method: string, path: string): RouteMatch<R> | undefined
}

export function compileRoutes<R extends Routable>(routes: readonly R[]): RouteMatcher<R> {
  const compiled = routes.map(compileRoute)
  const byMethod = new Map<string, Compiled<R>[]>()
  for (const each of compiled) append(byMethod, each.route.method, each)
  const find = (method: string, path: string) => first(byMethod.get(method === 'HEAD' ? 'GET' : method) ?? [], path)
  return {
    find,
    match(method, path) {
      const found = find(method, path)
      if (found !== undefined) return found
      const allow = allowed(compiled, path)
      return allow.length === 0 ? { kind: 'none' } : { kind: 'method', allow }
    },
  }
}

interface Compiled<R> {
  route: R
  /** The literal beginning of the pattern. It rules out most paths without running the expression. */
  prefix: string
  names: string[]
  expression: RegExp
}

function first<R extends Routable>(candidates: Compiled<R>[], path: string): RouteMatch<R> | undefined {
  for (const { route, prefix, names, expression } of candidates) {
    if (!path.startsWith(prefix)) continue
    const groups = expression.exec(path)?.groups
    if (groups === undefined) continue
    const params: Record<string, string> = {}
    names.forEach((name, index) => {
      params[name] = groups[`p${index}`] ?? ''
    })
    return { kind: 'found', route, params }
  }
  return undefined
}

function allowed<R extends Routable>(compiled: Compiled<R>[], path: string): string[] {
  const methods = new Set<string>()
  for (const { route, expression } of compiled) if (expression.test(path)) methods.add(route.method)
  if (methods.has('GET')) methods.add('HEAD')
  return [...methods].sort()
}

function compileRoute<R extends Routable>(route: R): Compiled<R> {
  const names: string[] = []
  const source = route.pattern.replace(/:([A-Za-z_]\w*)(\*?)|[^:]+|:/g, (part, name?: string, star?: string) => {
    if (name === undefined) return RegExp.escape(part)
    const grammar = route.params[name]
    if (grammar !== undefined && grammar.flags !== '')
      throw new Error(`The grammar of :${name} in ${route.pattern} has flags`)
    names.push(name)
    // Groups are named by position, so that groups inside a parameter's own pattern do not shift them.
    return `(?<p${names.length - 1}>${grammar?.source ?? (star ? '.*' : '[^/]+')})`
  })
  const prefix = route.pattern.split(':', 1)[0] ?? ''
  // The empty group makes `groups` exist even for patterns without parameters.
  return { route, prefix, names, expression: new RegExp(`^(?<whole>)${source}$`, 's') }
}

function append<K, V>(map: Map<K, V[]>, key: K, value: V): void {
  const list = map.get(key)
  if (list === undefined) map.set(key, [value])
  else list.push(value)
}
