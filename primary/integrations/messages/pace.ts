/**
 * Computes when a recipient gets the next message. Events are collected until they pause, so that a burst becomes one message. Messages in
 * quick succession are spaced further and further apart, so that an import that lasts hours causes only a few.
 */
import { LONGEST_RETRY_MS } from '../../events/work-loop.js'
import type { WaitingRecipient } from './backlog.js'

type RecipientTimes = Pick<WaitingRecipient, 'firstAt' | 'lastAt' | 'sentAt' | 'streak' | 'retryAt'>

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS
/** A burst is over after this silence. */
const QUIET_MS = 20_000
/** A burst that does not end is reported after this time. */
const LONGEST_BURST_MS = 5 * MINUTE_MS
/** The least time after the first, second and third message of a streak. Later ones are an hour apart. */
const GAPS_MS = [MINUTE_MS, 5 * MINUTE_MS, 20 * MINUTE_MS]
/** A streak ends when nothing happens for this long after a message. */
const CALM_MS = 15 * MINUTE_MS

/** `dailyAt`: the hour of a daily summary, in UTC. */
export function dueMs(recipient: RecipientTimes, dailyAt: number | undefined): number {
  const { firstAt, lastAt, sentAt, retryAt } = recipient
  if (retryAt) return retryAt.getTime()
  if (dailyAt !== undefined) return nextMs(dailyAt, Math.max(firstAt.getTime(), sentAt?.getTime() ?? 0))
  const gatheredMs = Math.min(lastAt.getTime() + QUIET_MS, firstAt.getTime() + LONGEST_BURST_MS)
  const streak = streakOf(recipient)
  if (streak === 0 || !sentAt) return gatheredMs
  return Math.max(gatheredMs, sentAt.getTime() + (GAPS_MS[streak - 1] ?? HOUR_MS))
}

/** Like `dueMs`, but a message is due at once if its wait is longer than any can be: its times were stored while the clock was ahead. */
export function credibleDueMs(recipient: RecipientTimes, dailyAt: number | undefined, nowMs: number): number {
  const atMs = dueMs(recipient, dailyAt)
  const longestMs = recipient.retryAt ? LONGEST_RETRY_MS : dailyAt === undefined ? HOUR_MS : DAY_MS
  // The extra minute allows for a small step of the clock.
  return atMs - nowMs > longestMs + MINUTE_MS ? 0 : atMs
}

/** The length of the streak that the next message would continue. */
export function streakOf({ firstAt, sentAt, streak }: RecipientTimes): number {
  return sentAt && firstAt.getTime() - sentAt.getTime() < CALM_MS ? streak : 0
}

function nextMs(hour: number, afterMs: number): number {
  const offsetMs = hour * HOUR_MS
  return (Math.floor((afterMs - offsetMs) / DAY_MS) + 1) * DAY_MS + offsetMs
}
