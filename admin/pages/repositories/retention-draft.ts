/**
 * Retention rules that are not saved yet, as the fields of a form. Drafts are in the address of the page, so that a preview of them can be
 * paged and shared. The form shows one rule, and carries the others in hidden fields.
 */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { FieldBuilder, type FieldOptions } from '../../fields.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { isByTime, type Policy, type Rule, type RuleSubject, USUAL_RULES } from './retention-words.js'

const MOST_RULES = 101

/**
 * The draft that an address asks for: one of its own, or the saved rules with one rule to `edit`, to `drop`, or to `add`. undefined: it
 * asks for none.
 */
export function draftIn(query: URLSearchParams, saved: Policy, subject: RuleSubject): URLSearchParams | undefined {
  if (query.has('draft')) return new URLSearchParams([...query].filter(([name]) => name !== 'after'))
  const { rules } = saved
  const placeOf = (field: string) => rules.findIndex(({ name }) => name === query.get(field))
  if (placeOf('edit') >= 0) return fieldsOf(saved, placeOf('edit'))
  if (placeOf('drop') >= 0) return fieldsOf({ ...saved, rules: rules.toSpliced(placeOf('drop'), 1) })
  if (query.has('exceptions')) return fieldsOf(saved)
  if (!query.has('add')) return undefined
  const usual = USUAL_RULES[subject].find(({ rule }) => rule.name === query.get('add'))?.rule
  const rule = usual ?? {
    name: 'rule',
    ...(isByTime(subject) ? { keep_newest: 0, keep_days: 90 } : { keep_newest: 10 }),
  }
  return fieldsOf({ ...saved, rules: [...rules, { ...rule, name: freeName(rule.name, rules) }] }, rules.length)
}

function freeName(stem: string, rules: readonly Rule[]): string {
  let free = stem
  for (let i = 2; rules.some(({ name }) => name === free); i++) free = `${stem} ${i}`
  return free
}

/** `shown`: the place of the rule that the form shows. */
function fieldsOf({ rules, keep_tags, keep_packages }: Policy, shown?: number): URLSearchParams {
  const draft = new URLSearchParams({ draft: 'yes', rules: String(rules.length), shown: String(shown ?? '') })
  draft.set('keep_tags', keep_tags.join('\n'))
  draft.set('keep_packages', keep_packages.join('\n'))
  for (const [i, { keep_newest, keep_days, keep_downloaded_days, untagged, ...texts }] of rules.entries()) {
    const numbers = { newest: keep_newest, days: keep_days, downloaded: keep_downloaded_days }
    for (const [name, value] of Object.entries({ ...texts, ...numbers, untagged: untagged ? 'yes' : undefined }))
      if (value !== undefined) draft.set(`${name}${i}`, String(value))
  }
  return draft
}

/** The fields that most people want come first. `repositories`: those that the preview can be shown for. */
export function draftFields(draft: URLSearchParams, subject: RuleSubject, repositories: readonly string[]): Content {
  let ids = 0
  const fields = new FieldBuilder(undefined, () => `draft-${++ids}`)
  const area = (name: string, label: string, hint: string) =>
    fields.area(name, label, { value: draft.get(name) ?? '', rows: 2, hint })
  const exceptions = [
    !isByTime(subject) && area('keep_tags', 'Tags that always stay', 'Patterns such as v*, one on each line'),
    area('keep_packages', 'Packages that always stay', 'Patterns, or name@versions, one on each line'),
  ]
  const shown = filledValue(draft, 'shown')
  const visible = [
    shown === undefined ? exceptions : ruleFields(fields, draft, Number(shown), subject, exceptions),
    repositories.length > 1 && fields.select('in', 'Preview in', repositories, draft.get('in') ?? undefined),
  ]
  const hidden = [...draft].filter(([name]) => !fields.shown.has(name))
  return [hidden.map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`), visible]
}

function ruleFields(
  fields: FieldBuilder,
  draft: URLSearchParams,
  i: number,
  subject: RuleSubject,
  exceptions: Content,
): Content {
  const text = (name: string, label: string, options: FieldOptions) =>
    fields.text(`${name}${i}`, label, { ...options, value: draft.get(`${name}${i}`) ?? '' })
  const days = text('days', 'Remove after', { type: 'number', hint: 'Days since it was published or tagged' })
  const unused = text('downloaded', 'Only if unused for', { type: 'number', hint: 'Days without a download' })
  const name = text('name', 'Name of the rule', { required: true })
  const packages = text('packages', subject === 'none' ? 'Which files' : 'Which packages', {
    hint: `A pattern such as ${subject === 'none' ? 'nightly/*' : 'test-*'}. Empty: all`,
  })
  if (isByTime(subject)) return [packages, days, unused, fields.more('More', [name, exceptions])]
  const isNarrowed = ['packages', 'untagged', 'downloaded'].some((field) => filledValue(draft, `${field}${i}`))
  const example = subject === 'tags' ? 'tag:pr-* for images that have only such tags' : '*-SNAPSHOT, or >=1.0 <2'
  return [
    text('versions', 'Which versions', { hint: `Such as ${example}. Empty: all` }),
    days,
    text('newest', 'Keep the newest', { type: 'number', hint: 'Of each package, however old they are' }),
    fields.more(
      'More',
      [
        packages,
        fields.check(`untagged${i}`, 'Only versions without a tag', { on: draft.has(`untagged${i}`) }),
        unused,
        name,
        exceptions,
      ],
      isNarrowed,
    ),
  ]
}

/** Reads the fields back. A rule without a name is left out. Throws `invalid`. */
export function policyOf(form: URLSearchParams): Policy {
  const count = Math.min(MOST_RULES, Number(form.get('rules') ?? 0) || 0)
  const rules = Array.from({ length: count }, (_, i) => ruleOf(form, i)).filter((rule) => rule !== undefined)
  return { keep_tags: linesOf(form, 'keep_tags'), keep_packages: linesOf(form, 'keep_packages'), rules }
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
