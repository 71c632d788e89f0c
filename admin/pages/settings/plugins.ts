/** Plugins: what each may do, its settings, its last trial and its log. */
import { jobList } from '../../../protocol/rest/shapes/jobs.js'
import { pluginList, pluginLogList, pluginShape, pluginTrialShape } from '../../../protocol/rest/shapes/plugins.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, type LivePart, live, moment, numbers, pager, properties, row, table } from '../../table.js'
import { count } from '../../units.js'
import {
  type AdminPage,
  adminPath,
  type FormResult,
  type FormSubmission,
  type LiveContext,
  type PageContext,
} from '../page.js'
import { choiceFields, choicesIn, type ShownPlugin } from './plugin-form.js'
import { codeForm, INSTALL_FORM_BYTES, installCode, previewCode, wantList } from './plugin-install.js'

const LOG_LINES = '30'

const list: AdminPage = {
  path: '/admin/plugins',
  link: { text: 'Plugins', for: 'auditor' },
  maxFormBytes: INSTALL_FORM_BYTES,
  show: async ({ rest, forms, administers, nowMs }) => {
    const { items } = await rest.get(api`/plugins`, pluginList)
    const rows = items.map((plugin) =>
      row(
        html`<a href="${adminPath`/plugins/${plugin.name}`}">${plugin.name}</a> <small>${plugin.version}</small>`,
        stateOf(plugin, nowMs),
        html`<div class="subject">${plugin.description || plugin.kinds.join(', ')}</div>`,
        repositoriesOf(plugin),
      ),
    )
    const empty = html`There are no plugins. A plugin refuses packages by your own rules, reacts to events, or adds facts to pages. <code>cairn plugin new</code> writes one to start from.`
    return {
      title: 'Plugins',
      ...(administers && { create: { text: 'Install a plugin', form: codeForm(forms, 'create') } }),
      content: table(['Plugin', 'Status', 'What it does', 'Repositories'], rows, empty),
    }
  },
  handlers: { create: previewCode, install: installCode },
}

const one: AdminPage = {
  path: '/admin/plugins/{name}',
  maxFormBytes: INSTALL_FORM_BYTES,
  show: async (context) => {
    const { rest, params, path, forms, administers, nowMs } = context
    const plugin = await rest.get(api`/plugins/${params.name ?? ''}`, pluginShape)
    const { name, description, failure, is_enabled, kinds } = plugin
    const isValidator = kinds.includes('validator')
    const actions = [
      is_enabled
        ? forms.form('disable', { button: 'Disable' })
        : forms.form('enable', { button: 'Enable', isMain: true }),
      isValidator && !is_enabled && forms.form('enable', { button: 'Enable, and only report', of: 'report' }),
      isValidator && forms.form('try', { button: 'Try on stored versions' }),
    ]
    return {
      title: `Plugin ${name}`,
      content: html`${failure !== null && html`<p class="problem" role="alert">${failure}</p>`}${description && html`<p>${description}</p>`}
${about(plugin, nowMs)}${administers && html`<div class="actions">${actions}</div>`}
${isValidator && live(path, await lastTrial(context))}
<section><h2>It may</h2>${wantList(plugin.wants)}</section>
${administers && [settings(plugin, context), await logOf(name, context)]}`,
    }
  },
  live: lastTrial,
  handlers: {
    enable: (change) =>
      configure(change, { is_enabled: true, ...(change.of === 'report' && { only_reports: true }) }, 'Enabled'),
    disable: (change) => configure(change, { is_enabled: false }, 'Disabled'),
    edit: (change) => configure(change, choicesIn(change.form), 'Saved'),
    try: async ({ rest, params: { name = '' } }) => {
      await rest.send('POST', api`/plugins/${name}/trials`, {})
      return { redirect: adminPath`/plugins/${name}`, notice: 'Started a trial. It changes nothing.' }
    },
    preview: previewCode,
    install: installCode,
    remove: async ({ rest, params: { name = '' } }) => {
      await rest.send('DELETE', api`/plugins/${name}`)
      return { redirect: adminPath`/plugins`, notice: `Removed the plugin ${name}.` }
    },
  },
}

export const pluginPages: readonly AdminPage[] = [list, one]

