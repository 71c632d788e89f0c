/** Whether the reader gets a package, which rule or right decides that, until when, and who can change it. */

import type { z } from 'zod'
import { whoList } from '../../../protocol/rest/shapes/access.js'
import { explanationShape, type memberShape } from '../../../protocol/rest/shapes/explanation.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, properties, type Row, row, table } from '../../table.js'
import { count, duration } from '../../units.js'
import { address } from '../address.js'
import { ADVISORY_SETTINGS } from '../advisories/words.js'
import type { AdminPage, PageContext } from '../page.js'
import { advisoriesOf } from './glance.js'
import { withinPackage } from './head.js'

type Member = z.output<typeof memberShape>
type Explanation = z.output<typeof explanationShape>

const RULES: Record<string, string> = {
  access: 'rights',
  reserved: 'a reserved name',
  blocked: 'a rule of the repository',
  cooldown: 'a minimum age for new versions, or the emergency stop',
  withdrawn: 'the upstream',
  held: 'the quarantine',
  rejected: 'a review',
  malware: 'an advisory about malware',
  vulnerable: 'an advisory about a vulnerability',
}

/** The tab of the repository where a decision can be changed. Default: that of the rules. */
const CHANGED_AT: Record<string, [tab: string, text: string]> = {
  access: ['access', 'See who has access'],
  held: ['quarantine', 'Review it'],
  rejected: ['quarantine?state=rejected', 'See what was rejected'],
}

export const whyPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/why/{name*}',
    isOpen: true,
    show: async (context) => {
      const { rest, params, query, visitor } = context
      const [key, name, version] = [params.repository ?? '', params.name ?? '', query.get('version') ?? undefined]
      const said = await rest.get(api`/repositories/${key}/explain`, explanationShape, { package: name, version })
      const newest = said.newest_refused
      const what = said.version === null ? said.package : `${said.package} ${said.version}`
      // Logging in can give rights, but does not change what rules refuse.
      const isOpen = said.allowed || (said.rule !== null && said.rule !== 'access')
      const reader = visitor.principal.user || isOpen ? 'You' : 'Without a log-in, you'
      const verdict = said.allowed ? 'can get it' : said.found ? 'cannot get it' : 'do not find it'
      const view = {
        title: what,
        trail: [
          { text: key, path: address.repository(key) },
          { text: name, path: address.package(key, name, version) },
        ],
        content: html`<p class="${said.allowed ? 'said' : 'problem'}"><strong>${reader} ${verdict}.</strong> ${said.reason}.</p>
${newest !== null && html`<p class="notice">The newest version, ${newest.version}, cannot be used: ${newest.reason}.</p>`}
${properties(...decided(said))}${said.found && (await advisoriesOf(context, name, version))}
${await whoCanChange(context, key, said)}
${said.members.some((one) => one.key !== key || one.repo_type !== 'local') && html`<section><h2>${said.members.length === 1 ? 'The repository' : 'Each repository behind it'}</h2>${table(['Repository', 'Answer', 'Until', 'Last checked', 'On this machine'], said.members.map(memberRow), '')}</section>`}`,
      }
      return withinPackage(context, { name, version, tab: 'access' }, view)
    },
  },
]

function decided({
  rule,
  members,
  served_by,
  settings_changed_at,
  settings_changed_by,
}: Explanation): [string, Content][] {
  const until = members.find((one) => one.rule === rule && one.until !== null)?.until
  return [
    ...(rule === null ? [] : [['Decided by', RULES[rule] ?? rule] satisfies [string, Content]]),
    ...(served_by === null
      ? []
      : [
          ['Comes from', html`<a href="${address.repository(served_by)}">${served_by}</a>`] satisfies [string, Content],
        ]),
    ...(until ? [['Can be used from', moment(until)] satisfies [string, Content]] : []),
    ...(settings_changed_at === null
      ? []
      : [
          [
            'Settings last changed',
            html`${moment(settings_changed_at)}${settings_changed_by !== null && ` by ${settings_changed_by}`}`,
          ] satisfies [string, Content],
        ]),
  ]
}

/** Only people who may audit the repository see names. Others are told which role is responsible. */
async function whoCanChange(
  { rest, visitor, audits, hasAccounts }: PageContext,
  key: string,
  { allowed, rule }: Explanation,
): Promise<Html | undefined> {
  if (allowed) return undefined
  if (rule === 'malware' || rule === 'vulnerable')
    return html`<section><h2>Who can change that</h2>
<p>The administrators of this registry, by an exception on the page of the advisory.${audits && hasAccounts && html` <a href="${ADVISORY_SETTINGS}">See the policy</a>`}</p></section>`
  const known =
    visitor.principal.user && (await rest.find(api`/repositories/${key}/access`, whoList, { action: 'admin' }))
  const names = known?.items.flatMap(({ username, partly }) => (partly ? [] : [username])).join(', ')
  const [tab, text] = CHANGED_AT[rule ?? ''] ?? ['rules', 'See the rules']
  return html`<section><h2>Who can change that</h2>
<p>${names ? html`These people administer <code>${key}</code>: ${names}. <a href="${address.repository(key)}/${tab}">${text}</a>` : html`The administrators of <code>${key}</code>, and of this registry.`}</p>
${rule === 'access' && !visitor.principal.user && html`<p>A log-in may be enough.</p>`}</section>`
}

function memberRow(one: Member): Row {
  const held = one.files === null ? '—' : `${one.files_held ?? 0} of ${count(one.files, 'file')}`
  const age =
    one.age_seconds === null
      ? '—'
      : `${duration(one.age_seconds * 1000)} ago${one.stale ? '; the upstream does not answer' : ''}`
  return row(
    html`<a href="${address.repository(one.key)}">${one.key}</a> <small>${one.repo_type}</small>`,
    one.reason,
    one.until === null ? '—' : moment(one.until),
    age,
    held,
  )
}
