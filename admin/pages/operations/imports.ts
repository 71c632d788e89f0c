/**
 * The pages of imports: naming a source, confirming its plan, watching the rounds, and listing the files that failed or were published
 * here.
 */
import {
  importList,
  importReport,
  importShape,
  importSummary,
  publishedSince,
} from '../../../protocol/rest/shapes/imports.js'
import { copyable } from '../../copy.js'
import { buttonOf } from '../../form.js'
import { html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, type LivePart, live, moment, pager, properties, row, table } from '../../table.js'
import { count } from '../../units.js'
import { type AdminPage, adminPath, type FormResult, type LiveContext } from '../page.js'
import {
  copiedRepositories,
  endedRounds,
  importState,
  isAtWork,
  openDifferences,
  progressOf,
  skippedBy,
  surveyOf,
} from './import-parts.js'
import { newImport, requestPlan } from './new-import.js'

/** The prefix of the form fields for the secrets of upstreams. */
const UPSTREAM = 'secret:'

const list: AdminPage = {
  path: '/admin/imports',
  link: { text: 'Imports', for: 'administrator' },
  show: async (context) => {
    const { rest, nowMs } = context
    const { items, kinds } = await rest.get(api`/imports`, importList)
    const rows = items.map((one) =>
      row(
        html`<a href="${adminPath`/imports/${one.name}`}">${one.name}</a>`,
        one.address,
        html`${importState(one)}${one.skipped_validators.length > 0 && html` <span class="tag wait">skips validators</span>`}`,
        one.rounds[0] ? ago(one.rounds[0].ended_at, nowMs) : '',
      ),
    )
    const empty =
      'An import copies another registry or a folder, in rounds. You see its plan before anything is written.'
    return {
      title: 'Imports',
      create: { text: 'New import', form: await newImport(context, kinds) },
      content: table(['Import', 'Source', 'Status', 'Last round'], rows, empty),
    }
  },
  handlers: {
    plan: (submission) =>
      sent(
        submission.form.get('name')?.trim() ?? '',
        requestPlan(submission),
        'Reading the source. Nothing is written yet.',
      ),
  },
}

const one: AdminPage = {
  path: '/admin/imports/{name}',
  show: async (context) => {
    const { path, params, forms } = context
    const forget = () =>
      forms.form('forget', {
        button: 'Forget',
        danger: "Forget this import and the source's credentials. Packages stay",
      })
    return {
      title: params.name ?? '',
      content: [
        live(path, await importNow(context)),
        [forms.buttonTarget('round'), forms.buttonTarget('plan'), forms.buttonTarget('stop'), forget()],
      ],
    }
  },
  live: importNow,
  handlers: {
    round: ({ rest, params: { name = '' }, of }) =>
      sent(name, rest.send('POST', api`/imports/${name}/rounds`, { last: of === 'last' }), 'A round has begun.'),
    plan: async ({ rest, params: { name = '' } }) => {
      const { address } = await rest.get(api`/imports/${name}/progress`, importSummary)
      const notice = 'Reading the source. The applied plan stays in force until you apply the new one.'
      return sent(name, rest.send('POST', api`/imports`, { name, source: { address } }), notice)
    },
    stop: ({ rest, params: { name = '' } }) =>
      sent(name, rest.send('POST', api`/imports/${name}/stop`), 'Asked the import to stop.'),
    forget: async ({ rest, params: { name = '' } }) => {
      await rest.send('DELETE', api`/imports/${name}`)
      return { redirect: adminPath`/imports`, notice: `Forgot ${name}.` }
    },
  },
}

const plan: AdminPage = {
  path: '/admin/imports/{name}/plan',
  maxFormBytes: 4 * 1024 * 1024,
  // A plan may create administrators.
  needsFreshLogin: ['apply'],
  show: async (context) => {
    const { rest, params, forms } = context
    const { plan: text, survey, secrets } = await rest.get(api`/imports/${params.name ?? ''}`, importShape)
    if (text === null) return { title: 'Plan', content: html`<p>There is no plan yet.</p>` }
    const form = () =>
      forms.form('apply', { button: 'Apply and copy' }, (fields) => [
        secrets.map(({ key, upstream_url: url, username }) =>
          fields.text(UPSTREAM + key, `${key}: ${username === null ? 'token' : `password of ${username}`}`, {
            type: 'password',
            hint: `For ${url}. Empty: later`,
          }),
        ),
        fields.more('Edit the plan', fields.area('plan', 'Plan', { value: text, rows: 24 })),
      ])
    return {
      title: 'Plan',
      content: [survey !== null && surveyOf(survey, context), form()],
    }
  },
  handlers: {
    apply: ({ rest, params: { name = '' }, form }) => {
      const typed = [...form].filter(([field, value]) => field.startsWith(UPSTREAM) && value !== '')
      const secrets = Object.fromEntries(typed.map(([field, value]) => [field.slice(UPSTREAM.length), value]))
      const body = { plan: form.get('plan')?.replaceAll('\r\n', '\n'), secrets }
      return sent(name, rest.send('POST', api`/imports/${name}/apply`, body), 'Applied the plan.')
    },
  },
}

const OUTCOMES = { failed: 'did not come', marked: 'came with a mark', kept: 'stays here' }

