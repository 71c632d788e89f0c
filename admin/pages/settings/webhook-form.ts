/** The form that creates or edits a webhook, and the sentence that says what a webhook sends. */
import type { z } from 'zod'
import type { webhookList, webhookShape } from '../../../protocol/api/shapes/webhooks.js'
import type { FieldBuilder, FieldChoice } from '../../fields.js'
import { filledValue } from '../../form.js'
import type { Content } from '../../html.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type SecretPlace, secretField, sendWithSecret } from '../kept-secrets.js'
import type { FormSubmission, PageContext } from '../page.js'

type Webhook = z.output<typeof webhookShape>
type EventTypes = z.output<typeof webhookList>['event_types']
type EventFilter = Pick<Webhook, 'events' | 'repository' | 'project'>

const FORMATS: readonly FieldChoice[] = [
  ['cloudevents', 'CloudEvents'],
  ['json', 'JSON (GitLab)'],
  ['chat', 'Chat (Slack, Mattermost)'],
  ['github', 'GitHub repository_dispatch'],
]

export function webhookFields(fields: FieldBuilder, context: PageContext, types: EventTypes, saved?: Webhook): Content {
  const name = saved ? 'edit' : 'create'
  const header = saved?.header_name
  const events = types.map(({ type, summary }): FieldChoice => [type, type, summary])
  return [
    fields.text('url', 'Receiver', { value: saved?.url, required: true, hint: 'An http or https address' }),
    fields.select('format', 'Format', FORMATS, saved?.format),
    fields.choose('repository', 'Repository', 'repository', {
      value: saved?.repository ?? '',
      hint: 'Or a pattern such as npm-*. Empty: all',
    }),
    fields.more('Only some events', fields.checks('events', 'Events', events, saved?.events)),
    fields.more('More: project, secret header, blocking', [
      fields.choose('project', 'Project', 'project', { value: saved?.project ?? '', hint: 'Empty: all' }),
      secretField(
        fields,
        context,
        { ...headerPlace(saved?.name), name, label: 'Secret header' },
        { hint: header ? `${header} is sent. Empty: it stays` : 'Such as Authorization: Bearer …' },
      ),
      header ? fields.check('no_header', `Stop sending ${header}`) : undefined,
      fields.check('may_block', 'Its replies may block versions', {
        on: saved?.may_block ?? false,
        hint: 'For a scanner',
      }),
    ]),
    context.forms.wasRefused(name) && anywayBox(fields),
  ]
}

/** Calls `send` with the REST request that the form stands for. */
export function sendWebhook<T>(submission: FormSubmission, send: (draft: object) => Promise<T>): Promise<T> {
  const { form, params } = submission
  return sendWithSecret(submission, headerPlace(params.name), async (header) => {
    const filter = filterOf(form)
    for (const kind of ['repository', 'project'] as const) {
      const name = filter[kind]
      if (name !== null) await demandExisting(submission, kind, [name])
    }
    return send({
      ...filter,
      url: filledValue(form, 'url') ?? '',
      may_block: form.has('may_block'),
      format: form.get('format') ?? undefined,
      header: form.has('no_header') ? null : header?.trim() || undefined,
    })
  })
}

export function effectOf(typed: URLSearchParams): Content {
  const url = filledValue(typed, 'url') ?? ''
  const receiver = (URL.canParse(url) && new URL(url).host) || 'the receiver'
  return `Sends ${subjectOf(filterOf(typed))} to ${receiver}.${typed.has('may_block') ? ' Replies may block versions.' : ''}`
}

/** For example 'all events of the repository npm-*'. */
export function subjectOf({ events, repository, project }: EventFilter): string {
  const origins = [repository && ` of the repository ${repository}`, project && ` in the project ${project}`]
  return `${events.join(', ') || 'all events'}${origins.filter(Boolean).join('')}`
}

function headerPlace(webhook = ''): SecretPlace {
  return { form: `webhook ${webhook}`, field: 'header' }
}

function filterOf(form: URLSearchParams): EventFilter {
  return {
    events: form.getAll('events'),
    repository: filledValue(form, 'repository') ?? null,
    project: filledValue(form, 'project') ?? null,
  }
}
