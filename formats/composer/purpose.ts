/**
 * Why Composer asks for advisories. An audit must fail rather than miss one. But an update asks the same service, and when that fails,
 * Composer forgets all advisories of the repository and installs vulnerable versions; 2.9.0 and 2.9.1 give up instead. Only the User-Agent
 * tells the two apart, from version 2.10.2 on. It chooses the form of an answer, and gives no access to anything.
 */

import { hasUpstream } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'

/** `strict`: an incomplete answer must fail. `update`: it must not. `unknown`: the request may be either. */
export type AdvisoryPurpose = 'strict' | 'update' | 'unknown'

export function purposeOf(call: RouteCall<unknown>): AdvisoryPurpose {
  const agent = call.request.headers.get('user-agent') ?? ''
  const [, written] = /^Composer\/(\d{1,3}\.\d{1,3}\.\d{1,3})/.exec(agent) ?? []
  if (written === undefined) return 'unknown'
  const version = written.split('.').reduce((sum, part) => sum * 1000 + Number(part), 0)
  // Earlier versions block nothing.
  if (version < 2_009_000) return 'strict'
  // Where nobody knows any advisory, a failure loses nothing, and keeps the audit after an update from passing.
  if (version >= 2_009_002 && !hasUpstream(call.repository) && !call.audit({ allowsGap: true })) return 'strict'
  if (!agent.includes('; cmd:')) return 'unknown'
  return /[:,]update\)/.test(agent) ? 'update' : 'strict'
}

export function isComposer({ request }: RouteCall<unknown>): boolean {
  return request.headers.get('user-agent')?.startsWith('Composer/') === true
}
