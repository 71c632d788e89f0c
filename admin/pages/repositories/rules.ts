/**
 * The rules in force for a repository, each with its origin, the forms for its own rules, and the versions that are withheld at the moment.
 * What the page says about a guard comes from the list of rules in force alone.
 */

import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from '../page.js'
import { tellMeWhen } from '../people/notification-link.js'
import { block, blockEffect, blockForm, unblock } from './blocks.js'
import { type RepositoryJson, repositoryOf } from './kinds.js'
import { enforceRule, ONLY_REPORT, removeRule, ruleSentences, rulesIn } from './rule-list.js'
import { closed, inWords } from './sections.js'
import { allowNow, firstWithheld, withheldPage, withheldSection } from './withheld.js'

const rules: AdminPage = {
  path: '/browse/{repository}/rules',
  tab: 'rules',
  show: async (context) => {
    const { rest, params, administers } = context
    const known = await repositoryOf(rest, params)
    const title = `Rules of ${known.key}`
    if (known.blocked === undefined)
      return {
        title,
        content: html`<p class="empty">Only the repository's administrators and auditors see its rules.</p>`,
      }
    const [inForce, withheld] = [await rulesIn(rest, known.key), await firstWithheld(rest, known.key)]
    const list = (none: string, ...kinds: RuleInForce['kind'][]) =>
      ruleSentences(
        inForce.filter(({ kind }) => kinds.includes(kind)),
        none,
        context,
      )
    const isVirtual = known.repo_type === 'virtual'
    // Advisories can block versions, too, and a virtual repository has no list of what its members withhold.
    const isAllServed =
      !isVirtual && withheld.items.length === 0 && withheld.next === null && withheld.gap === undefined
    const noReview = isVirtual ? 'No member that you may audit reviews new versions.' : 'New versions need no review.'
    return {
      title,
      ...(administers && { create: { text: 'Block a version', form: blockForm(known.key, context) } }),
      content: html`${isVirtual && html`<p class="note">This list includes the rules of the members that you may audit.</p>`}
<section><h2>Blocks</h2>${list(isAllServed ? 'No version is blocked.' : 'There are no blocks.', 'block')}</section>
<section><h2>Advisories</h2>${list('No advisories apply.', 'advisories')}</section>
${
  known.repo_type !== 'local' &&
  html`<section><h2>Minimum age</h2>${list(minimumAgeInWords(0, []), 'freeze', 'minimum_age', 'minimum_age_exception')}
${administers && minimumAgeForm(known, context)}</section>
<section><h2>Reserved names</h2>${list(namesInWords([], []), 'reserved_name')}${mergedNames(known)}
${administers && nameForm(known, context)}</section>`
}
${isVirtual && mergingSection(known, context)}
<section><h2>Quarantine and plugins</h2>${list(noReview, 'quarantine', 'plugin')}${!isVirtual && quarantineLinks(known, context)}</section>
<section><h2>Signatures</h2>${list('New versions need no signature.', 'signatures')}
${!isVirtual && html`<p><a href="${address.repository(known.key)}/signatures">Signatures and provenance</a></p>`}</section>
${isVirtual ? html`<p class="note">The tab Rules of each member lists the versions that it withholds.</p>` : withheldSection(known.key, withheld, context)}
<p>${tellMeWhen(context, { repository: known.key, about: 'rules' })}</p>`,
    }
  },
  effects: {
    create: blockEffect,
    'minimum-age': (form) =>
      daysOf(form) > 0
        ? minimumAgeInWords(daysOf(form), linesOf(form, 'exceptions'))
        : 'This repository has no minimum age of its own. That of the registry applies, if there is one.',
    names: (form) => namesInWords(linesOf(form, 'reserved'), linesOf(form, 'merged')),
  },
  handlers: {
    create: block,
    unblock,
    enforce: ({ rest, params, of }) => enforceRule(rest, of, pathOf(params)),
    remove: ({ rest, params, of }) => removeRule(rest, of, pathOf(params)),
    allow: (submission) => allowNow(submission, 'rules'),
    'minimum-age': (submission) => {
      const { form } = submission
      // JSON would turn NaN into null, which removes the minimum age.
      if (Number.isNaN(daysOf(form))) throw new RegistryError('invalid', '“Days to wait” must be a number')
      if (form.has('only_reports'))
        return report(submission, api`/rules/minimum-age`, [
          { days: daysOf(form), exceptions: linesOf(form, 'exceptions') },
        ])
      const body = { minimum_age_days: daysOf(form), minimum_age_exceptions: linesOf(form, 'exceptions') }
      return change(submission, 'the minimum age', body)
    },
    quarantine: (submission) =>
      change(submission, 'the quarantine of new versions', { quarantine_new_versions: submission.form.has('on') }),
    merging: (submission) =>
      change(submission, 'the merging of remote members', { merge_remote_members: submission.form.has('on') }),
    names: async (submission) => {
      const { rest, params, form } = submission
      if (form.has('only_reports')) {
        const { reserved_names: enforced = [] } = await repositoryOf(rest, params)
        const added = linesOf(form, 'reserved').filter((name) => !enforced.includes(name))
        return report(
          submission,
          api`/rules/reserved-names`,
          added.map((name) => ({ name })),
        )
      }
      const merged = form.has('merged') ? { merged_names: linesOf(form, 'merged') } : {}
      return change(submission, 'the reserved names', { reserved_names: linesOf(form, 'reserved'), ...merged })
    },
  },
}

