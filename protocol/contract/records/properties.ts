/**
 * Properties of an artifact: short texts by name. They are stored in the version's own entry (`meta`) under `_cairn`, so that they are
 * replicated, restored and removed with it. Package clients ignore fields that begin with an underscore.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'

export type Properties = Record<string, string>

export const propertyChanges = z
  .record(
    z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, 'a name is 1 to 100 of A-Z, a-z, 0-9, ".", "_" and "-"'),
    z.string().max(4096).nullable(),
  )
  .meta({ description: 'null removes one' })

const MAX_PROPERTIES = 100
const FIELD = '_cairn'
const stored = z.object({ [FIELD]: z.object({ properties: z.record(z.string(), z.string()) }) })

/** Empty if there are none, or if the entry is not a JSON object. */
export function readProperties(meta: string): Properties {
  // Avoids parsing: most entries have no properties, and some entries are large.
  if (!meta.includes(`"${FIELD}"`)) return {}
  return stored.safeParse(jsonIn(meta)).data?.[FIELD].properties ?? {}
}

/** An entry with the same properties, and nothing else. */
export function onlyProperties(meta: string): string {
  const properties = readProperties(meta)
  return Object.keys(properties).length === 0 ? '' : JSON.stringify({ [FIELD]: { properties } })
}

/** Returns the entry with changed properties. Everything else in it stays the same. */
export function writeProperties(meta: string, changes: Record<string, string | null>): string {
  const entry = meta === '' ? {} : jsonIn(meta)
  if (typeof entry !== 'object' || entry === null || Array.isArray(entry))
    throw new RegistryError('unsupported', 'Files of this format cannot have properties')
  const properties = new Map(Object.entries(readProperties(meta)))
  for (const [name, value] of Object.entries(changes)) {
    if (value === null) properties.delete(name)
    else properties.set(name, value)
  }
  if (properties.size > MAX_PROPERTIES)
    throw new RegistryError('invalid', `An artifact has at most ${MAX_PROPERTIES} properties`)
  const { [FIELD]: _, ...rest } = entry as Record<string, unknown>
  return JSON.stringify(
    properties.size === 0 ? rest : { ...rest, [FIELD]: { properties: Object.fromEntries(properties) } },
  )
}

/** The name that a property of another registry has here. */
export function propertyName(given: string): string {
  const name = given.replace(/[^A-Za-z0-9._-]/g, '_').slice(0, 99)
  return /^[A-Za-z0-9]/.test(name) ? name : `x${name}`
}
