/** Reads values from the claims that a provider makes about a user. */

/** Looks up a claim by its name or, if there is none, by a dotted path such as `realm_access.roles`. */
export function claimAt(claims: Readonly<Record<string, unknown>>, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path]
  let value: unknown = claims
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined
    value = (value as Record<string, unknown>)[name]
  }
  return value
}

/** Returns '' for anything but a string. */
export function textAt(claims: Readonly<Record<string, unknown>>, path: string): string {
  const value = claimAt(claims, path)
  return typeof value === 'string' ? value : ''
}

/**
 * Whether the provider has left a claim out of the token because it is too long. Providers mark this as in OpenID Connect
 * Core, section 5.6.2, or, in the case of Entra ID, with a claim of their own.
 */
export function isOmitted(claims: Readonly<Record<string, unknown>>, name: string): boolean {
  if (claimAt(claims, name) !== undefined) return false
  const isElsewhere = [name, name.split('.', 1)[0] ?? name].some((one) =>
    Object.hasOwn(Object(claims._claim_names), one),
  )
  return isElsewhere || (name === 'groups' && String(claims.hasgroups) === 'true')
}

export function textsAt(claims: Readonly<Record<string, unknown>>, path: string): string[] {
  return [claimAt(claims, path)].flat().filter((value) => typeof value === 'string')
}
