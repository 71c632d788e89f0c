/** For code that must not wait: the value if it is there already. Otherwise undefined, and whoever asks again and waits gets any error. */
export function atOnce<T extends string | number>(value: T | Promise<T>): T | undefined {
  if (typeof value !== 'object') return value
  value.catch(() => undefined)
  return undefined
}
