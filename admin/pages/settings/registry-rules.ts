/** The blocks, reserved names and advisories' threshold of the registry and of projects, as sections of the page Safeguards. */
import { blockedInWords } from '../../../protocol/rest/shapes/rule-words.js'
import { type RuleInForce, ruleShape } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import type { FormResult, FormSubmission, PageContext } from '../page.js'
import { blockOf } from '../repositories/blocks.js'
import { enforceRule, ONLY_REPORT, removeRule, ruleSentences, SAFEGUARDS } from '../repositories/rule-list.js'
import { closed } from '../repositories/sections.js'

const SEVERITIES = [
  ['critical', 'critical'],
  ['high', 'high'],
  ['moderate', 'moderate'],
  ['low', 'low'],
  ['malware', 'only malware'],
] as const

/** `rules`: those of the registry and of projects. */
export function registryRuleSections(rules: readonly RuleInForce[], context: PageContext): Content {
  const { forms, formats, administers } = context
  const list = (kind: RuleInForce['kind'], none: string) =>
    ruleSentences(
      rules.filter((rule) => rule.kind === kind),
      none,
      context,
    )
  const change = (name: string, title: string, button: string, own: (fields: FieldBuilder) => Content) =>
    administers &&
    closed(
      title,
      forms.form(name, { button }, (fields) => [own(fields), fields.check('only_reports', ONLY_REPORT)]),
      forms.wasRefused(name),
    )
  const reach = (fields: FieldBuilder) => [
    fields.select('format', 'Format', [['', 'any'], ...formats.map(({ name, title }) => [name, title] as const)]),
    fields.choose('project', 'Project', 'project', { hint: 'Empty: the whole registry' }),
  ]
  return html`<section><h2>Blocks</h2>${list('block', 'The registry and the projects have no blocks.')}
${change('block', 'Add a block', 'Block', (fields) => [
  fields.text('name', 'Package', { hint: 'Or a pattern, such as @acme/*' }),
  fields.text('versions', 'Versions', { hint: 'Such as 1.4.1, or >=1.0 <1.4.2. Empty: all' }),
  fields.text('licence', 'Licence', { hint: 'Such as AGPL-*' }),
  fields.text('digest', 'SHA-256', { hint: 'The checksum of any of its files' }),
  reach(fields),
  fields.text('reason', 'Reason', { required: true, hint: 'Shown to everybody who asks for the version' }),
  forms.wasRefused('block') && fields.check('sure', 'Block every version'),
])}</section>
<section><h2>Reserved names</h2>${list('reserved_name', 'The registry and the projects reserve no names.')}
${change('reserve', 'Reserve a name', 'Reserve', (fields) => [
  fields.text('name', 'Reserved name', { required: true, hint: 'Such as @acme/*' }),
  reach(fields),
])}</section>
<section><h2>Advisories</h2>${list('advisories', 'Advisories block nothing.')}
${change('threshold', 'Change what advisories block', 'Save the severity', (fields) =>
  fields.select('block_from', 'Lowest severity that blocks', SEVERITIES, thresholdIn(rules)),
)}</section>`
}

export function registryBlockEffect(form: URLSearchParams): Content {
  const { reason: _, ...what } = blockOf(form)
  if (Object.values(what).every((value) => value === undefined)) return ''
  if (form.has('only_reports')) return 'Nothing will be refused.'
  const [format, project] = [filledValue(form, 'format'), filledValue(form, 'project')]
  const where = `any ${format ?? ''} repository${project === undefined ? '' : ` of the project ${project}`}`
  return `Nobody will get ${blockedInWords(what)} from ${where}, including those that are made later.`
}

export const registryRuleHandlers = {
  block: async (sent: FormSubmission) => {
    const { form } = sent
    const block = blockOf(form)
    const isWholeName = block.name !== undefined && (block.versions ?? block.digest ?? block.licence ?? '*') === '*'
    if (isWholeName && !form.has('sure') && !form.has('only_reports'))
      throw new RegistryError('invalid', `This blocks every version of ${block.name}. Confirm that, or name versions`)
    return addRule(sent, api`/rules/blocks`, { ...block, ...reachOf(form) })
  },
  reserve: (sent: FormSubmission) =>
    addRule(sent, api`/rules/reserved-names`, { name: sent.form.get('name') ?? '', ...reachOf(sent.form) }),
  threshold: (sent: FormSubmission) =>
    addRule(sent, api`/rules/advisories`, { block_from: sent.form.get('block_from') }),
  enforce: ({ rest, of }: FormSubmission) => enforceRule(rest, of, SAFEGUARDS),
  remove: ({ rest, of }: FormSubmission) => removeRule(rest, of, SAFEGUARDS),
}

/** `path`: that of the endpoint which adds this kind of rule. */
export async function addRule({ rest, form }: FormSubmission, path: string, body: object): Promise<FormResult> {
  const onlyReports = form.has('only_reports')
  const { sentence } = ruleShape.parse(await rest.send('POST', path, { ...body, only_reports: onlyReports }))
  return { redirect: SAFEGUARDS, notice: onlyReports ? 'Added a rule that only reports.' : sentence }
}

function reachOf(form: URLSearchParams): object {
  return { format: filledValue(form, 'format'), project: filledValue(form, 'project') }
}

function thresholdIn(rules: readonly RuleInForce[]): string | undefined {
  return rules.find((rule) => rule.kind === 'advisories' && !rule.only_reports)?.block_from
}
