/**
 * A trust rule maps workloads of an issuer (jobs of a CI system, pods of a cluster) to an account, with limited scopes. All
 * claims that the rule names must match. A rule that names the owner's id cannot be exploited by someone who takes over the
 * owner's name.
 */
import type { JWTPayload } from 'jose'
import type { z } from 'zod'
import type { trustRule } from '../../../protocol/rest/shapes/trust.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'

export type TrustRule = z.output<typeof trustRule>

/** Explains in one sentence why the rule does not admit the workload; undefined if it does. */
export function refusal(rule: TrustRule, claims: JWTPayload): string | undefined {
  for (const [name, wanted] of Object.entries(rule.claims)) {
    const value = textOf(claims[name])
    if (value === undefined || !matchesAny([wanted].flat(), value)) return `its ${name} is another one`
  }
  if (!rule.allow_pull_requests && isOfPullRequest(claims)) return 'it runs for a pull request'
  return undefined
}

function textOf(value: unknown): string | undefined {
  if (typeof value === 'string') return value
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : undefined
}

/** GitHub sends `event_name`, GitLab sends `pipeline_source`. In a reusable workflow of Forgejo, only the refs tell. */
export function isOfPullRequest({ event_name, pipeline_source, sub, ref, head_ref }: JWTPayload): boolean {
  if (textOf(head_ref) || textOf(ref)?.startsWith('refs/pull/')) return true
  if (typeof event_name === 'string' && event_name.startsWith('pull_request')) return true
  if (pipeline_source === 'merge_request_event' || pipeline_source === 'external_pull_request_event') return true
  return typeof sub === 'string' && sub.endsWith(':pull_request')
}
