/** Upstreams of remote repositories: whether they answer, what limits them, their credentials and their mirrors. */
import type { z } from 'zod'
import {
  type hostShape,
  upstreamCheckShape,
  upstreamList,
  type upstreamShape,
} from '../../../protocol/api/shapes/upstreams.js'
import { formatList, repositoryShape } from '../../../protocol/api/shapes.js'
import { RegistryError } from '../../../protocol/errors.js'
import { filledValue, linesOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, type RestClient } from '../../rest.js'
import { moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'

type Host = z.output<typeof hostShape>

/** Tells the form that removes the keys of an upstream from the one that replaces them. */
const NO_KEYS = 'none'
const CHECKED = 'checked'

const STATES: Record<string, [look: string, words: string]> = {
  not_asked: ['', 'not asked yet'],
  answers: ['online', 'answers'],
  throttled: ['pending', 'limits requests'],
  fails: ['offline', 'fails'],
  paused: ['offline', 'paused'],
}

const list: AdminPage = {
  path: '/admin/upstreams',
  link: { text: 'Upstreams', for: 'auditor' },
  show: async ({ rest, query, path, forms }) => {
    const wanted = { troubled: query.get('troubled') === 'true' ? 'true' : undefined }
    const after = query.get('after')
    const found = await rest.get(api`/upstreams`, upstreamList, { ...wanted, after: after ?? undefined })
    const rows = found.items.flatMap((one) =>
      one.hosts.map((each, i) =>
        row(
          i > 0
            ? html`<small>mirror of ${one.repository}</small>`
            : html`<a href="${`${address.repository(one.repository)}/upstream`}">${one.repository}</a> <small>${one.format}</small>`,
          stateOf(each),
          hostOf(each),
          html`<div class="subject">${troubleOf(each)}</div>`,
          i === 0 && (one.has_credentials ? 'set' : 'none'),
          i === 0 && html`<a href="${`${address.repository(one.repository)}/rules`}">${rulesOf(one)}</a>`,
        ),
      ),
    )
    return {
      title: 'Upstreams',
      content: html`${forms.searchForm('Filter', query, (fields) => fields.check('troubled', 'Only those with problems', { value: 'true' }))}
${table(['Repository', 'Status', 'Upstream', 'Last problem', 'Credentials', 'Rules'], rows, wanted.troubled ? 'No upstream has problems.' : 'There are no remote repositories.')}${pager(path, wanted, found, after)}`,
    }
  },
}

const one: AdminPage = {
  path: '/browse/{repository}/upstream',
  tab: 'upstream',
  show: async (context) => {
    const { rest, params, administers, forms } = context
    const known = await rest.get(api`/repositories/${params.repository ?? ''}`, repositoryShape)
    const found = await rest.find(api`/upstreams`, upstreamList, { repository: known.key })
    const [status] = found?.items ?? []
    const { items: formats } = await rest.get(api`/formats`, formatList)
    const hasKeys = formats.some((one) => one.name === known.format && one.has_signed_upstreams)
    return {
      title: `Upstream of ${known.key}`,
      content: html`${known.repo_type !== 'remote' && html`<p class="empty">Only remote repositories have an upstream.</p>`}
${status?.hosts[0] && context.query.has(CHECKED) && outcome(status.hosts[0])}
${status && hostTable(status.hosts)}
${administers && known.repo_type === 'remote' && html`<div class="actions">${forms.form('check', { button: 'Check now' })}</div>${settings(known, status?.has_credentials ?? false, context)}${hasKeys && signingKeys(context)}`}`,
    }
  },
  handlers: {
    check: async ({ rest, params }) => {
      const key = params.repository ?? ''
      const { status, reason } = await checkUpstream(rest, key)
      const { items } = await rest.get(api`/upstreams`, upstreamList, { repository: key })
      // Some addresses are refused before a request is sent, which is no problem of the other side.
      const isKnown = status !== null || items.some(({ hosts: [first] }) => first && first.problem !== null)
      if (!isKnown) throw new RegistryError('upstream', reason ?? 'It does not answer')
      return { redirect: `${address.repository(key)}/upstream?${CHECKED}=yes`, notice: `Asked the upstream of ${key}.` }
    },
    edit: async ({ rest, params, form }) => {
      const [ttl, mirrors] = [filledValue(form, 'ttl'), linesOf(form, 'mirrors')]
      const { upstream_mirrors } = await rest.get(api`/repositories/${params.repository ?? ''}`, repositoryShape)
      return change(rest, params, {
        upstream_url: form.get('url')?.trim() ?? '',
        ...(mirrors.length > 0 || upstream_mirrors ? { upstream_mirrors: mirrors } : {}),
        metadata_ttl_seconds: ttl === undefined ? null : Number(ttl),
      })
    },
    credentials: ({ rest, params, form }) => change(rest, params, { upstream_auth: credentialsOf(form) }),
    forget: ({ rest, params }) => change(rest, params, { upstream_auth: null }),
    keys: ({ rest, params, form, of }) => {
      const keys = of === NO_KEYS ? null : filledValue(form, 'keys')
      if (keys === undefined) throw new RegistryError('invalid', 'The keys are missing')
      return change(rest, params, { upstream_keys: keys })
    },
  },
  maxFormBytes: 1024 * 1024,
}

export const upstreamPages: readonly AdminPage[] = [list, one]

/** Many registries answer 404 at their own address, so only silence and failures are problems. undefined: there is none. */
export async function upstreamProblem(rest: Pick<RestClient, 'send'>, key: string): Promise<string | undefined> {
  const { status, reason } = await checkUpstream(rest, key)
  if (status === null) return `The upstream of ${key} does not answer${reason === null ? '' : `: ${reason}`}`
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
  rest: { send: (method: 'PATCH', path: string, body: object) => Promise<unknown> },
  { repository = '' }: Record<string, string>,
  body: object,
) {
  await rest.send('PATCH', api`/repositories/${repository}`, body)
  return { redirect: adminPath`/repositories/${repository}/upstream`, notice: 'saved' } as const
}

function stateOf({ state }: Host): Content {
  const [look, words] = STATES[state] ?? ['', state]
  return html`<span class="state ${look}">${words}</span>`
}

/** The address may have a long path, which the page of the repository shows. */
function hostOf({ url }: Host): string {
  return URL.canParse(url) ? new URL(url).host : url
}

function troubleOf({ problem, paused_until, quota_used_until }: Host): Content {
  return html`${problem === null ? '—' : html`${problem.sentence}, ${moment(problem.at)}`}
${paused_until !== null && html`<small>asked again at ${moment(paused_until, true)}</small>`}
${quota_used_until !== null && html`<small>some requests wait until ${moment(quota_used_until, true)}</small>`}`
}

function rulesOf({ cooldown_days: days, blocked }: z.output<typeof upstreamShape>): string {
  const words = [days > 0 && `cooldown ${count(days, 'day')}`, blocked > 0 && `${blocked} blocked`].filter(Boolean)
  return words.join(', ') || 'none'
}

function hostTable(hosts: readonly Host[]): Content {
  const rows = hosts.map((each, i) =>
    row(
      html`<code>${each.url}</code>${i > 0 && html` <small>mirror</small>`}`,
      stateOf(each),
      moment(each.answered_at, true),
      html`<div class="subject">${troubleOf(each)}</div>`,
      `${each.requests_running} running, ${each.requests_waiting} waiting${each.requests_per_second === null ? '' : `, at most ${each.requests_per_second} a second`}`,
    ),
  )
  return table(['Address', 'Status', 'Last answer (UTC)', 'Last problem', 'Requests'], rows, '')
}

function settings(known: z.output<typeof repositoryShape>, hasCredentials: boolean, { forms }: PageContext): Content {
  return html`<section><h2>Address</h2>${forms.form('edit', { button: 'Save' }, (fields) => [
    fields.text('url', 'Upstream URL', { value: known.upstream_url ?? '', required: true }),
    fields.text('ttl', 'Look for new versions after', {
      type: 'number',
      value: String(known.metadata_ttl_seconds ?? ''),
      hint: 'In seconds. Empty: 60',
    }),
    fields.area('mirrors', 'Mirrors', {
      value: known.upstream_mirrors?.join('\n') ?? '',
      rows: 2,
      hint: 'URLs, one on each line. They are asked in this order while the upstream does not answer',
    }),
  ])}</section>
<section><h2>Credentials</h2><p class="note">${hasCredentials ? 'Credentials are set. They are never shown.' : 'No credentials are set.'} A new host in the upstream URL removes them.</p>
${forms.form('credentials', { button: hasCredentials ? 'Replace credentials' : 'Set credentials' }, (fields) => [
  fields.select('kind', 'Kind', [
    ['basic', 'user name and password'],
    ['token', 'token (Bearer)'],
    ['header', 'header of another name'],
  ]),
  fields.text('name', 'User name or header', { hint: 'Not for a token' }),
  fields.text('secret', 'Password, token or value', { type: 'password', required: true }),
])}
${hasCredentials && forms.form('forget', { button: 'Remove credentials' })}</section>`
}

function signingKeys({ forms }: PageContext): Content {
  return html`<section><h2>Signing keys of the upstream</h2>${forms.form('keys', { button: 'Save keys' }, (fields) =>
    fields.area('keys', 'OpenPGP keys', {
      required: true,
      hint: 'In ASCII armour. They replace the present keys, which are not shown. New indexes are accepted only if one of them signed these',
    }),
  )}
${forms.form('keys', { button: 'Remove keys', of: NO_KEYS, danger: 'Accept indexes that nobody signed' })}</section>`
}

function credentialsOf(form: URLSearchParams): object {
  const [name, secret] = [filledValue(form, 'name'), form.get('secret') ?? '']
  if (form.get('kind') === 'token') return { token: secret.trim() }
  if (name === undefined) throw new RegistryError('invalid', 'The name is missing')
  return form.get('kind') === 'header' ? { header: name, value: secret } : { username: name, password: secret }
}
