/** The rules of the whole registry: blocks, reserved names, the minimum age, the freeze for use during a supply-chain attack, and the record of who downloads. */

import { ruleList } from '../../../protocol/rest/shapes/rules.js'
import { safeguardsShape } from '../../../protocol/rest/shapes/safeguards.js'
import { filledValue, linesOf } from '../../form.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { moment } from '../../table.js'
import { count } from '../../units.js'
import type { AdminPage, FormResult, FormSubmission } from '../page.js'
import { ONLY_REPORT, SAFEGUARDS as PATH, ruleSentences } from '../repositories/rule-list.js'
import { closed, inWords } from '../repositories/sections.js'
import { addRule, registryBlockEffect, registryRuleHandlers, registryRuleSections } from './registry-rules.js'
import { ruleReportPage } from './rule-report.js'

const UNDATED = [
  [
    'wait',
    'Wait',
    'Their age counts from when they were first seen here. A new remote repository of images or Go modules refuses them all at first',
  ],
  ['allow', 'Allow', 'They are served at once, so the minimum age does not protect you from them'],
] as const

const safeguards: AdminPage = {
  path: PATH,
  link: { text: 'Safeguards', for: 'auditor' },
  show: async (context) => {
    const { rest, forms, administers, audits } = context
    const now = await rest.get(api`/safeguards`, safeguardsShape)
    const all = audits ? (await rest.get(api`/rules`, ruleList)).items : []
    const rules = all.filter(({ origin }) => origin.kind === 'registry' || origin.kind === 'project')
    const tried = rules.filter((rule) => rule.kind === 'minimum_age' && rule.only_reports)
    const freeze = () =>
      now.nothing_newer_than === null
        ? forms.form('freeze', { button: 'Refuse what is newer' }, (fields) =>
            fields.text('time', 'Nothing newer than', { type: 'datetime-local', required: true, hint: 'In UTC' }),
          )
        : forms.form('thaw', { button: 'Take newer versions again' })
    const age = () =>
      forms.form('age', { button: 'Save the minimum age' }, (fields) => [
        fields.text('days', 'Days to wait', { type: 'number', value: String(now.minimum_age_days) }),
        fields.area('exceptions', 'Exceptions', {
          value: now.exceptions.join('\n'),
          hint: 'Your own scopes, such as @acme/*, or name@version; one on each line. They may be newer, too',
        }),
        fields.radios('undated', 'Versions without a date from their upstream', UNDATED, now.undated),
        fields.check('only_reports', ONLY_REPORT),
      ])
    const downloaders = () =>
      forms.form('downloaders', { button: 'Save the time' }, (fields) =>
        fields.text('days', 'Days to keep', {
          type: 'number',
          value: String(now.downloader_days),
          hint: '0 deletes what is recorded. Ask whether your people must be told first',
        }),
      )
    return {
      title: 'Safeguards',
      content: html`<section><h2>The day of a worm</h2>
${now.nothing_newer_than === null ? html`<p>Stop new versions from all other registries in one step.</p>` : html`<p class="notice">Nobody gets versions that other registries published after ${moment(now.nothing_newer_than)}.</p>`}
${administers && freeze()}</section>
<section><h2>Minimum age</h2><p>${ageInWords(now.minimum_age_days, now.exceptions)}</p>
<p>${now.undated === 'allow' ? 'Versions without a date from their upstream are served at once.' : 'Versions without a date from their upstream wait from when they were first seen here.'}</p>
${tried.length > 0 && ruleSentences(tried, 'Another minimum age is being tried:', context)}
${administers && closed('Change the minimum age', age(), forms.wasRefused('age'))}</section>
${audits && registryRuleSections(rules, context)}
<section><h2>Who downloads</h2><p>${downloadersInWords(now.downloader_days)}</p>
${administers && closed('Change what is recorded', downloaders(), forms.wasRefused('downloaders'))}</section>`,
    }
  },
  effects: {
    block: registryBlockEffect,
    age: (form) => ageInWords(daysOf(form), linesOf(form, 'exceptions')),
    downloaders: (form) => downloadersInWords(daysOf(form)),
  },
  handlers: {
    ...registryRuleHandlers,
    freeze: (sent) =>
      change(sent, 'Newer versions are refused now.', { nothing_newer_than: filledValue(sent.form, 'time') ?? '' }),
    thaw: (sent) => change(sent, 'Newer versions are taken again.', { nothing_newer_than: null }),
    age: (sent) =>
      sent.form.has('only_reports')
        ? addRule(sent, api`/rules/minimum-age`, {
            days: daysOf(sent.form),
            exceptions: linesOf(sent.form, 'exceptions'),
          })
        : change(sent, 'Saved the minimum age.', {
            minimum_age_days: daysOf(sent.form),
            exceptions: linesOf(sent.form, 'exceptions'),
            undated: filledValue(sent.form, 'undated'),
          }),
    downloaders: (sent) => change(sent, 'Saved what is recorded.', { downloader_days: daysOf(sent.form) }),
  },
}

export const safeguardPages: readonly AdminPage[] = [safeguards, ruleReportPage]

async function change({ rest }: FormSubmission, notice: string, body: object): Promise<FormResult> {
  await rest.send('PATCH', api`/safeguards`, body)
  return { redirect: PATH, notice }
}

function daysOf(form: URLSearchParams): number {
  return Number(filledValue(form, 'days') ?? 0)
}

function ageInWords(days: number, exceptions: readonly string[]): string {
  if (!(days > 0))
    return 'New versions from other registries can be used at once, unless a repository has a minimum age.'
  const except = exceptions.length > 0 ? `, except for ${inWords(exceptions)}` : ''
  return `New versions from other registries wait ${count(days, 'day')}${except}. A repository’s own minimum age replaces this.`
}

function downloadersInWords(days: number): string {
  return days > 0
    ? `The user and the address of each download are kept for ${count(days, 'day')}. Administrators and auditors see them.`
    : 'Downloads are counted, but it is not recorded who downloads.'
}
