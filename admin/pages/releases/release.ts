/** One release: what the next stage asks for, its contents and its history, with the buttons that approve, promote and take it back. */

import type { z } from 'zod'
import { releaseShape, rollbackShape } from '../../../protocol/rest/resources/release.js'
import { manualPath } from '../../../protocol/runtime/manual.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, numbers, properties, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { releaseSboms } from '../packages/sbom.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'

type ShownRelease = z.output<typeof releaseShape>

const STATES = {
  met: html`<span class="state online">met</span>`,
  partly: html`<span class="state pending">met, with gaps</span>`,
  unmet: html`<span class="state offline">not met</span>`,
  unknown: html`<span class="state pending">not known</span>`,
}
const ACTIONS = {
  created: 'Created in',
  approved: 'Approved for',
  promoted: 'Promoted to',
  rolled_back: 'Rolled back in',
}
const DETAILS_SHOWN = 20

const one: AdminPage = {
  path: '/admin/releases/{name}',
  show: async (context) => {
    const { rest, params, forms } = context
    const release = await rest.get(api`/releases/${params.name ?? ''}`, releaseShape)
    const history = release.history
      .toReversed()
      .map(({ action, stage, by, at, accepted }) =>
        row(
          `${ACTIONS[action]} ${stage}${accepted ? `, accepting ${count(accepted.gaps, 'gap')}: ${accepted.reason}` : ''}`,
          by,
          moment(at),
        ),
      )
    const rollbacks = release.may_roll_back.map((stage) =>
      forms.form(
        'rollback',
        { button: `Roll back ${release.name}`, of: stage, danger: `Roll back in ${stage}` },
        () => {
          return html`<p>This removes what the promotion added to ${stage}, and returns the tags that it moved.</p>`
        },
      ),
    )
    return {
      title: `Release ${release.name}`,
      content: html`${properties(['Stages', release.stages.join(' → ')], ['Contents', `${count(release.version_count, 'version')}, ${bytes(release.bytes)}`], ['SBOM', releaseSboms(release.name)])}
${findingsSection(release)}${release.next.map((next) => nextSection(next, context))}
<section><h2>Contents</h2>${contents(release, context)}</section>
<section><h2>History</h2>${table(['What', 'Who', 'When'], history, '')}${rollbacks}</section>`,
    }
  },
  handlers: {
    approve: async ({ rest, params: { name = '' }, of }) => {
      await rest.send('POST', api`/releases/${name}/approvals`, { to: of })
      return { redirect: adminPath`/releases/${name}`, notice: `Approved ${name} for ${of}.` }
    },
    promote: async ({ rest, params: { name = '' }, of }) => {
      await rest.send('POST', api`/promotions`, { release: name, to: of })
      return { redirect: adminPath`/releases/${name}`, notice: `Promoted ${name} to ${of}.` }
    },
    accept: async ({ rest, params: { name = '' }, of, form }) => {
      await rest.send('POST', api`/promotions`, { release: name, to: of, accept_gaps: form.get('reason') ?? '' })
      return {
        redirect: adminPath`/releases/${name}`,
        notice: `Promoted ${name} to ${of}, and recorded why its gaps are accepted.`,
      }
    },
    rollback: async ({ rest, params: { name = '' }, of }) => {
      const { remarks } = rollbackShape.parse(await rest.send('POST', api`/stages/${of}/rollback`, { release: name }))
      const more = remarks.length > 2 ? [`There are ${remarks.length - 2} more such cases`] : []
      const sentences = [`Rolled back ${name} in ${of}`, ...remarks.slice(0, 2), ...more]
      return { redirect: adminPath`/releases/${name}`, notice: `${sentences.join('. ')}.` }
    },
  },
}

export const releasePages: readonly AdminPage[] = [one]

