const HIGH = /[\ud800-\uffff]/

/** Compares by UTF-8 bytes, as stores order their keys. JavaScript orders strings differently only where they have surrogate pairs. */
export function byBytes(a: string, b: string): number {
  if (a === b) return 0
  return HIGH.test(a) || HIGH.test(b) ? Buffer.compare(Buffer.from(a), Buffer.from(b)) : a < b ? -1 : 1
}
