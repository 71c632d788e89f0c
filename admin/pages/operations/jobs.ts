/** Jobs: the long and regular work of the primary, with its schedule, progress and results. */
import type { z } from 'zod'
import { jobList, jobShape, jobWithLogShape, scheduleList } from '../../../protocol/rest/shapes/jobs.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { buttonOf, filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, queryOf, type RestClient } from '../../rest.js'
import { ago, type LivePart, listing, live, moment, numbers, pager, properties, row, table } from '../../table.js'
import { type AdminPage, adminPath, type FormResult, type LiveContext } from '../page.js'
import {
  failedLast,
  isOpen,
  JOB_STATES,
  type Job,
  outcomeOf,
  resultOf,
  rhythmOf,
  stateOf,
  TIME_UNITS,
  timeTaken,
  titleOf,
  unitOf,
} from './job-words.js'

const PER_PAGE = 50

const list: AdminPage = {
  path: '/admin/jobs',
  link: { text: 'Jobs', for: 'auditor' },
  show: async (context) => {
    const { rest, query, path, forms, administers, nowMs } = context
    const url = `${path}?${queryOf({ ...wantedRuns(query), after: query.get('after') ?? undefined })}`
    const { items: schedules } = await rest.get(api`/job-schedules`, scheduleList)
    const failed = failedLast((await rest.get(api`/jobs`, jobList, { limit: '100' })).items)
    const planned = schedules.map((one) =>
      row(
        html`<a href="${adminPath`/jobs/schedules/${one.kind}`}">${titleOf(one.kind)}</a> <small>${one.summary}</small>`,
        rhythmOf(one),
        one.is_paused ? html`<span class="state">paused</span>` : ago(one.next_at, nowMs),
        administers && forms.form('run', { button: 'Run now', of: one.kind, label: `Run now: ${titleOf(one.kind)}` }),
      ),
    )
    const kinds = schedules.map(({ kind }) => [kind, titleOf(kind)] as const)
    return {
      title: 'Jobs',
      content: html`${failed.length > 0 && html`<section><h2>Failed</h2>${runs(failed, context, true)}</section>`}
${table(['Regular job', 'Runs', 'Next run', ''], planned, 'No job runs regularly.')}
<h2>All runs</h2>
${forms.filterForm('Filter', query, (fields) => [fields.select('kind', 'Job', [['', 'all'], ...kinds]), fields.select('state', 'Status', [['', 'all'], ...JOB_STATES])])}
${listing(live(url, await runsNow(context)))}
${administers && [forms.buttonTarget('cancel'), forms.buttonTarget('retry')]}`,
    }
  },
  live: runsNow,
  handlers: {
    run: ({ rest, of }) => startJob(rest, of),
    cancel: ({ rest, of }) => change(rest, of, 'cancel'),
    retry: ({ rest, of }) => change(rest, of, 'retry'),
  },
}

const one: AdminPage = {
  path: '/admin/jobs/{name}',
  show: async (context) => {
    const { path, forms, administers } = context
    const job = await jobOf(context)
    return {
      title: titleOf(job.kind),
      content: html`${live(path, jobPart(job, context))}${administers && [forms.buttonTarget('cancel'), forms.buttonTarget('retry')]}`,
    }
  },
  live: async (context) => jobPart(await jobOf(context), context),
  handlers: {
    cancel: ({ rest, params }) => change(rest, params.name ?? '', 'cancel'),
    retry: ({ rest, params }) => change(rest, params.name ?? '', 'retry'),
  },
}

const schedule: AdminPage = {
  path: '/admin/jobs/schedules/{name}',
  show: async (context) => {
    const { rest, params, forms, administers } = context
    const { items } = await rest.get(api`/job-schedules`, scheduleList)
    const known = items.find(({ kind }) => kind === params.name)
    if (!known) throw new RegistryError('missing', `${params.name} does not run regularly`)
    const jobs = await rest.get(api`/jobs`, jobList, { kind: known.kind, limit: '10' })
    const [unit, seconds] = unitOf(known.every_seconds)
    return {
      title: `${titleOf(known.kind)}: schedule`,
      content: html`<p>${known.summary}.</p>
${properties(['Runs', rhythmOf(known)], ['Next run', known.is_paused ? 'paused' : moment(known.next_at)])}
${administers && html`<div class="actions">${forms.form('run', { button: 'Run now' })}</div>`}
${
  administers &&
  html`<details${forms.wasRefused('edit') && html` open`}><summary>Change the schedule</summary>${forms.form(
    'edit',
    { button: 'Save' },
    (fields) => [
      fields.text('every', 'Every', { type: 'number', value: String(known.every_seconds / seconds), required: true }),
      fields.select(
        'unit',
        'Unit',
        TIME_UNITS.map(([name]): [string, string] => [name, `${name}s`]),
        unit,
      ),
      fields.text('at', 'At', { value: known.at ?? '', hint: 'HH:MM in UTC. Empty: counted from the last run' }),
      fields.check('paused', 'Paused', { on: known.is_paused }),
    ],
  )}</details>`
}
<section><h2>Last runs</h2>${runs(jobs.items, context)}</section>`,
    }
  },
  handlers: {
    edit: async ({ rest, params, form }) => {
      const length = TIME_UNITS.find(([unit]) => unit === form.get('unit'))?.[1] ?? 1
      await rest.send('PATCH', api`/job-schedules/${params.name ?? ''}`, {
        every_seconds: Number(filledValue(form, 'every') ?? 0) * length,
        at: filledValue(form, 'at') ?? null,
        is_paused: form.has('paused'),
      })
      return { redirect: adminPath`/jobs/schedules/${params.name ?? ''}`, notice: 'Saved the schedule.' }
    },
    run: ({ rest, params }) => startJob(rest, params.name ?? ''),
  },
}

