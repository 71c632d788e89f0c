/** The state of a version in one row: advisories, age, licence, provenance and rules. Its advisories and gaps are listed below the row. */
import type { z } from 'zod'
import { versionAdvisoryList } from '../../../protocol/rest/shapes/advisories.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, properties, row, table } from '../../table.js'
import { address } from '../address.js'
import { advisoryLink, findingInWords, severityTag, UNDECIDED_HINT } from '../advisories/words.js'
import type { PageContext } from '../page.js'
import { brief } from '../repositories/sections.js'
import {
  assessmentBadge,
  blockedInside,
  blockWarning,
  findingsInside,
  gapsOf,
  malwareInside,
  malwareWarning,
  readAssessment,
  type ShownAssessment,
} from './assessment.js'
import type { OpenPackage } from './head.js'
import { ignoreRefusal } from './refusal.js'
import { type VerdictJson, verdictTag } from './signatures.js'
import { clipped, type PackageVersion, stateOf } from './version.js'

type VersionAdvisories = z.output<typeof versionAdvisoryList>

/** More advisories are folded away, and only the most severe ones are listed. */
const UNFOLDED = 3
const MOST_LISTED = 100

export async function glance(
  context: PageContext,
  { version, part }: OpenPackage,
  verdict: VerdictJson | undefined,
): Promise<Html> {
  const { repository, package: name, id, facts, published_at, first_seen_at } = version
  const [known, assessment] = await Promise.all([readAdvisories(context, name, id), readAssessment(context, name, id)])
  const state = stateOf(version)
  const despite =
    malwareInside(assessment).length > 0 ? 'malware' : blockedInside(assessment).length > 0 && 'a blocked package'
  const allowed = despite ? html`<span class="tag bad">not refused, despite ${despite}</span>` : 'may be used'
  const ruled = state ? html`<span class="tag ${state.tone}">${state.word}</span>` : allowed
  return html`${malwareWarning(context, assessment)}${blockWarning(assessment)}<div class="glance">${properties(
    ['Advisories', assessment ? assessmentBadge(assessment) : ofItself(context, known)],
    [first_seen_at ? 'First seen here' : 'Published', ago(first_seen_at ?? published_at, context.nowMs)],
    ['Licence', clipped(facts.licence ?? part?.facts.licence ?? 'not stated', 100)],
    ['Provenance', verdict ? verdictTag(verdict) : provenanceOf(version)],
    ['Rules', html`<a href="${address.why(repository, name, version.version)}">${ruled}</a>`],
  )}</div>${advisoryTable(known)}${findingsInside(assessment)}${assessment && gapsOf(assessment)}`
}

/** The findings for the pages that say why a version is refused. */
export async function advisoriesOf(context: PageContext, name: string, version: string | undefined): Promise<Content> {
  return findingsOf(context, name, version, await readAssessment(context, name, version))
}

/** The warnings, and the advisories about the version and about its contents. */
export async function findingsOf(
  context: PageContext,
  name: string,
  version: string | undefined,
  assessment: ShownAssessment | undefined,
): Promise<Content> {
  const own = version !== undefined && advisoryTable(await readAdvisories(context, name, version))
  return [malwareWarning(context, assessment), blockWarning(assessment), own, findingsInside(assessment)]
}

function readAdvisories(
  { rest, params }: PageContext,
  name: string,
  version: string,
): Promise<VersionAdvisories | undefined> {
  const path = api`/repositories/${params.repository ?? ''}/version/advisories`
  return rest.get(path, versionAdvisoryList, { package: name, version }).catch(ignoreRefusal)
}

/** A node knows the advisories about a version itself, but not what is inside it. */
function ofItself({ hasAccounts }: PageContext, known: VersionAdvisories | undefined): Content {
  const certain = known?.items.filter(({ state }) => state !== 'undecided') ?? []
  const severities = [...new Set(certain.map(({ severity }) => severity))]
  const tags = severities.map(
    (severity) => html`${severityTag(severity, `${certain.filter((one) => one.severity === severity).length} `)} `,
  )
  const undecided = (known?.items.length ?? 0) - certain.length
  if (undecided > 0) tags.push(html`<span class="tag wait">${undecided} undecided</span>`)
  if (tags.length > 0) return tags
  const word = known?.is_checked ? 'none known about the version itself' : 'not checked'
  return html`${word}${!hasAccounts && html` <small>Only the primary examines what is inside.</small>`}`
}

function provenanceOf({ provenance }: PackageVersion): Content {
  if (provenance === null) return 'cannot be read'
  if (provenance.some(({ checked }) => checked === 'nothing')) return html`<span class="tag bad">does not fit</span>`
  return provenance.length === 0 ? 'none known' : html`<span class="tag good">attested</span>`
}

function advisoryTable(known: VersionAdvisories | undefined): Content {
  const { items = [] } = known ?? {}
  if (items.length === 0) return undefined
  const rows = items
    .slice(0, MOST_LISTED)
    .map((one) =>
      row(
        html`${advisoryLink(one.id)}${brief(one.summary)}`,
        severityTag(one.severity),
        findingInWords(one),
        one.fixed_in.join(', ') || '—',
      ),
    )
  const hint = items.some(({ state }) => state === 'undecided') && html`<p class="note">${UNDECIDED_HINT}</p>`
  const listed = html`${table(['Advisory', 'Severity', 'State', 'Fixed in'], rows, '')}${hint}`
  if (items.length <= UNFOLDED) return html`<div class="advisories">${listed}</div>`
  const title = items.length > MOST_LISTED ? `The ${MOST_LISTED} most severe advisories` : `${items.length} advisories`
  return html`<details class="advisories"><summary>${title}</summary>${listed}</details>`
}
