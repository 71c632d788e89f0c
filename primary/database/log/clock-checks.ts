/** What the doctor and the log say about leaps of the primary's clock (clock.ts). */

import type { LeaseRecord } from '../../../protocol/contract/records/fleet.js'
import { advice, type Diagnosis, failure, timeSpan, warning } from '../../../protocol/process/doctor/examine.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PrimaryClock } from './clock.js'

const DAY_MS = 86_400_000

export const LEAP_REMEDY = 'Set the clock. If it is right, run `cairn log confirm-clock`'

export function leapSentence(leapMs: number): string {
  const leap = `${timeSpan(Math.abs(leapMs))} ${leapMs > 0 ? 'forwards' : 'backwards'}`
  return `The primary's clock has leapt ${leap}. Cairn goes on from the time before, and deletes nothing by age`
}

export function checkLeaps(clock: PrimaryClock, metadata: Pick<Metadata, 'accessAll'>): Diagnosis[] {
  const { leapMs, disputedMs, pausedUntilMs } = clock
  if (leapMs !== 0) return [failure(leapSentence(leapMs), LEAP_REMEDY)]
  if (disputedMs !== 0) {
    const text = `The primary's clock has skipped ${timeSpan(disputedMs)}, and those of most nodes have not. Nothing is deleted by age`
    return [failure(text, LEAP_REMEDY)]
  }
  const found: Diagnosis[] = []
  if (pausedUntilMs !== undefined) {
    const until = new Date(pausedUntilMs).toISOString()
    const text = `The primary was off for long, or its clock has leapt, so nothing is deleted by age until ${until}`
    found.push(advice(text, LEAP_REMEDY))
  }
  const tomorrow = new Date(clock.nowMs() + DAY_MS).toISOString()
  for (const { id, name, user, use, createdAt, expiresAt } of metadata.accessAll('token'))
    if (use === 'api' && expiresAt !== undefined && createdAt > tomorrow)
      found.push(
        warning(
          `The token ${name} of ${user} was made while the clock was wrong, and is valid until ${expiresAt}`,
          `Replace it, and run \`cairn token revoke ${id}\``,
        ),
      )
  const leases = metadata.accessAll('lease')
  const now = new Date(clock.nowMs()).toISOString()
  for (const lease of leases) {
    const isCutShort = lease.closed !== undefined && lease.closed.at > tomorrow && lease.until > now
    if (isCutShort && !leases.some((other) => replaces(other, lease)))
      found.push(
        warning(
          `The lease ${lease.id} was closed while the clock was wrong, although it was to last until ${lease.until}`,
          'Make a new one with `cairn lease create`',
        ),
      )
  }
  return found
}

function replaces(other: LeaseRecord, { node, scope, prefixes }: LeaseRecord): boolean {
  const hasNames = prefixes.every((prefix) => other.prefixes.some((start) => prefix.startsWith(start)))
  return !other.closed && other.node === node && other.scope === scope && hasNames
}
