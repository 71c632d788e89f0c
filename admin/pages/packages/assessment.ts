/** How pages show the assessment of a version: as a badge in lists, and with its findings and gaps on the version's own page. */
import type { z } from 'zod'
import { assessmentShape, type BriefAssessment } from '../../../protocol/rest/shapes/assessment.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { moment, row, table } from '../../table.js'
import { count } from '../../units.js'
import { advisoryLink, severityTag } from '../advisories/words.js'
import type { PageContext } from '../page.js'
import { blockAddress } from '../repositories/blocks.js'
import { brief } from '../repositories/sections.js'
import { ignoreRefusal } from './refusal.js'
import { clipped } from './version.js'

export type ShownAssessment = z.output<typeof assessmentShape>
type ShownFinding = ShownAssessment['findings'][number]

/** More findings are folded away, and only the most severe ones are listed. */
const UNFOLDED = 3
const MOST_LISTED = 100
const MOST_GAPS = 20

/** undefined: this is a node, which does not know what is inside versions, or the version is not known. */
export async function readAssessment(
  { rest, params, hasAccounts }: PageContext,
  name: string,
  version: string | undefined,
): Promise<ShownAssessment | undefined> {
  if (!hasAccounts) return undefined
  const path = api`/repositories/${params.repository ?? ''}/version/assessment`
  return rest.get(path, assessmentShape, { package: name, version: version || undefined }).catch(ignoreRefusal)
}

/** Found, clean or unknown in a few words. The title of the badge has the first gap, or what was examined. */
export function assessmentBadge(assessment: BriefAssessment): Html {
  const { outcome, block_count, severities, excepted, gaps, examined } = assessment
  const tags = severities.map(({ severity, count: found }) => severityTag(severity, `${found} `))
  if (block_count > 0) tags.unshift(html`<span class="tag bad">${block_count} blocked</span>`)
  for (const { severity, count: found } of excepted)
    tags.push(html`${severityTag(severity, `${found} `)} <small>excepted</small>`)
  const [gap] = gaps
  if (gap) {
    const word = outcome === 'found' ? 'has gaps' : 'unknown'
    tags.push(html`<span class="tag" title="${clipped(gap.reason)}">${word}</span>`)
  }
  if (tags.length === 0) return html`<span class="tag good" title="${examined ?? ''}">none known</span>`
  return html`${tags.map((tag, i) => html`${i > 0 && ' '}${tag}`)}`
}

/** Rules refuse a package that is malware, but not the image or the archive that has it inside. */
export function malwareInside(assessment: ShownAssessment | undefined): ShownFinding[] {
  return assessment?.findings.filter(({ severity, relation }) => severity === 'malware' && relation !== 'itself') ?? []
}

export function malwareWarning(
  { visitor, administers }: PageContext,
  assessment: ShownAssessment | undefined,
): Content {
  const [first, ...others] = malwareInside(assessment)
  if (!assessment || !first) return undefined
  const { repository, package: name, version: versions, blocks } = assessment
  const users =
    visitor.principal.user && html` <a href="/admin/who-uses?${queryOf({ q: first.id })}">Who else uses it?</a>`
  const reason = `It ${verbOf(first)} the malware ${first.id}`
  const block =
    administers &&
    !blocks.some(({ relation }) => relation === 'itself') &&
    html`<a class="way stop" href="${blockAddress(repository, { name, versions, reason })}">Block this version</a>`
  return html`<div class="problem malware" role="alert"><p><strong>This version ${verbOf(first)} malware:</strong> ${first.package} ${first.version} (${advisoryLink(first.id)})${others.length > 0 && ` and ${others.length} more`}.${users}</p>${block}</div>`
}

export function blockedInside(assessment: ShownAssessment | undefined): ShownAssessment['blocks'] {
  return assessment?.blocks.filter(({ relation }) => relation !== 'itself') ?? []
}

export function blockWarning(assessment: ShownAssessment | undefined): Content {
  const [first, ...others] = blockedInside(assessment)
  if (!first) return undefined
  const reason = first.reason !== null && ` (${clipped(first.reason)})`
  return html`<p class="problem" role="alert"><strong>This version ${verbOf(first)} a blocked package:</strong> ${first.package} ${first.version}${reason}${others.length > 0 && ` and ${others.length} more`}.</p>`
}

function verbOf({ relation, through }: Pick<ShownFinding, 'relation' | 'through'>): string {
  return relation === 'contains' && through === null ? 'contains' : 'depends on'
}

/** The advisories about the version itself have a table of their own, which also says whether they block it. */
export function findingsInside(assessment: ShownAssessment | undefined): Content {
  const findings = assessment?.findings.filter(({ relation }) => relation !== 'itself') ?? []
  if (findings.length === 0) return undefined
  const rows = findings.slice(0, MOST_LISTED).map((one) => {
    const until = one.excepted_until !== null && html` <small>Exception until ${moment(one.excepted_until)}</small>`
    return row(
      html`${advisoryLink(one.id)}${brief(one.summary)}`,
      html`${severityTag(one.severity)}${until}`,
      `${one.package} ${one.version}`,
      html`${placeOf(one)}${one.platforms.length > 0 && html` <small>${one.platforms.join(', ')}</small>`}`,
      one.fixed_in.join(', ') || '—',
    )
  })
  const listed = table(['Advisory', 'Severity', 'Package', 'Found in', 'Fixed in'], rows, '')
  if (findings.length <= UNFOLDED) return html`<div class="advisories">${listed}</div>`
  const title = findings.length > MOST_LISTED ? `The ${MOST_LISTED} most severe` : findings.length
  return html`<details class="advisories"><summary>${title} advisories about its contents and dependencies</summary>${listed}</details>`
}

export function placeOf({ relation, path, through }: Pick<ShownFinding, 'relation' | 'path' | 'through'>): Content {
  if (through !== null) return html`${through}: ${placeOf({ relation, path, through: null })}`
  if (relation === 'needs') return 'dependency'
  return relation === 'pins' ? 'pinned dependency' : html`<code>${clipped(path ?? '', 200)}</code>`
}

/** What was not examined, or else what was. */
export function gapsOf({
  gaps,
  gap_count,
  examined,
}: Pick<BriefAssessment, 'gaps' | 'gap_count' | 'examined'>): Content {
  if (examined !== null) return html`<p class="note">${examined}.</p>`
  const shown = gaps.slice(0, MOST_GAPS)
  const [first] = shown
  if (gap_count <= 1) return first && html`<p class="note">What was not checked: ${clipped(first.reason, 600)}.</p>`
  const more = gap_count > shown.length && html`<li>And ${gap_count - shown.length} more.</li>`
  return html`<details class="more"><summary>What was not checked (${count(gap_count, 'gap')})</summary><ul>${shown.map(({ reason }) => html`<li>${clipped(reason, 600)}.</li>`)}${more}</ul></details>`
}
