/** The days by which the history of usage is kept. They begin at midnight in UTC. */
export const DAY_MS = 86_400_000
/** The history has a figure for each day of this period. */
export const KEPT_DAYS = 400

/** For example '2027-01-08'. */
export function dayAt(ms: number, daysBefore = 0): string {
  return new Date(ms - daysBefore * DAY_MS).toISOString().slice(0, 10)
}

/** The oldest first. The last one is today. */
export function daysUpTo(nowMs: number, length: number): string[] {
  return Array.from({ length }, (_, i) => dayAt(nowMs, length - 1 - i))
}
