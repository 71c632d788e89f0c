/** A copy of a value that is kept for long. A part of a string keeps the whole string in memory, which its copy does not. */
export function detached<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T
}