function nextSection(next: ShownRelease['next'][number], { forms }: PageContext): Content {
  const { stage, conditions, problems } = next
  const rows = [
    ...conditions.map(({ state, outcome, sentence, details, examined }) =>
      row(
        sentence,
        STATES[state === 'met' && outcome === 'unknown' ? 'partly' : state],
        detailsOf(examined ? [...details, examined] : details),
      ),
    ),
    ...problems.map((problem) => row(problem, STATES.unmet, '—')),
  ]
  const isReady = problems.length === 0 && conditions.every(({ state }) => state === 'met')
  const buttons = [
    next.may_approve && forms.form('approve', { button: `Approve for ${stage}`, of: stage, isMain: !isReady }),
    next.may_promote && isReady && forms.form('promote', { button: `Promote to ${stage}`, of: stage, isMain: true }),
  ]
  const lacksOnlyGaps =
    problems.length === 0 && conditions.every(({ kind, state }) => kind === 'advisories' || state === 'met')
  const accept =
    next.may_accept_gaps &&
    lacksOnlyGaps &&
    forms.form(
      'accept',
      { button: `Accept the gaps and promote to ${stage}`, of: stage, closed: 'Accept the gaps' },
      (fields) => fields.text('reason', 'Reason', { required: true, hint: 'It is kept in the history of the release' }),
    )
  const isRefused = !isReady || forms.wasRefused('promote', stage)
  const help =
    isRefused &&
    html`<p class="note">The manual explains <a href="${manualPath('repositories/stages#conditions')}">the conditions</a> and <a href="${manualPath('repositories/promotion#what-a-promotion-checks')}">what else a promotion checks</a>.</p>`
  const state =
    rows.length === 0 ? html`<p>This stage has no conditions.</p>` : table(['Condition', 'State', 'Details'], rows, '')
  return html`<section><h2>Next: ${stage}</h2>${state}<div class="actions">${buttons}</div>${accept}${help}</section>`
}

/** It stands above the buttons, because a stage without a condition on advisories lets these versions in. */
function findingsSection({ versions }: ShownRelease): Content {
  const rows = versions
    .filter(({ outcome }) => outcome !== 'clean')
    .map((one) => {
      const findings = one.findings.map(({ advisory, severity, affected }) =>
        advisory === null
          ? `Blocked by a rule: ${affected}`
          : html`<a href="/advisories/${encodeURIComponent(advisory)}">${advisory}</a> (${severity === 'unknown' ? 'not rated' : severity}): ${affected}`,
      )
      const lines = [...findings, ...one.gaps.map(({ reason }) => `Gap: ${reason}`)]
      const names = [...new Set([one.version, ...one.tags])].join(', ')
      return row(`${one.package} ${names}`, outcomeTag(one), detailsOf(lines, one.finding_count + one.gaps.length))
    })
  return (
    rows.length > 0 &&
    html`<section><h2>Findings and gaps</h2>${table(['Version', 'Advisories', 'Details'], rows, '')}</section>`
  )
}

function outcomeTag({
  outcome,
  finding_count: found,
}: Pick<ShownRelease['versions'][number], 'outcome' | 'finding_count'>): Content {
  if (outcome === 'found') return html`<span class="tag bad">${count(found, 'finding')}</span>`
  return outcome === 'clean'
    ? html`<span class="tag good">none known</span>`
    : html`<span class="tag wait">not known</span>`
}

function detailsOf(details: readonly Content[], total = details.length): Content {
  if (details.length === 0) return '—'
  const more = total - Math.min(details.length, DETAILS_SHOWN)
  const lines = [...details.slice(0, DETAILS_SHOWN), ...(more > 0 ? [`and ${more} more`] : [])]
  return html`<ul>${lines.map((line) => html`<li>${line}</li>`)}</ul>`
}

function contents({ versions }: ShownRelease, { signOf }: PageContext): Content {
  const rows = versions.map(({ format, repository, package: name, version, tags, bytes: size, ...found }) => {
    const page =
      repository && (version === '' ? address.files(repository, name) : address.package(repository, name, version))
    return row(
      html`${signOf(format)} ${page ? html`<a href="${page}">${name}</a>` : name}`,
      version || '—',
      tags.join(', ') || '—',
      repository ?? '—',
      outcomeTag(found),
      bytes(size),
    )
  })
  return table(
    ['Package', 'Version', 'Tags', 'Repository', 'Advisories', numbers('Size')],
    rows,
    'The contents are lost.',
  )
}
