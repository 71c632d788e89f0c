/**
 * Routes and fields of REST that have been renamed. A former name keeps working, and OpenAPI marks it as deprecated: replies have a field
 * under both names, and requests may use either.
 */
import type { z } from 'zod'
import { RegistryError } from '../errors.js'
import type { ApiEndpoint } from './endpoint.js'

type FormerFields<T, N> = { [K in keyof N & keyof T as N[K] & string]?: T[K] }
type FormerSchemas<S extends z.ZodRawShape, N> = { [K in keyof N & keyof S as N[K] & string]: z.ZodOptional<S[K]> }

// In these tables, the key is the current name of a field and the value its former name.
export const FORMER_RULE_NAMES = {
  minimum_age_days: 'cooldown_days',
  minimum_age_exceptions: 'cooldown_exceptions',
  quarantine_new_versions: 'hold_new_versions',
} as const
export const FORMER_PUBLISH_NAMES = { quarantine_reason: 'held' } as const
export const FORMER_BUILD_NAMES = { inputs: 'took' } as const
export const FORMER_UNBLOCK_NAMES = { unblocked_images: 'released_images' } as const

/** The endpoint at its current and its former route. The audit trail records both under the former name, which people filter by. */
export function withFormerRoute(current: ApiEndpoint, name: string, path: string): ApiEndpoint[] {
  const summary = `The former route of ${current.method} ${current.path}`
  return [
    { ...current, auditAction: name },
    { ...current, name, path, summary, isDeprecated: true },
  ]
}

/** Adds a deprecated, optional field for each renamed field of an object's schema. */
export function withFormerSchemas<S extends Record<string, z.ZodType>, N extends Record<string, string>>(
  names: N,
  shape: S,
): S & FormerSchemas<S, N> {
  const former = Object.entries(names).flatMap(([current, name]) => {
    const schema = shape[current]?.optional().meta({ deprecated: true, description: `The former name of ${current}` })
    return schema ? [[name, schema]] : []
  })
  return { ...shape, ...Object.fromEntries(former) }
}

/** Repeats the renamed fields of a reply under their former names. */
export function withFormerFields<T extends object, N extends Record<string, string>>(
  names: N,
  reply: T,
): T & FormerFields<T, N> {
  const former = Object.entries(reply).flatMap(([field, value]) => (names[field] ? [[names[field], value]] : []))
  return { ...reply, ...Object.fromEntries(former) }
}

/**
 * Gives every field its current name. Throws `invalid` if the two names of a field have different values. A request that sends back a whole
 * document must be reduced to its changed fields first, since a client changes only the name that it knows.
 */
export function withCurrentNames<T extends object>(names: Record<string, string>, given: T): T {
  const fields = new Map<string, unknown>(Object.entries(given))
  for (const [current, former] of Object.entries(names)) {
    if (!fields.has(former)) continue
    if (fields.has(current) && JSON.stringify(fields.get(current)) !== JSON.stringify(fields.get(former)))
      throw new RegistryError('invalid', `${former} is the former name of ${current}, but their values differ`, {
        code: 'body_invalid',
      })
    fields.set(current, fields.get(former))
    fields.delete(former)
  }
  return Object.fromEntries(fields) as T
}
