/** The doctor's checks of what a node tells everybody at /health. They need no credentials, and work with nodes of earlier versions. */

import { z } from 'zod'
import {
  FAILURES_REMEDY,
  failuresSentence,
  INCOMPLETE_REMEDY,
  incompleteSentence,
  SHORTAGE_REMEDY,
} from '../../contract/wire/sync-policy.js'
import { checkRoundTrip, hubProblem, neighbourProblem, neighboursSchema } from './connections.js'
import { type DoctorChecks, failure, ok, orOk, warning } from './examine.js'
import { checkClock } from './machine.js'
import { addressFinding, addressProblemSchema } from './moved-primary.js'
import { isWayFaultKind, refusedTunnel, WAY_FAULTS } from './way-faults.js'

const healthShape = z.object({
  primary: z.string(),
  connection_fault: z.string().optional(),
  tunnel_refusal: z.number().optional(),
  address_problem: addressProblemSchema.optional().catch(undefined),
  peers: z.number(),
  site: z.string().nullish(),
  neighbours: neighboursSchema.optional(),
  round_trip_ms: z.number().nullish(),
  records: z.string().optional(),
  alarm: z.string().nullish(),
  disk: z.string().nullish(),
  outdated: z.string().nullish(),
  sync_warning: z.string().nullish(),
  sync_failures: z.number().default(0),
  sync_incomplete: z.number().default(0),
  stopped: z.array(z.string()).default([]),
  refused: z.array(z.string()).default([]),
  pending: z.number().default(0),
  clock_skew_seconds: z.number().optional(),
})

export const NODE_DISK = 'Free space on the disk, or lower CAIRN_CACHE_BYTES'
export const BORROWING = 'This node has not loaded all records yet, so it cannot serve without the primary'
export const CONTRADICTION =
  'If the primary was restored, stop it and run `cairn rescue --restored`. Otherwise keep the data of the node as evidence'

/** `unready`: why the node is not ready, if it is not. */
export function nodeHealthChecks(health: unknown, unready: string | undefined): DoctorChecks {
  const { primary, peers, records, alarm, disk, outdated, stopped, pending, refused, ...rest } =
    healthShape.parse(health)
  const skew = rest.clock_skew_seconds
  const isCutOff = primary !== 'reachable'
  return {
    primary: () => {
      if (rest.address_problem) return [addressFinding('This node', rest.address_problem)]
      if (!isCutOff && rest.tunnel_refusal) return [refusedTunnel(rest.tunnel_refusal)]
      if (!isCutOff) return [ok('The primary answers')]
      const waiting = pending > 0 ? `; ${pending} publishes wait for it` : ''
      const fault = isWayFaultKind(rest.connection_fault) ? WAY_FAULTS[rest.connection_fault] : undefined
      const text = `The primary cannot be reached, so this node serves only what it knows${waiting}`
      if (fault) return [warning(`${text}. ${fault.text}`, fault.remedy)]
      return [warning(text, 'Run `cairn doctor` at the primary, and check the way to its TLS port')]
    },
    clock: () =>
      skew === undefined || (isCutOff && skew === 0) ? [] : checkClock(skew * 1000, 'this node and the primary'),
    line: () => (isCutOff || typeof rest.round_trip_ms !== 'number' ? [] : [checkRoundTrip(rest.round_trip_ms)]),
    nodes: () => {
      const { site, neighbours } = rest
      const problem = neighbours && neighbourProblem('This node', site ?? undefined, neighbours)
      const alone = neighbours?.known === 0 ? `. This is the only node${site ? ' of its site' : ''}` : ''
      return orOk(
        [problem ?? [], hubProblem('This node', neighbours) ?? []].flat(),
        `Connected peers: ${peers}${alone}`,
      )
    },
    cache: () => [
      ...(rest.sync_warning ? [warning(rest.sync_warning, SHORTAGE_REMEDY)] : []),
      ...(rest.sync_failures > 0 ? [warning(failuresSentence(rest.sync_failures), FAILURES_REMEDY)] : []),
      ...(rest.sync_incomplete > 0 ? [warning(incompleteSentence(rest.sync_incomplete), INCOMPLETE_REMEDY)] : []),
    ],
    consistency: () => {
      const problems = [
        ...(alarm ? [failure(alarm, CONTRADICTION)] : []),
        ...(disk ? [failure(`${disk}: this node takes in nothing new`, NODE_DISK)] : []),
        ...(unready
          ? [failure(`It is not ready: ${unready}`, 'Wait until it has caught up; it needs the primary or a peer')]
          : []),
        ...(outdated && !unready ? [warning(`It is outdated: ${outdated}`, 'Wait until it has caught up')] : []),
        ...(records === 'borrowed' ? [warning(BORROWING, 'Keep it connected until it has loaded them')] : []),
        ...refused.map((reason) => warning('A publish under a lease is not delivered', reason)),
        ...stopped.map((key) =>
          failure(`The changes of ${key} are not applied`, 'Upgrade this node, and read its log'),
        ),
      ]
      return orOk(problems, 'The records follow the signed log')
    },
  }
}
