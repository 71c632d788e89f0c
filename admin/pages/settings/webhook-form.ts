/** The form that creates or edits a webhook, and the sentence that says what a webhook sends. */
import { changeableFields } from '../../../protocol/rest/resources/resource.js'
import { type ShownWebhook, webhookResource } from '../../../protocol/rest/resources/webhook.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import type { Content } from '../../html.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type SecretPlace, secretField, sendWithSecret } from '../kept-secrets.js'
import type { FormSubmission, PageContext } from '../page.js'
import { controlsOf, valuesIn } from '../resource-form.js'

type EventFilter = Pick<ShownWebhook, 'events' | 'repository' | 'project'>

export function webhookFields(fields: FieldBuilder, context: PageContext, saved?: ShownWebhook): Content {
  const name = saved ? 'edit' : 'create'
  const header = saved?.header_name
  const described = saved ? changeableFields(webhookResource) : webhookResource.fields
  const { events, versions_only, project, may_block, ...others } = controlsOf(fields, described, saved)
  return [
    Object.values(others),
    fields.more('Only some events', [events, versions_only]),
    fields.more('More: project, secret header, blocking', [
      project,
      secretField(
        fields,
        context,
        { ...headerPlace(saved?.name), name, label: 'Secret header' },
        {
          hint: header
            ? `${header} is sent. Empty: it stays, unless the receiver gets another scheme, host or port`
            : 'Such as Authorization: Bearer …',
        },
      ),
      header ? fields.check('no_header', `Stop sending ${header}`) : undefined,
      may_block,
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
    const described = params.name === undefined ? webhookResource.fields : changeableFields(webhookResource)
    return send({ ...valuesIn(form, described), header: form.has('no_header') ? null : header?.trim() || undefined })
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
