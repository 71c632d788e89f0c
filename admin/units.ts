/** Numbers with units, for people to read. A line never breaks between the two. */
const JOINT = '\u00a0'
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

export function bytes(count: number): string {
  if (count < 0) return `−${bytes(-count)}`
  let value = count
  let unit = 0
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)}${JOINT}${UNITS[unit] ?? ''}`
}

/** For example '3 min'; only the largest unit is shown. */
export function duration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 60) return `${seconds}${JOINT}s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)}${JOINT}min`
  if (seconds < 2 * 86_400) return `${Math.floor(seconds / 3600)}${JOINT}h`
  return `${Math.floor(seconds / 86_400)}${JOINT}days`
}

/** For example '4 h 28 min'; the two largest units are shown. */
export function lengthOfTime(ms: number): string {
  const unitMs = ms < 3_600_000 ? 0 : ms < 2 * 86_400_000 ? 3_600_000 : 86_400_000
  const restMs = unitMs && ms % unitMs
  return restMs < Math.max(60_000, unitMs === 86_400_000 ? 3_600_000 : 0)
    ? duration(ms)
    : `${duration(ms)} ${duration(restMs)}`
}

/** For example '0.4 ms', '35 ms' or '1.2 s'. */
export function milliseconds(ms: number): string {
  if (ms >= 999.5) return `${Number((ms / 1000).toFixed(1))}${JOINT}s`
  return `${Number(ms.toFixed(ms < 10 ? 1 : 0))}${JOINT}ms`
}

/** `share`: from 0 to 1. It is rounded down, so that only the whole is 100 %. */
export function percent(share: number): string {
  return `${Math.floor(100 * share + 1e-9)}${JOINT}%`
}

export function count(value: number, noun: string, plural = `${noun}s`): string {
  return `${grouped(value)} ${value === 1 ? noun : plural}`
}

/** For example '12,345'. `toLocaleString` would load data about languages first, which delays the first page by 75 ms. */
export function grouped(value: number): string {
  return String(value).replace(/\B(?<!\.\d*)(?=(?:\d{3})+(?!\d))/g, ',')
}
