/**
 * References stand for texts that are kept outside a configuration file: `{env: NAME}` and `{file: PATH}`. Only the program that reads the
 * files resolves them (files.ts). The primary looks them up in the request, and never in its own environment or on its disk.
 */
import { z } from 'zod'
import { isFieldValues } from '../../../protocol/rest/resources/section.js'

const or_stored = z.boolean().optional().meta({ description: 'If it is not set, the registry keeps its value' })
export const referenceShape = z.union([
  z.strictObject({ env: z.string().min(1), or_stored }),
  z.strictObject({ file: z.string().min(1), or_stored }),
])
export type ValueReference = z.output<typeof referenceShape>
export type ValuePath = (string | number)[]

export const HIDDEN = '(secret)'
const MAX_DEPTH = 20

/** The key in a request's `references`. */
export function referenceKey(reference: ValueReference): string {
  return 'env' in reference ? `env:${reference.env}` : `file:${reference.file}`
}

export function referencesIn(value: unknown, path: ValuePath = []): { path: ValuePath; reference: ValueReference }[] {
  if (typeof value !== 'object' || value === null || path.length > MAX_DEPTH) return []
  const reference = 'env' in value || 'file' in value ? referenceShape.safeParse(value).data : undefined
  if (reference) return [{ path, reference }]
  return Object.entries(value).flatMap(([name, inner]) =>
    typeof inner === 'object' ? referencesIn(inner, [...path, Array.isArray(value) ? Number(name) : name]) : [],
  )
}

export function valueAt(value: unknown, path: ValuePath): unknown {
  return path.reduce((inner, step) => (Object.hasOwn(Object(inner), step) ? Object(inner)[step] : undefined), value)
}

/** A copy in which the value at the path, if there is one, is replaced. */
export function replacedAt<T>(value: T, [step, ...rest]: ValuePath, replacement: unknown): T {
  if (value === undefined || value === null) return value
  if (step === undefined) return replacement as T
  if (Array.isArray(value)) return value.map((one, i) => (i === step ? replacedAt(one, rest, replacement) : one)) as T
  if (!isFieldValues(value) || !Object.hasOwn(value, step)) return value
  return { ...value, [step]: replacedAt(value[step], rest, replacement) }
}
