/** What retention rules have removed from a repository, with a form that brings it back. */
import { removalList, restoreJobShape } from '../../../protocol/rest/shapes/retention.js'
import { filledValue } from '../../form.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import { nameOf } from '../packages/version.js'
import { type AdminPage, adminPath } from '../page.js'

export const removedByRulesPage: AdminPage = {
  path: '/browse/{repository}/retention/removed',
  tab: 'retention',
  show: async ({ rest, params, query, path, forms, configures, nowMs }) => {
    const [key, after] = [params.repository ?? '', query.get('after')]
    const wanted = { package: filledValue(query, 'package'), job: filledValue(query, 'job') }
    const found = await rest.get(api`/repositories/${key}/retention/removals`, removalList, {
      ...wanted,
      after: after ?? undefined,
    })
    const rows = found.items.map((one) =>
      row(
        `${one.package} ${nameOf({ version: one.version, tags: [] })}`,
        bytes(one.bytes),
        one.rule,
        ago(one.removed_at, nowMs),
        html`<a href="${path}?job=${one.job}">${one.job}</a>`,
      ),
    )
    const narrowed = [wanted.package, wanted.job && `job ${wanted.job}`].filter((words) => words !== undefined)
    const restore = {
      button: narrowed.length > 0 ? `Restore all of ${narrowed.join(', ')}` : 'Restore everything',
      hidden: { package: wanted.package ?? '', job: wanted.job ?? '' },
    }
    return {
      title: `Removed from ${key}`,
      trail: [{ text: 'Retention', path: `${address.repository(key)}/retention` }],
      content: html`<h2>Removed by rules</h2><p class="note">Rules leave restored versions alone from then on. Versions whose files were deleted since cannot be restored.</p>
${forms.searchForm('Filter', query, (fields) => [fields.choose('package', 'Package', 'package', { of: key }), fields.text('job', 'Job')])}
${configures(key) && rows.length > 0 && html`<div class="actions">${forms.form('restore', restore)}</div>`}
${table(['Version', numbers('Size'), 'By rule', 'Removed', 'Job'], rows, 'Rules have removed nothing.')}${pager(path, wanted, found, after)}`,
    }
  },
  handlers: {
    restore: async ({ rest, params: { repository = '' }, form }) => {
      const asked = { job: filledValue(form, 'job'), package: filledValue(form, 'package') }
      const { job } = restoreJobShape.parse(
        await rest.send('POST', api`/repositories/${repository}/retention/restore`, asked),
      )
      return { redirect: adminPath`/jobs/${job}`, notice: `Started to restore what rules removed from ${repository}.` }
    },
  },
}
