/** Amounts of bytes as people read and type them. */
const UNITS = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB']
const EXACT = 10 * 1024

/** For a sentence: exact while it is short, and in units after that. */
export function amount(bytes: number): string {
  if (bytes < EXACT) return `${bytes} bytes`
  const power = Math.min(UNITS.length, Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** power).toFixed(1).replace(/\.0$/, '')} ${UNITS[power - 1]}`
}

/** Reads a size such as `500MB` or `1.5 GiB`. GB are powers of 1000; G, Gi and GiB are powers of 1024. undefined: it is no size. */
export function bytesIn(text: string): number | undefined {
  const [, number, letter = ' ', suffix = ''] = /^(\d{1,15}(?:\.\d{1,6})?)\s*(?:B?|([KMGT])(i?B?))$/i.exec(text) ?? []
  const step = suffix.toUpperCase() === 'B' ? 1000 : 1024
  const bytes = Math.round(Number(number) * step ** ' KMGT'.indexOf(letter.toUpperCase()))
  return Number.isSafeInteger(bytes) ? bytes : undefined
}
