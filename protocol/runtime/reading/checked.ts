/**
 * Checks a value from outside against a schema, and stops at its first complaints. `safeParse` would collect one for each wrong entry, which
 * takes gigabytes for a list of some millions.
 */
import { z } from 'zod'

export type CheckedValue<T> = { data: T; problems?: undefined } | { data?: undefined; problems: string[] }

const MOST_PROBLEMS = 3
/** A value with at most this many parts is checked whole, so that people learn of several mistakes at once. */
const FEW_PARTS = 1000

/** Each problem names its place, as in 'modules.0: Invalid input'. `top` is the name of the place of the value itself. */
export function checked<T>(schema: z.ZodType<T>, value: unknown, top = ''): CheckedValue<T> {
  // This is what `safeParse` calls, which offers no way to stop early and words every complaint.
  const context = { async: false, abortEarly: !isSmall(value) }
  const result = schema._zod.run({ value, issues: [] }, context)
  if (result instanceof Promise) throw new z.core.$ZodAsyncError()
  if (result.issues.length === 0) return { data: result.value as T }
  const problems = result.issues.slice(0, MOST_PROBLEMS).map((raw) => {
    const { path, message } = z.core.util.finalizeIssue(raw, context, z.config())
    const at = path.map(String).join('.') || top
    return at === '' ? message : `${at.slice(0, 100)}: ${message}`
  })
  return { problems }
}

function isSmall(value: unknown): boolean {
  const parts = [value]
  for (const part of parts) {
    if (typeof part !== 'object' || part === null) continue
    const inner: unknown[] = Array.isArray(part) ? part : Object.values(part)
    if (parts.length + inner.length > FEW_PARTS) return false
    parts.push(...inner)
  }
  return true
}
