/** For JSON that no endpoint describes, such as a file or a line of a log. Replies of REST have types (routes.ts). */

/** A JSON object, or an empty object for any other value. */
export function record(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {}
}