const report: AdminPage = {
  path: '/admin/imports/{name}/report',
  show: async ({ rest, params: { name = '' }, query, path, forms }) => {
    const after = query.get('after')
    const page = await rest.get(api`/imports/${name}/report`, importReport, { after: after ?? undefined })
    const accepting = ({ name: difference, is_accepted: isAccepted }: { name: string; is_accepted: boolean }) => {
      const button = isAccepted ? 'No longer accept' : 'Accept'
      const hidden = { difference, undo: String(isAccepted), after: after ?? '' }
      return forms.form('accept', { button, of: difference, hidden, label: `${button}: ${difference}` })
    }
    const rows = page.items.map(({ repository, path: file, outcome, reason, retry, difference }) =>
      row(
        html`<div class="subject">${file || repository}</div><small>${file ? repository : 'the whole repository'}</small>`,
        html`${difference && (outcome === 'marked' || /^(?:$|:)/.test(file)) ? 'differs' : OUTCOMES[outcome]}${difference?.is_accepted && html` <span class="tag">accepted</span>`}`,
        html`<div class="subject">${reason}</div>`,
        [
          retry !== null &&
            forms.form('retry', {
              button: 'Try again',
              hidden: { repository, path: file },
              label: `Try again: ${file}`,
            }),
          difference !== null && accepting(difference),
        ],
      ),
    )
    const hasFailed = page.items.some(({ retry }) => retry !== null)
    const empty =
      page.incomplete === null
        ? 'No file has failed or was marked, and no repository differs.'
        : 'Nothing is known yet.'
    return {
      title: 'Report',
      content: [
        page.incomplete !== null && html`<p class="problem">${page.incomplete}.</p>`,
        hasFailed && html`<div class="actions">${forms.form('retry', { button: 'Try all again' })}</div>`,
        table(['Name', 'Outcome', 'Reason', ''], rows, empty),
        pager(path, {}, page, after),
      ],
    }
  },
  handlers: {
    accept: async ({ rest, params: { name = '' }, form }) => {
      const [difference, undo, after] = [form.get('difference'), form.get('undo') === 'true', form.get('after')]
      await rest.send('POST', api`/imports/${name}/accept`, { names: [difference], undo })
      return {
        redirect: adminPath`/imports/${name}/report` + (after ? `?${queryOf({ after })}` : ''),
        notice: undo ? 'The difference is open again.' : 'Accepted the difference.',
      }
    },
    retry: ({ rest, params: { name = '' }, form }) => {
      const retry = { repository: form.get('repository') ?? undefined, path: form.get('path') ?? undefined }
      return sent(name, rest.send('POST', api`/imports/${name}/rounds`, { retry }), 'Trying again.')
    },
  },
}

const since: AdminPage = {
  path: '/admin/imports/{name}/since',
  show: async ({ rest, params: { name = '' }, query, path }) => {
    const after = query.get('after')
    const page = await rest.get(api`/imports/${name}/published-since`, publishedSince, { after: after ?? undefined })
    const rows = page.items.map((file) =>
      row(html`<div class="subject">${file.path}</div>`, file.repository, moment(file.at)),
    )
    return {
      title: 'The way back',
      content: [
        html`<p>These files were published here since the import began, so the source lacks them.</p>`,
        page.export !== null && copyable(page.export, 'Command that exports them'),
        table(['File', 'Repository', 'Published'], rows, 'Nothing was published here since.'),
        pager(path, {}, page, after),
      ],
    }
  },
}

export const importPages: readonly AdminPage[] = [list, one, plan, report, since]

async function sent(name: string, request: Promise<unknown>, notice: string): Promise<FormResult> {
  await request
  return { redirect: adminPath`/imports/${name}`, notice }
}

/** Files are counted only while nothing runs, since that reads the whole journal. */
async function importNow({ rest, params: { name = '' }, nowMs }: LiveContext): Promise<LivePart> {
  const summary = await rest.get(api`/imports/${name}/progress`, importSummary)
  const { state, error, address, began_at: began, next_round_at: next } = summary
  const status = isAtWork(summary) ? undefined : await rest.get(api`/imports/${name}`, importShape)
  const way = (page: string, text: string) =>
    html`<a class="way" href="${adminPath`/imports/${name}/${page}`}">${text}</a>`
  const buttons = status
    ? began !== null && [
        buttonOf('round', { button: 'Copy what has changed', isMain: state !== 'planned' }),
        buttonOf('round', { button: 'Last round', of: 'last' }),
        buttonOf('plan', { button: 'Plan again' }),
      ]
    : buttonOf('stop', { button: 'Stop' })
  const wanted = began === null ? 0 : (status?.secrets.length ?? 0)
  return {
    isChanging: !status,
    content: [
      error !== null && html`<p class="problem" role="alert">${error}</p>`,
      properties(['Status', importState(summary)], ['Source', address]),
      skippedBy(summary),
      status && openDifferences(status),
      !status && progressOf(summary),
      next !== null && html`<p>The next round begins ${ago(next, nowMs)}.</p>`,
      wanted > 0 && html`<p>The plan still asks for the secrets of ${count(wanted, 'upstream')}.</p>`,
      html`<div class="actions">${state === 'failed' && Boolean(status?.asked) && html`<a class="way" href="${adminPath`/imports`}?${queryOf({ new: 'yes', edit: name })}">Edit and try again</a>`}${buttons}${typeof status?.plan === 'string' && way('plan', state === 'planned' ? 'Review the plan' : 'Plan')}${began !== null && [way('report', 'Report'), way('since', 'The way back')]}</div>`,
      status && copiedRepositories(status),
      endedRounds(summary, nowMs),
    ],
  }
}