export const jobPages: readonly AdminPage[] = [list, one, schedule]

export async function startJob(rest: RestClient, kind: string, input: object = {}): Promise<FormResult> {
  return started(await rest.send('POST', api`/jobs`, { kind, input }))
}

/** Leads to the page of the job that REST has replied with. */
export function started(reply: unknown): FormResult {
  const { id, kind } = jobShape.parse(reply)
  return { redirect: adminPath`/jobs/${id}`, notice: `Asked for: ${titleOf(kind)}.` }
}

async function change(rest: RestClient, id: string, how: 'cancel' | 'retry'): Promise<FormResult> {
  await rest.send('POST', api`/jobs/${id}/${how}`)
  const notice = how === 'cancel' ? 'Asked the job to stop.' : 'The job runs again, from where it had stopped.'
  return { redirect: adminPath`/jobs/${id}`, notice }
}

type JobWithLog = z.output<typeof jobWithLogShape>

function jobOf({ rest, params }: LiveContext): Promise<JobWithLog> {
  return rest.get(api`/jobs/${params.name ?? ''}`, jobWithLogShape)
}

function jobPart(job: JobWithLog, { administers, nowMs }: LiveContext): LivePart {
  const result = resultOf(job)
  const lines = job.log.map(({ at, line }) => row(moment(at, true), line))
  const input = Object.entries(job.input).map(([name, value]) => `${name}: ${String(value)}`)
  const again =
    !isOpen(job) && job.state !== 'done' && html` <span class="note">It will go on from where it stopped.</span>`
  return {
    isChanging: isOpen(job),
    content: [
      job.error === null ? html`<p>${outcomeOf(job)}</p>` : html`<p class="problem" role="alert">${job.error}</p>`,
      properties(
        ['Status', stateOf(job)],
        ['Started', job.started_at === null ? html`due ${ago(job.due_at, nowMs)}` : ago(job.started_at, nowMs)],
        ['Took', timeTaken(job, nowMs)],
        ['Started by', job.created_by === 'schedule' ? 'its schedule' : job.created_by],
      ),
      administers && job.state !== 'done' && html`<p>${action(job)}${again}</p>`,
      lines.length > 0 && html`<section><h2>Log</h2>${table(['Time', 'Message'], lines, '')}</section>`,
      html`<details><summary>Details</summary>${properties(['Kind', job.kind], ['Input', input.join(', ') || 'none'], ['Ended', moment(job.ended_at, true)], ...result)}</details>`,
      html`<p><a href="${adminPath`/jobs?kind=${job.kind}`}">All runs of this job</a></p>`,
    ],
  }
}

function wantedRuns(query: URLSearchParams) {
  return { kind: filledValue(query, 'kind'), state: filledValue(query, 'state') }
}

/** The runs that the filter of the list chooses. */
async function runsNow(context: LiveContext): Promise<LivePart> {
  const { rest, query, path } = context
  const [wanted, after] = [wantedRuns(query), query.get('after')]
  const jobs = await rest.get(api`/jobs`, jobList, { ...wanted, after: after ?? undefined, limit: String(PER_PAGE) })
  return {
    isChanging: jobs.items.some(isOpen),
    content: [runs(jobs.items, context, true), pager(path, wanted, jobs, after)],
  }
}

function runs(jobs: readonly Job[], context: LiveContext, hasButtons = false): Content {
  const rows = jobs.map((job) =>
    row(
      html`<a href="${adminPath`/jobs/${job.id}`}">${titleOf(job.kind)}</a>`,
      stateOf(job),
      ago(job.started_at ?? job.due_at, context.nowMs),
      timeTaken(job, context.nowMs),
      html`<div class="subject">${outcomeOf(job)}</div>`,
      ...(hasButtons ? [context.administers && action(job)] : []),
    ),
  )
  const columns = ['Job', 'Status', 'Started', numbers('Took'), 'Outcome', ...(hasButtons ? [''] : [])]
  return table(columns, rows, 'No such job has run yet.')
}

function action({ id, kind, state }: Job): Content {
  if (isOpen({ state })) return buttonOf('cancel', { button: 'Cancel', of: id, label: `Cancel: ${titleOf(kind)}` })
  return state !== 'done' && buttonOf('retry', { button: 'Try again', of: id, label: `Try again: ${titleOf(kind)}` })
}
