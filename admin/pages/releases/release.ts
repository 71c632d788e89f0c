/** One release: what the next stage asks for, its contents and its history, with the buttons that approve, promote and take it back. */

import type { z } from 'zod'
import { releaseShape, rollbackShape } from '../../../protocol/resources/release.js'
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
  unmet: html`<span class="state offline">not met</span>`,
  unknown: html`<span class="state pending">not known</span>`,
}
const ACTIONS = {
  created: 'Created in',
  approved: 'Approved for',
  promoted: 'Promoted to',
  rolled_back: 'Taken out of',
}
const DETAILS_SHOWN = 20

const one: AdminPage = {
  path: '/admin/releases/{name}',
  show: async (context) => {
    const { rest, params, forms } = context
    const release = await rest.get(api`/releases/${params.name ?? ''}`, releaseShape)
    const history = release.history
      .toReversed()
      .map(({ action, stage, by, at }) => row(`${ACTIONS[action]} ${stage}`, by, moment(at)))
    const rollbacks = release.may_roll_back.map((stage) =>
      forms.form('rollback', { button: `Take out of ${stage}`, of: stage, danger: `Roll back in ${stage}` }, () => {
        return html`<p>This removes what the promotion added to ${stage}, and returns the tags that it moved.</p>`
      }),
    )
    return {
      title: `Release ${release.name}`,
      content: html`${properties(['Stages', release.stages.join(' → ')], ['Contents', `${count(release.version_count, 'version')}, ${bytes(release.bytes)}`], ['SBOM', releaseSboms(release.name)])}
${release.next.map((next) => nextSection(next, context))}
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
    rollback: async ({ rest, params: { name = '' }, of }) => {
      const { remarks } = rollbackShape.parse(await rest.send('POST', api`/stages/${of}/rollback`, { release: name }))
      const more = remarks.length > 2 ? [`There are ${remarks.length - 2} more such cases`] : []
      const sentences = [`Took ${name} out of ${of}`, ...remarks.slice(0, 2), ...more]
      return { redirect: adminPath`/releases/${name}`, notice: `${sentences.join('. ')}.` }
    },
  },
}

export const releasePages: readonly AdminPage[] = [one]

function nextSection(next: ShownRelease['next'][number], { forms }: PageContext): Content {
  const { stage, conditions, problems } = next
  const rows = [
    ...conditions.map(({ state, sentence, details }) => row(sentence, STATES[state], detailsOf(details))),
    ...problems.map((problem) => row(problem, STATES.unmet, '—')),
  ]
  const isReady = problems.length === 0 && conditions.every(({ state }) => state === 'met')
  const buttons = [
    next.may_approve && forms.form('approve', { button: `Approve for ${stage}`, of: stage, isMain: !isReady }),
    next.may_promote && isReady && forms.form('promote', { button: `Promote to ${stage}`, of: stage, isMain: true }),
  ]
  const state =
    rows.length === 0 ? html`<p>This stage has no conditions.</p>` : table(['Condition', 'State', 'Details'], rows, '')
  return html`<section><h2>Next: ${stage}</h2>${state}<div class="actions">${buttons}</div></section>`
}

function detailsOf(details: readonly string[]): Content {
  if (details.length === 0) return '—'
  const more = details.length - DETAILS_SHOWN
  const lines = [...details.slice(0, DETAILS_SHOWN), ...(more > 0 ? [`and ${more} more`] : [])]
  return html`<ul>${lines.map((line) => html`<li>${line}</li>`)}</ul>`
}

function contents({ versions }: ShownRelease, { signOf }: PageContext): Content {
  const rows = versions.map(({ format, repository, package: name, version, tags, bytes: size }) => {
    const page =
      repository && (version === '' ? address.files(repository, name) : address.package(repository, name, version))
    return row(
      html`${signOf(format)} ${page ? html`<a href="${page}">${name}</a>` : name}`,
      version || '—',
      tags.join(', ') || '—',
      repository ?? '—',
      bytes(size),
    )
  })
  return table(['Package', 'Version', 'Tags', 'Repository', numbers('Size')], rows, 'The contents are lost.')
}
