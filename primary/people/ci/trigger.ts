/**
 * Reads from the token of GitHub, Forgejo or GitLab whose code a job runs. The ref alone does not tell: `pull_request_target` and comments run
 * under the ref of the main branch, and a fork's branch may be called `main`. So only listed events count as the branch's own.
 */
import type { JWTPayload } from 'jose'
import type { JobTrigger } from '../../../protocol/contract/records/workload.js'
import { isOfPullRequest } from './rule.js'

/** These run the code of their ref, and only people who may push there can cause them. */
const OWN_EVENTS = ['push', 'schedule', 'workflow_dispatch', 'web', 'release']
const LONGEST_TEXT = 255

/** undefined: the token names no event. */
export function triggerOf(claims: JWTPayload): JobTrigger | undefined {
  const text = (...names: string[]) => {
    const value = names.map((name) => claims[name]).find((one) => one !== undefined)
    return typeof value === 'number' || (typeof value === 'string' && value.length <= LONGEST_TEXT) ? String(value) : ''
  }
  const event = text('event_name', 'pipeline_source')
  if (event === '' && !isOfPullRequest(claims)) return undefined
  const repository = text('repository_id', 'project_id', 'repository', 'project_path')
  const ref = text('ref_path', 'ref')
  const kind = repository === '' || ref === '' ? 'other' : kindOf(event, ref, text('ref_type'))
  return { kind, repository, ref }
}

function kindOf(event: string, ref: string, refType: string): JobTrigger['kind'] {
  if (event === 'merge_request_event' || (event === 'pull_request' && ref.startsWith('refs/pull/'))) return 'change'
  if (!OWN_EVENTS.includes(event)) return 'other'
  if (refType === 'tag' || ref.startsWith('refs/tags/')) return 'tag'
  return ref.startsWith('refs/heads/') && event !== 'release' ? 'branch' : 'other'
}
