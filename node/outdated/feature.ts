/** How a node knows that it is outdated, and acts on that. Every request waits until this feature is started. */

import { BORROWING } from '../../protocol/process/doctor/node-health.js'
import type { KnownAdvisories } from '../../protocol/registry/advisories/known.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { Pending } from '../lease/pending.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { LogFollower } from '../news/follow.js'
import type { PushesParts } from '../pushes/feature.js'
import type { Replica } from '../replica/replica.js'
import { RecordGaps } from './gaps.js'
import { OutdatedGuard } from './guard.js'

interface OutdatedNeeds extends NodeProcessParts, NodeAccessParts, PushesParts {
  link: PrimaryLink
  pending: Pending
  replica: Replica
  removal: NodeRemoval
  follow: LogFollower
  advisories: KnownAdvisories
}

/** Setting the machine's clock must neither shorten nor prolong a wait. */
const clock: TimerClock = { ...wallClock, now: () => performance.now() }

export const outdatedFeature = nodeFeature({
  open: openOutdated,
  start: ({ gaps }) => gaps.start(),
  health: ({ gaps }) => ({ outdated: gaps.reason() ?? null }),
  unready: ({ gaps, guard, replica }) => {
    // A full disk does not end by waiting.
    const isStarting = !gaps.hasCaughtUp && replica.refusal === undefined
    // All nodes of a site get a gap at the same moment, so those that can still serve their clients stay ready.
    return isStarting || (gaps.isInLog && !guard.passesOn) ? gaps.reason() : undefined
  },
  impairment: ({ gaps, replica }) => {
    const gap = gaps.reason()
    const outdated = gap && `${gap}, and does not answer from records that may be outdated`
    if (replica.refusal)
      return `${replica.refusal}: ${outdated ?? 'this node serves what it holds, and takes in nothing new'}`
    if (outdated) return outdated
    return replica.isBorrowing ? BORROWING : undefined
  },
})

function openOutdated(parts: OutdatedNeeds): { gaps: RecordGaps; guard: OutdatedGuard } {
  const { settings, program, own, link, pending, replica, removal, follow, life } = parts
  const gaps = new RecordGaps({
    replica,
    link,
    removal,
    lists: parts.advisories.lists,
    ask: (signal) => follow.askPrimary(signal),
    clock,
    wallMs: () => Date.now(),
  })
  life.onClose(() => gaps.close())
  const guard = new OutdatedGuard({
    gaps,
    replica,
    link,
    removal,
    forward: parts.forwarding,
    holds: parts.holds,
    holdsAll: () => own.current.repositories.includes('*'),
    hasPending: ({ scope }) => pending.moving.some((entry) => entry.scope === scope),
    anonymous: settings.anonymous,
    recordsDownloads: program.buildStep !== undefined,
    clock,
  })
  return { gaps, guard }
}
