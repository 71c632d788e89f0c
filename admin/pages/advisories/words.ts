/** How pages name and mark advisories. */
import type { z } from 'zod'
import type { affectedVersionShape, severityShape } from '../../../protocol/rest/shapes/advisories.js'
import { type Content, type Html, html } from '../../html.js'
import { moment } from '../../table.js'

export type ShownSeverity = z.output<typeof severityShape>
type ShownFinding = Pick<z.output<typeof affectedVersionShape>, 'state' | 'excepted_until'>

export const ADVISORIES = '/advisories'
export const ADVISORY_SETTINGS = '/admin/advisories'

const TONES: Record<ShownSeverity, string> = {
  malware: ' bad',
  critical: ' bad',
  high: ' bad',
  moderate: ' wait',
  low: '',
  unknown: '',
}

export function advisoryPath(id: string): string {
  return `${ADVISORIES}/${encodeURIComponent(id)}`
}

export function advisoryLink(id: string): Html {
  return html`<a href="${advisoryPath(id)}">${id}</a>`
}

/** `before`: text in front of the severity, such as a count. */
export function severityTag(severity: ShownSeverity, before = ''): Html {
  return html`<span class="tag${TONES[severity]}">${before}${severity === 'unknown' ? 'not rated' : severity}</span>`
}

export function findingInWords({ state, excepted_until }: ShownFinding): Content {
  if (state === 'blocked') return html`<span class="tag bad">blocked</span>`
  if (state === 'excepted') return html`Allowed until ${moment(excepted_until)}`
  return state === 'affected' ? 'Affected, not blocked' : 'May be affected'
}

export const UNDECIDED_HINT =
  '“May be affected”: the advisory or the version cannot be evaluated, or releases of the distribution differ and none is set for the repository. Such versions are not blocked.'
