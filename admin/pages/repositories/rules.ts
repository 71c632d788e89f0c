/** Package rules of a repository: blocks, the minimum age, reserved names, quarantine, and the versions that they withhold at the moment. */
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from '../page.js'
import { tellMeWhen } from '../people/notification-link.js'
import { block, blockEffect, blockForm, blockList, unblock } from './blocks.js'
import { type RepositoryJson, repositoryOf } from './kinds.js'
import { closed, inWords } from './sections.js'
import { allowNow, withheldPage, withheldSection } from './withheld.js'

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
    return {
      title,
      ...(administers && { create: { text: 'Block a version', form: blockForm(known.key, context) } }),
      content: html`<section><h2>Blocks</h2>${blockList(known.blocked, context)}</section>
${known.repo_type !== 'local' && [minimumAgeSection(known, context), nameSection(known, context)]}
${known.repo_type === 'virtual' && mergingSection(known, context)}
${known.repo_type !== 'virtual' && [quarantineSection(known, context), signatureSection(known)]}
${await withheldSection(known.key, context)}
<p>${tellMeWhen(context, { repository: known.key, about: 'rules' })}</p>`,
    }
  },
  effects: {
    create: blockEffect,
    'minimum-age': (form) => minimumAgeInWords(daysOf(form), linesOf(form, 'exceptions')),
    names: (form) => namesInWords(linesOf(form, 'reserved'), linesOf(form, 'merged')),
  },
  handlers: {
    create: block,
    unblock,
    allow: (submission) => allowNow(submission, 'rules'),
    'minimum-age': (submission) => {
      const { form } = submission
      const body = { minimum_age_days: daysOf(form), minimum_age_exceptions: linesOf(form, 'exceptions') }
      return change(submission, 'the minimum age', body)
    },
    quarantine: (submission) =>
      change(submission, 'the quarantine of new versions', { quarantine_new_versions: submission.form.has('on') }),
    merging: (submission) =>
      change(submission, 'the merging of remote members', { merge_remote_members: submission.form.has('on') }),
    names: (submission) => {
      const { form } = submission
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

function daysOf(form: URLSearchParams): number {
  return Number(filledValue(form, 'days') ?? 0)
}

function minimumAgeInWords(days: number, exceptions: readonly string[]): string {
  if (!(days > 0)) return 'New versions from other registries can be used at once.'
  const except = exceptions.length > 0 ? `, except for ${inWords(exceptions)}` : ''
  return `New versions from other registries wait ${count(days, 'day')} before anybody gets them${except}.`
}

function minimumAgeSection(known: RepositoryJson, { administers, forms }: PageContext): Content {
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
    ])
  return html`<section><h2>Minimum age</h2><p>${minimumAgeInWords(days ?? 0, exceptions)}</p>
${administers && closed('Change the minimum age', form(), forms.wasRefused('minimum-age'))}</section>`
}

function namesInWords(reserved: readonly string[], merged: readonly string[]): string {
  const own =
    reserved.length === 0 ? 'No names are reserved.' : `Other registries are never asked for ${inWords(reserved)}.`
  return merged.length === 0 ? own : `${own} All members show their versions of ${inWords(merged)}.`
}

function nameSection(known: RepositoryJson, { administers, forms }: PageContext): Content {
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
    ])
  return html`<section><h2>Reserved names</h2><p>${namesInWords(reserved, merged)}</p>
${administers && closed('Change the reserved names', form(), forms.wasRefused('names'))}</section>`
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

function quarantineSection(known: RepositoryJson, { administers, forms }: PageContext): Content {
  const isOn = known.quarantine_new_versions === true
  const button = isOn ? 'Stop quarantining new versions' : 'Quarantine every new version'
  return html`<section><h2>Quarantine</h2>
<p>${isOn ? 'Nobody can download a new version until an administrator of this repository approves it.' : 'New versions need no review.'} <a href="${address.repository(known.key)}/quarantine">Quarantined and rejected versions</a></p>
${administers && forms.form('quarantine', { button, hidden: isOn ? {} : { on: 'yes' } })}</section>`
}

function signatureSection({ key }: RepositoryJson): Content {
  return html`<section><h2>Signatures</h2><p>Who must have built or signed new versions: <a href="${address.repository(key)}/signatures">Signatures and provenance</a></p></section>`
}
