/** Why nobody can get a version, as REST says it. */
import type { z } from 'zod'
import type { VersionRefusal } from '../../format/reason.js'
import type { refusalShape } from '../shapes/explanation.js'

export function refusalJson({ rule, reason, untilMs }: VersionRefusal): z.input<typeof refusalShape> {
  // REST leaves out what grants deny, so only the routes of formats meet the rule `access`.
  return {
    rule: rule === 'access' ? 'blocked' : rule,
    reason,
    until: untilMs === undefined ? null : new Date(untilMs).toISOString(),
  }
}
