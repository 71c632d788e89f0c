/**
 * Routes and fields of REST that have been renamed. A former name keeps working, and OpenAPI marks it as deprecated: replies have a field
 * under both names, and requests may use either.
 */
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'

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
 * The field in which a document that can be sent back repeats its renamed fields. A client edits only the name that it knows, and this
 * copy shows which name that was. The stored value cannot show it, because it changes when the document is sent for the first time.
 */
export const asReadField = {
  as_read: z.record(z.string(), z.unknown()).optional().meta({
    description:
      'The renamed fields as they were read. Send it back unchanged: it shows which of the two names of a field you edited',
  }),
}

/** Like `withFormerFields`, for a document that clients edit and send back. */
export function withFormerFieldsAsRead<T extends object, N extends Record<string, string>>(
  names: N,
  document: T,
): T & FormerFields<T, N> & { as_read: Record<string, unknown> } {
  const renamed = Object.entries(document).filter(([field]) => names[field])
  return { ...withFormerFields(names, document), as_read: Object.fromEntries(renamed) }
}

/** Leaves one name of each field: the one that the client edited. Throws `invalid` if that cannot be told and the values differ. */
export function withEditedNames<T extends object>(names: Record<string, string>, given: T): T {
  const fields = new Map<string, unknown>(Object.entries(given))
  const asRead = asReadField.as_read.parse(fields.get('as_read'))
  fields.delete('as_read')
  for (const [current, former] of Object.entries(names)) {
    if (!fields.has(current) || !fields.has(former)) continue
    const isUnedited = (name: string) => isDeepStrictEqual(fields.get(name), asRead?.[current])
    if (isUnedited(current) || isDeepStrictEqual(fields.get(current), fields.get(former))) fields.delete(current)
    else if (isUnedited(former)) fields.delete(former)
    else
      throw new RegistryError('invalid', `${former} is the former name of ${current}, but their values differ`, {
        code: 'body_invalid',
      })
  }
  return Object.fromEntries(fields) as T
}

/** Gives every field its current name. Throws like `withEditedNames`. */
export function withCurrentNames<T extends object>(names: Record<string, string>, given: T): T {
  const currentNames = new Map(Object.entries(names).map(([current, former]) => [former, current]))
  const fields = Object.entries(withEditedNames(names, given))
  return Object.fromEntries(fields.map(([name, value]) => [currentNames.get(name) ?? name, value])) as T
}