export const rulePages: readonly AdminPage[] = [rules, withheldPage]

async function change(
  { rest, params: { repository = '' } }: FormSubmission,
  what: string,
  body: object,
): Promise<FormResult> {
  await rest.send('PATCH', api`/repositories/${repository}`, body)
  return { redirect: `${address.repository(repository)}/rules`, notice: `Saved ${what} of ${repository}.` }
}

/** `path`: that of the endpoint which adds this kind of rule. */
async function report({ rest, params }: FormSubmission, path: string, added: readonly object[]): Promise<FormResult> {
  for (const rule of added)
    await rest.send('POST', path, { ...rule, repository: params.repository, only_reports: true })
  return { redirect: pathOf(params), notice: `Added ${count(added.length, 'rule')} in the mode that only reports.` }
}

function pathOf({ repository = '' }: Record<string, string>): string {
  return `${address.repository(repository)}/rules`
}

function daysOf(form: URLSearchParams): number {
  return Number(filledValue(form, 'days') ?? 0)
}

function minimumAgeInWords(days: number, exceptions: readonly string[]): string {
  if (!(days > 0)) return 'New versions from other registries can be used at once.'
  const except = exceptions.length > 0 ? `, except for ${inWords(exceptions)}` : ''
  return `New versions from other registries wait ${count(days, 'day')} before anybody gets them${except}.`
}

function minimumAgeForm(known: RepositoryJson, { forms }: PageContext): Content {
  const { minimum_age_days: days, minimum_age_exceptions: exceptions = [] } = known
  const form = () =>
    forms.form('minimum-age', { button: 'Save the minimum age' }, (fields) => [
      fields.text('days', 'Days to wait', {
        type: 'number',
        value: String(days ?? 0),
        hint: 'Malicious versions are usually found within days',
      }),
      fields.more(
        'Exceptions',
        fields.area('exceptions', 'Packages that need not wait', {
          value: exceptions.join('\n'),
          hint: 'Names, patterns or name@versions, one on each line',
        }),
      ),
      fields.check('only_reports', ONLY_REPORT),
    ])
  return closed('Change the minimum age', form(), forms.wasRefused('minimum-age'))
}

function namesInWords(reserved: readonly string[], merged: readonly string[]): string {
  const own =
    reserved.length === 0 ? 'No names are reserved.' : `Other registries are never asked for ${inWords(reserved)}.`
  return merged.length === 0 ? own : `${own} All members show their versions of ${inWords(merged)}.`
}

function mergedNames({ merged_names: merged = [] }: RepositoryJson): Content {
  return merged.length > 0 && html`<p>All members show their versions of ${inWords(merged)}.</p>`
}

function nameForm(known: RepositoryJson, { forms }: PageContext): Content {
  const { reserved_names: reserved = [], merged_names: merged = [], repo_type: type } = known
  const form = () =>
    forms.form('names', { button: 'Save the names' }, (fields) => [
      fields.area('reserved', 'Reserved names', {
        value: reserved.join('\n'),
        hint: 'Such as @acme/*, one on each line. Then nobody can slip in a package under your names from elsewhere',
      }),
      type === 'virtual' &&
        fields.more(
          'More',
          fields.area('merged', 'Merged names', {
            value: merged.join('\n'),
            hint: 'The versions of all members are shown, instead of those of the first member that has the name',
          }),
        ),
      fields.check('only_reports', 'Only report the new names: keep asking for them, and show what was fetched'),
    ])
  return closed('Change the reserved names', form(), forms.wasRefused('names'))
}

function mergingSection(known: RepositoryJson, { administers, forms }: PageContext): Content {
  const isOn = known.merge_remote_members === true
  const button = isOn ? 'Stop merging remote members' : 'Merge remote members'
  const state = isOn
    ? 'All remote members show their versions of a package, so each of their registries can add versions to the packages of the others.'
    : 'The first remote member that has a package provides all of its versions.'
  return html`<section><h2>Remote members</h2><p>${state} This does not concern the names of local members.</p>
${administers && forms.form('merging', { button, hidden: isOn ? {} : { on: 'yes' } })}</section>`
}

function quarantineLinks(known: RepositoryJson, { administers, forms }: PageContext): Content {
  const isOn = known.quarantine_new_versions === true
  const button = isOn ? 'Stop quarantining new versions' : 'Quarantine every new version'
  return html`<p><a href="${address.repository(known.key)}/quarantine">Quarantined and rejected versions</a></p>
${administers && forms.form('quarantine', { button, hidden: isOn ? {} : { on: 'yes' } })}`
}
