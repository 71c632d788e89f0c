/** What a rule would have refused among recent downloads, with the button that enforces it. */
import { type ReportedVersion, ruleReportShape } from '../../../protocol/rest/shapes/rules.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage } from '../page.js'
import { enforceRule, SAFEGUARDS } from '../repositories/rule-list.js'

export const ruleReportPage: AdminPage = {
  path: '/admin/safeguards/rules/{name}',
  show: async ({ rest, params: { name = '' }, forms, administers }) => {
    const report = await rest.get(api`/rules/${name}/report`, ruleReportShape)
    const { rule, outcome, total, items, unknown_licences: unknown, gaps, limits } = report
    const answer = {
      found: `It would have refused ${count(total, 'version')}.`,
      clean: 'It would have refused nothing.',
      unknown: 'It would have refused nothing that could be examined.',
    }[outcome]
    return {
      title: 'What a rule would have refused',
      content: html`<p>${rule.only_reports ? 'This rule only reports. If it were enforced:' : 'This rule is enforced:'} ${rule.sentence}</p>
<p role="status"><strong>${answer}</strong> ${report.examined}</p>
${gaps.map(({ reason }) => html`<p class="notice">${reason}</p>`)}
${administers && rule.only_reports && forms.form('enforce', { button: 'Enforce the rule', isMain: true })}
${items.length > 0 && versionTable(items)}
${unknown.length > 0 && html`<section><h2>Versions whose licence is not known</h2>${versionTable(unknown)}</section>`}
<section><h2>What the counts cannot see</h2><ul>${limits.map((limit) => html`<li>${limit}</li>`)}</ul></section>`,
    }
  },
  handlers: { enforce: ({ rest, params }) => enforceRule(rest, params.name ?? '', SAFEGUARDS) },
}

function versionTable(versions: readonly ReportedVersion[]): Content {
  const rows = versions.map((one) =>
    row(
      html`<a href="${address.package(one.repository, one.package, one.version)}">${one.package} ${one.version}</a>`,
      one.repository,
      String(one.downloads),
      moment(one.last_at),
      one.reason,
    ),
  )
  return table(['Version', 'Repository', 'Downloads', 'Last', 'Reason'], rows, '')
}
