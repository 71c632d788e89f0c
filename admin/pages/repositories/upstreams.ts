/** Upstreams of remote repositories: whether they answer, what limits them, their credentials and their mirrors. */

import type { z } from 'zod'
import {
  type hostShape,
  upstreamCheckShape,
  upstreamList,
  type upstreamShape,
} from '../../../protocol/rest/shapes/upstreams.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, type RestClient } from '../../rest.js'
import { ago, moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from '../page.js'
import { formatIn, type RepositoryJson, repositoryOf } from './kinds.js'
import { closed } from './sections.js'
import { settingsIn, siteSection } from './site-settings.js'

type Host = z.output<typeof hostShape>

/** Tells the form that removes the keys of an upstream from the one that replaces them. */
const NO_KEYS = 'none'
const CHECKED = 'checked'
/** The limit is the number of upstreams that a page lists. */
const MOST_CHECKED = 100

const STATES: Record<string, [look: string, words: string]> = {
  not_asked: ['', 'not asked lately'],
  answers: ['online', 'answers'],
  throttled: ['pending', 'limits requests'],
  fails: ['offline', 'fails'],
  paused: ['offline', 'paused'],
}

const list: AdminPage = {
  path: '/admin/upstreams',
  link: { text: 'Upstreams', for: 'auditor' },
  show: async ({ rest, query, path, forms, formatOf, administers, nowMs }) => {
    const wanted = { troubled: query.get('troubled') === 'true' ? 'true' : undefined }
    const after = query.get('after')
    const found = await rest.get(api`/upstreams`, upstreamList, { ...wanted, after: after ?? undefined })
    const rows = found.items.flatMap((one) =>
      one.hosts.map((each, i) =>
        row(
          html`${i > 0 ? `Mirror of ${one.repository}` : html`<a href="${tabOf(one.repository)}">${one.repository}</a>`} <small>${hostOf(each)}</small>`,
          formatOf(one.format),
          stateOf(each),
          troubleOf(each, nowMs),
          i > 0 ? '—' : one.has_credentials ? 'set' : 'none',
          i > 0 ? '—' : html`<a href="${address.repository(one.repository)}/rules">${rulesOf(one)}</a>`,
        ),
      ),
    )
    const keys = found.items.map(({ repository }) => repository).join(' ')
    const filter = (text: string, troubled?: string) =>
      html`<a href="${path}${troubled && '?troubled=true'}"${troubled === wanted.troubled && html` aria-current="true"`}>${text}</a>`
    return {
      title: 'Upstreams',
      content: html`<div class="heading"><nav class="orders" aria-label="Filter">${filter('All')}${filter('With problems', 'true')}</nav>${administers && keys !== '' && forms.form('check', { button: 'Check all now', of: keys })}</div>
${table(['Repository', 'Format', 'Status', 'Last problem', 'Credentials', 'Rules'], rows, wanted.troubled ? 'No upstream has problems.' : 'No repository fetches from another registry.')}${pager(path, wanted, found, after)}`,
    }
  },
  handlers: {
    check: async ({ rest, of }) => {
      const keys = of.split(' ').slice(0, MOST_CHECKED)
      const problems = await Promise.all(keys.map((key) => upstreamProblem(rest, key)))
      const answering = problems.filter((problem) => problem === undefined).length
      return {
        redirect: '/admin/upstreams',
        notice: `Asked ${count(keys.length, 'upstream')}: ${answering} answered well.`,
      }
    },
  },
}

const one: AdminPage = {
  path: '/browse/{repository}/upstream',
  tab: 'upstream',
  show: async (context) => {
    const { rest, params, administers, forms } = context
    const known = await repositoryOf(rest, params)
    const found = await rest.find(api`/upstreams`, upstreamList, { repository: known.key })
    const [status] = found?.items ?? []
    const { has_signed_upstreams: hasKeys, remote_settings: offered = [] } = (await formatIn(rest, known)) ?? {}
    const title = `Upstream of ${known.key}`
    if (known.repo_type !== 'remote')
      return { title, content: html`<p class="empty">${known.key} fetches nothing from another registry.</p>` }
    return {
      title,
      content: html`${status?.hosts[0] && context.query.has(CHECKED) && outcome(status.hosts[0])}
${status && hostTable(status.hosts, context.nowMs)}
${administers && html`<div class="actions">${forms.form('check', { button: 'Check now' })}</div>`}
${addressSection(known, context)}${offered.length > 0 && siteSection(known, offered, context)}${status && [credentialSection(status.has_credentials, context), otherHosts(status, context)]}${administers && hasKeys && signingKeys(context)}`,
    }
  },
  handlers: {
    check: async ({ rest, params }) => {
      const key = params.repository ?? ''
      const { status, reason, is_usable, finding } = await checkUpstream(rest, key)
      const { items } = await rest.get(api`/upstreams`, upstreamList, { repository: key })
      // Some addresses are refused before a request is sent, which is no problem of the other side.
      const isKnown = status !== null || items.some(({ hosts: [first] }) => first && first.problem !== null)
      if (!isKnown) throw new RegistryError('upstream', reason ?? 'It does not answer')
      const found = is_usable === false || finding === undefined ? '' : ` ${finding}.`
      return { redirect: `${tabOf(key)}?${CHECKED}=yes`, notice: `Asked the upstream of ${key}.${found}` }
    },
    edit: async ({ rest, params, form }) => {
      const [ttl, mirrors] = [filledValue(form, 'ttl'), linesOf(form, 'mirrors')]
      const { upstream_mirrors } = await repositoryOf(rest, params)
      return change({ rest, params }, 'Saved the address', {
        upstream_url: form.get('url')?.trim() ?? '',
        ...(mirrors.length > 0 || upstream_mirrors ? { upstream_mirrors: mirrors } : {}),
        metadata_ttl_seconds: ttl === undefined ? null : Number(ttl),
      })
    },
    site: ({ rest, params, form }) => change({ rest, params }, 'Saved the description', { settings: settingsIn(form) }),
    credentials: ({ rest, params, form }) =>
      change({ rest, params }, 'Set the credentials', { upstream_auth: credentialsOf(form) }),
    forget: ({ rest, params }) => change({ rest, params }, 'Removed the credentials', { upstream_auth: null }),
    other: ({ rest, params, form }) => {
      const auth = { url: filledValue(form, 'folder'), ...credentialsOf(form) }
      return change({ rest, params }, 'Set the credentials for another host', {
        upstream_other_auth: { [filledValue(form, 'label') ?? '']: auth },
      })
    },
    'forget-other': ({ rest, params, of }) =>
      change({ rest, params }, 'Removed the credentials for another host', { upstream_other_auth: { [of]: null } }),
    keys: ({ rest, params, form, of }) => {
      const keys = of === NO_KEYS ? null : filledValue(form, 'keys')
      if (keys === undefined) throw new RegistryError('invalid', 'The keys are missing')
      return change({ rest, params }, `${keys === null ? 'Removed' : 'Saved'} the signing keys`, {
        upstream_keys: keys,
      })
    },
  },
  maxFormBytes: 1024 * 1024,
}

export const upstreamPages: readonly AdminPage[] = [list, one]

/** Many registries answer 404 at their own address, so that is no problem. undefined: there is none. */
export async function upstreamProblem(rest: Pick<RestClient, 'send'>, key: string): Promise<string | undefined> {
  const { status, reason, is_usable, finding } = await checkUpstream(rest, key)
  if (status === null) return `The upstream of ${key} does not answer${reason === null ? '' : `: ${reason}`}`
  if (is_usable === false) return `The upstream of ${key} cannot be used: ${finding}`
  return status >= 500 ? `The upstream of ${key} answered ${status}` : undefined
}

async function checkUpstream(
  rest: Pick<RestClient, 'send'>,
  key: string,
): Promise<z.output<typeof upstreamCheckShape>> {
  return upstreamCheckShape.parse(await rest.send('POST', api`/upstreams/${key}/check`))
}

/** What the last request found. */
function outcome({ state, problem }: Host): Content {
  return state === 'answers' || problem === null
    ? html`<p class="said" role="status">It answers.</p>`
    : html`<p class="problem" role="alert">${problem.sentence}.</p>`
}

async function change(
  { rest, params: { repository = '' } }: Pick<FormSubmission, 'rest' | 'params'>,
  done: string,
  body: object,
): Promise<FormResult> {
  await rest.send('PATCH', api`/repositories/${repository}`, body)
  return { redirect: tabOf(repository), notice: `${done} of the upstream of ${repository}.` }
}

function tabOf(key: string): string {
  return `${address.repository(key)}/upstream`
}

function stateOf({ state }: Host): Content {
  const [look, words] = STATES[state] ?? ['', state]
  return html`<span class="state ${look}">${words}</span>`
}

/** The address may have a long path, which the page of the repository shows. */
function hostOf({ url }: Host): string {
  return URL.canParse(url) ? new URL(url).host : url
}

function troubleOf({ problem, paused_until, quota_used_until }: Host, nowMs: number): Content {
  if (problem === null && paused_until === null && quota_used_until === null) return '—'
  return html`${problem !== null && html`${problem.sentence}, ${ago(problem.at, nowMs)}`}
${paused_until !== null && html`<small>asked again at ${moment(paused_until, true)}</small>`}
${quota_used_until !== null && html`<small>some requests wait until ${moment(quota_used_until, true)}</small>`}`
}

function rulesOf({ minimum_age_days: days, blocked }: z.output<typeof upstreamShape>): string {
  const words = [days > 0 && `minimum age ${count(days, 'day')}`, blocked > 0 && `${blocked} blocked`].filter(Boolean)
  return words.join(', ') || 'none'
}

function hostTable(hosts: readonly Host[], nowMs: number): Content {
  const rows = hosts.map((each, i) =>
    row(
      html`<code>${each.url}</code>${i > 0 && html` <small>mirror</small>`}`,
      stateOf(each),
      ago(each.answered_at, nowMs),
      troubleOf(each, nowMs),
      `${each.requests_running} running, ${each.requests_waiting} waiting${each.requests_per_second === null ? '' : `, at most ${each.requests_per_second} a second`}`,
    ),
  )
  return table(['Address', 'Status', 'Last answer', 'Last problem', 'Requests'], rows, '')
}

function addressSection(known: RepositoryJson, { forms, administers }: PageContext): Content {
  const { upstream_url: url, upstream_mirrors: mirrors = [], metadata_ttl_seconds: ttl } = known
  const form = () =>
    forms.form('edit', { button: 'Save' }, (fields) => [
      fields.text('url', 'Upstream URL', {
        value: url ?? '',
        required: true,
        hint: 'A new host removes the credentials',
      }),
      fields.text('ttl', 'Look for new versions after', {
        type: 'number',
        value: String(ttl ?? ''),
        hint: 'In seconds. Empty: 60',
      }),
      fields.area('mirrors', 'Mirrors', {
        value: mirrors.join('\n'),
        rows: 2,
        hint: 'URLs, one on each line. They are asked in this order while the upstream does not answer',
      }),
    ])
  return html`<section><h2>Address</h2><p>Packages come from ${url === null ? 'another registry' : html`<code>${url}</code>`}${mirrors.length > 0 && ` or ${count(mirrors.length, 'mirror')}`}. New versions are looked for after ${count(ttl ?? 60, 'second')}.</p>
${administers && closed('Change the address or its mirrors', form(), forms.wasRefused('edit'))}</section>`
}

function credentialFields(fields: FieldBuilder): Content {
  return [
    fields.select('kind', 'Kind', [
      ['basic', 'user name and password'],
      ['token', 'token (Bearer)'],
      ['header', 'header of another name'],
    ]),
    fields.text('name', 'User name or header', { hint: 'Not for a token' }),
    fields.text('secret', 'Password, token or value', { type: 'password', required: true }),
  ]
}

function credentialSection(areSet: boolean, { forms, administers }: PageContext): Content {
  const form = () => forms.form('credentials', { button: 'Save credentials' }, credentialFields)
  return html`<section><h2>Credentials</h2><p>${areSet ? 'Credentials are set. They are never shown.' : 'The upstream is asked without credentials.'}</p>
${administers && [closed(areSet ? 'Replace the credentials' : 'Set credentials', form(), forms.wasRefused('credentials')), areSet && forms.form('forget', { button: 'Remove credentials' })]}</section>`
}

function otherHosts(
  { other_credentials: others = [] }: z.output<typeof upstreamShape>,
  { forms, administers }: PageContext,
): Content {
  const rows = others.map(({ name, url }) =>
    row(name, html`<code>${url}</code>`, administers && forms.form('forget-other', { button: 'Remove', of: name })),
  )
  const form = () =>
    forms.form('other', { button: 'Add host' }, (fields) => [
      fields.text('label', 'Label', { required: true, hint: 'Lowercase letters, digits and hyphens' }),
      fields.text('folder', 'Address of the host', {
        required: true,
        hint: 'Only addresses below it get the credentials',
      }),
      credentialFields(fields),
    ])
  return html`<section><h2>Other hosts</h2><p>Some upstreams have their files at other hosts, such as a forge that needs a token of its own.</p>
${rows.length > 0 && table(['Label', 'Address', 'Action'], rows, '')}${administers && closed('Add a host', form(), forms.wasRefused('other'))}</section>`
}

function signingKeys({ forms }: PageContext): Content {
  const form = forms.form('keys', { button: 'Save keys' }, (fields) =>
    fields.area('keys', 'Public keys', {
      required: true,
      hint: 'OpenPGP keys in ASCII armour, or for Alpine RSA keys in PEM. They replace the present keys, which are not shown',
    }),
  )
  return html`<section><h2>Signing keys</h2><p>With keys, a new index of the upstream is accepted only if one of them signed it.</p>
${closed('Set keys', form, forms.wasRefused('keys'))}
${forms.form('keys', { button: 'Remove keys', of: NO_KEYS, danger: 'Accept indexes that nobody signed' })}</section>`
}

function credentialsOf(form: URLSearchParams): object {
  const [name, secret] = [filledValue(form, 'name'), form.get('secret') ?? '']
  if (form.get('kind') === 'token') return { token: secret.trim() }
  if (name === undefined) throw new RegistryError('invalid', 'The name is missing')
  return form.get('kind') === 'header' ? { header: name, value: secret } : { username: name, password: secret }
}
