import type { PrimaryApiOptions } from '../../primary/rest.js'

/** Combines a few real parts into an object with many; all other properties may only be passed on. */
export function over(real: object): object {
  const unused: object = new Proxy(() => unused, { get: (_, name) => (name === Symbol.iterator ? undefined : unused) })
  return new Proxy(real, { get: (target, name) => Reflect.get(target, name) ?? unused })
}

/** Parts for `primaryEndpoints`, some of which are taken apart before any endpoint is called. */
export function apiParts(real: object): PrimaryApiOptions {
  return over({ accounts: over({}), upstreams: over({}), plugins: over({}), ...real }) as PrimaryApiOptions
}
