/** Retention rules as form fields, and back. Drafts are in the address of the page, so that a preview of them can be paged and shared. */
import type { z } from 'zod'
import type { policyShape, ruleShape } from '../../../protocol/api/shapes/retention.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'

type Rule = z.output<typeof ruleShape>
export type Policy = z.output<typeof policyShape>

/** The fields of all rules, and of one more. */
export function policyFields(fields: FieldBuilder, { keep_tags, keep_packages, rules }: Policy): Content {
  return html`<input type="hidden" name="draft" value="yes"><input type="hidden" name="rules" value="${rules.length + 1}">
${[...rules, undefined].map((rule, i) => ruleFields(fields, rule, i))}
${fields.area('keep_tags', 'Tags that always stay', { value: keep_tags.join('\n'), rows: 2, hint: 'Patterns such as v*, one on each line' })}
${fields.area('keep_packages', 'Packages that always stay', { value: keep_packages.join('\n'), rows: 2, hint: 'Patterns, or name@versions, one on each line' })}`
}

/** Reads the fields back. A rule without a name is left out. Throws `invalid`. */
export function policyOf(form: URLSearchParams): Policy {
  const count = Math.min(101, Number(form.get('rules') ?? 0) || 0)
  const rules = Array.from({ length: count }, (_, i) => ruleOf(form, i)).filter((rule) => rule !== undefined)
  return { keep_tags: linesOf(form, 'keep_tags'), keep_packages: linesOf(form, 'keep_packages'), rules }
}

/** For example 'removes all versions, but keeps the newest 10 of each package and those younger than 14 days'. */
export function ruleInWords({ packages, versions, untagged, ...keeps }: Rule): string {
  const about = `${untagged ? 'untagged' : 'all'} versions${versions === undefined ? '' : ` ${versions}`}${packages === undefined ? '' : ` of ${packages}`}`
  const { keep_newest: newest, keep_days: young, keep_downloaded_days: used } = keeps
  const kept = [
    newest > 0 && (newest === 1 ? 'the newest one of each package' : `the newest ${newest} of each package`),
    young !== undefined && `those younger than ${young} days`,
    used !== undefined && `those downloaded within ${used} days`,
  ].filter((words) => words !== false)
  return `Removes ${about}, but keeps ${kept.join(', and ')}`
}

function ruleFields(fields: FieldBuilder, rule: Rule | undefined, i: number): Content {
  const number = (value: number | undefined) => String(value ?? '')
  return html`<fieldset class="card"><legend>${rule?.name ?? 'New rule'}</legend>
${fields.text(`name${i}`, 'Name', { value: rule?.name ?? '', hint: rule ? 'Empty: removes the rule' : 'Empty: no further rule' })}
${fields.text(`packages${i}`, 'Packages', { value: rule?.packages ?? '', hint: 'Pattern. Empty: all' })}
${fields.text(`versions${i}`, 'Versions', { value: rule?.versions ?? '', hint: '*-SNAPSHOT, or >=1.0 <2. Empty: all' })}
${fields.text(`newest${i}`, 'Keep the newest', { type: 'number', value: number(rule ? rule.keep_newest : 10), hint: 'Versions of each package. 0: not even the newest one' })}
${fields.text(`days${i}`, 'Keep versions younger than', { type: 'number', value: number(rule?.keep_days), hint: 'Days since they were published or tagged' })}
${fields.text(`downloaded${i}`, 'Keep versions downloaded within', { type: 'number', value: number(rule?.keep_downloaded_days), hint: 'Days before today' })}
${fields.check(`untagged${i}`, 'Only versions without a tag', { on: rule?.untagged ?? false })}
</fieldset>`
}

function ruleOf(form: URLSearchParams, i: number): Rule | undefined {
  const name = filledValue(form, `name${i}`)
  if (name === undefined) return undefined
  const [packages, versions] = [filledValue(form, `packages${i}`), filledValue(form, `versions${i}`)]
  const [young, used] = [numberOf(form, `days${i}`), numberOf(form, `downloaded${i}`)]
  return {
    name,
    ...(packages === undefined ? {} : { packages }),
    ...(versions === undefined ? {} : { versions }),
    ...(form.has(`untagged${i}`) ? { untagged: true } : {}),
    // The newest version stays unless somebody says 0, like in REST. Without any reason to keep a version, REST refuses the rule.
    keep_newest: numberOf(form, `newest${i}`) ?? (young === undefined && used === undefined ? 0 : 1),
    ...(young === undefined ? {} : { keep_days: young }),
    ...(used === undefined ? {} : { keep_downloaded_days: used }),
  }
}

function numberOf(form: URLSearchParams, name: string): number | undefined {
  const typed = filledValue(form, name)
  if (typed === undefined) return undefined
  if (!/^\d{1,9}$/.test(typed)) throw new RegistryError('invalid', `${typed} is not a whole number`)
  return Number(typed)
}