function about(plugin: ShownPlugin, nowMs: number): Content {
  const { version, installed_at, origin, sha256, kinds, when_broken, deadline_ms } = plugin
  const known: [string, Content][] = [
    ['Status', stateOf(plugin, nowMs)],
    ['Version', html`${version}, installed ${ago(installed_at, nowMs)}${origin !== null && ` from ${origin}`}`],
    ['Repositories', repositoriesOf(plugin)],
  ]
  if (kinds.includes('validator')) known.push(['If broken or late', `${when_broken}, after at most ${deadline_ms} ms`])
  return html`${properties(...known)}<p class="note">SHA-256 <code class="sum">${sha256}</code></p>`
}

function settings(plugin: ShownPlugin, { forms }: PageContext): Content {
  return html`<section><h2>Settings</h2>${forms.form('edit', { button: 'Save' }, (fields) => choiceFields(fields, plugin))}
<details${forms.wasRefused('preview') && html` open`}><summary>Update this plugin</summary>${codeForm(forms, 'preview')}</details>
${forms.form('remove', { button: `Remove ${plugin.name}`, danger: 'Remove this plugin with its settings and store' })}</section>`
}

async function logOf(name: string, { rest, query, path }: PageContext): Promise<Content> {
  const after = query.get('after')
  const lines = await rest.get(api`/plugins/${name}/logs`, pluginLogList, {
    limit: LOG_LINES,
    after: after ?? undefined,
  })
  const rows = lines.items.map(({ at, is_failure, text }) =>
    row(moment(at, true), html`<div class="subject">${is_failure ? html`<strong>${text}</strong>` : text}</div>`),
  )
  return html`<section><h2>Log</h2>${table(['Time', 'Line'], rows, 'The plugin has neither printed nor failed.')}${pager(path, {}, lines, after)}</section>`
}

async function lastTrial({ rest, params, nowMs }: LiveContext): Promise<LivePart> {
  const { items } = await rest.get(api`/jobs`, jobList, { kind: 'try-plugin', limit: '20' })
  const job = items.find(({ input }) => input.plugin === params.name)
  if (!job) return { isChanging: false, content: undefined }
  const link = html`<a href="${adminPath`/jobs/${job.id}`}">The trial</a>`
  const section = (content: Content) => html`<section><h2>Last trial</h2>${content}</section>`
  if (job.state === 'waiting' || job.state === 'running')
    return {
      isChanging: true,
      content: section(html`<p>${link} has seen ${count(job.progress?.done ?? 0, 'version')} so far.</p>`),
    }
  if (job.state !== 'done')
    return {
      isChanging: false,
      content: section(html`<p>${link} did not finish: ${job.error ?? 'somebody cancelled it'}</p>`),
    }
  const { versions, pass, refuse, hold, fail, downloads, findings, is_complete } = pluginTrialShape.parse(job.result)
  const rows = findings.map(({ repository, package: name, version, verdict, reason, downloads: own }) =>
    row(`${name} ${version}`, repository, verdict, own, html`<div class="subject">${reason}</div>`),
  )
  return {
    isChanging: false,
    content:
      section(html`<p>${link} saw ${count(versions, 'version')} ${ago(job.ended_at, nowMs)}: ${pass} would pass, ${refuse} would be refused and ${hold} quarantined.${versions > pass && ` Those that would not pass had ${count(downloads, 'download')} in the last 30 days.`}${fail > 0 && ` The plugin failed for ${fail}.`}${!is_complete && ' The trial ended early because of that.'}${findings.length < versions - pass && ` The first ${findings.length} are listed.`}</p>
${rows.length > 0 && table(['Version', 'Repository', 'Verdict', numbers('Downloads'), 'Reason'], rows, '')}`),
  }
}

async function configure(
  { rest, params: { name = '' } }: FormSubmission,
  changes: object,
  done: string,
): Promise<FormResult> {
  await rest.send('PATCH', api`/plugins/${name}`, changes)
  return { redirect: adminPath`/plugins/${name}`, notice: `${done} the plugin ${name}.` }
}

function repositoriesOf({ repositories }: ShownPlugin): string {
  return repositories.includes('*') ? 'all' : repositories.join(', ')
}

function stateOf({ is_enabled, only_reports, failing_since }: ShownPlugin, nowMs: number): Content {
  if (!is_enabled) return html`<span class="state">disabled</span>`
  if (failing_since === null && only_reports) return html`<span class="state pending">only reports</span>`
  if (failing_since === null) return html`<span class="state online">enabled</span>`
  return html`<span class="state offline">failing</span> <small>first ${ago(failing_since, nowMs)}</small>`
}
