/** The rules in force as sentences, each with a link to its origin, its gaps and its buttons. The tab Rules and the page Safeguards share it. */
import { blockedInWords, originInWords } from '../../../protocol/rest/shapes/rule-words.js'
import { type RuleInForce, ruleList, ruleShape } from '../../../protocol/rest/shapes/rules.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestClient, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import { adminPath, type FormResult, type PageContext } from '../page.js'
import { sentences } from './sections.js'

export const SAFEGUARDS = '/admin/safeguards'

export const ONLY_REPORT = 'Only report: refuse nothing yet, and show what the rule would have refused'

export async function rulesIn(rest: RestReader, key: string): Promise<RuleInForce[]> {
  return (await rest.get(api`/repositories/${key}/rules`, ruleList)).items
}

/** `none`: what is true while none of the rules is enforced. */
export function ruleSentences(rules: readonly RuleInForce[], none: string, context: PageContext): Content {
  const all = rules.map((rule) => ({ text: textOf(rule, context), actions: actionsOf(rule, context) }))
  const isOff = rules.every((rule) => rule.only_reports)
  return [isOff && html`<p>${none}</p>`, all.length > 0 && sentences(all, none)]
}

export async function enforceRule(rest: RestClient, id: string, redirect: string): Promise<FormResult> {
  const { sentence } = ruleShape.parse(await rest.send('POST', api`/rules/${id}/enforce`))
  return { redirect, notice: `The rule is enforced now. ${sentence}` }
}

export async function removeRule(rest: RestClient, id: string, redirect: string): Promise<FormResult> {
  await rest.send('DELETE', api`/rules/${id}`)
  return { redirect, notice: 'Removed the rule.' }
}

/** The page that says what a rule would have refused among recent downloads. */
function reportPath(id: string): string {
  return adminPath`/safeguards/rules/${id}`
}

function textOf(rule: RuleInForce, { path, audits }: PageContext): Html {
  const { id, sentence, block, format, origin, gaps, only_reports: onlyReports } = rule
  const page = pageOf(rule)
  const from = page === path ? originInWords(origin) : html`<a href="${page}">${originInWords(origin)}</a>`
  const report =
    (onlyReports || block?.licence !== undefined) &&
    id !== null &&
    audits &&
    html` <a href="${reportPath(id)}">${onlyReports ? 'What it would have refused' : 'What it could not examine'}</a>`
  const said = onlyReports
    ? html`<span class="tag wait">only reports</span> If it were enforced: ${sentence}`
    : html`<strong>${sentence}</strong>`
  return html`${said} ${block?.reason} <br><small>From ${from}${format !== undefined && `, for ${format}`}.${report}</small>
${gaps.map(({ reason }) => html`<br><small><span class="tag wait">gap</span> ${reason}</small>`)}`
}

function pageOf({ kind, origin, name = '' }: RuleInForce): string {
  if (kind === 'plugin') return adminPath`/plugins/${name}`
  if (origin.kind === 'project' || origin.key === null) return SAFEGUARDS
  return `${address.repository(origin.key)}/${kind === 'signatures' ? 'signatures' : 'rules'}`
}

function actionsOf(rule: RuleInForce, { administers, forms, params }: PageContext): Content {
  const { id, block, sentence, origin } = rule
  // A member's rule is changed on the member's page, where its other effects are seen.
  if (!administers || id === null || origin.kind === 'member') return undefined
  const remove = () => forms.form('remove', { button: 'Remove', of: id, label: `Remove: ${sentence}` })
  if (rule.only_reports)
    return [forms.form('enforce', { button: 'Enforce', of: id, label: `Enforce: ${sentence}` }), remove()]
  if (params.repository === undefined) return remove()
  // An inherited name is removed at its origin, and the repository's own names in their form.
  if (!block) return undefined
  const reach = origin.kind === 'registry' ? ' everywhere' : origin.kind === 'project' ? ' in the project' : ''
  const label = `Unblock ${blockedInWords(block)}${reach}`
  return forms.form('unblock', { button: `Unblock${reach}`, of: id, label })
}
