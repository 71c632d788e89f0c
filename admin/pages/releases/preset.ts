/** The usual three stages in one step: dev, a sealed staging and a sealed production. */

import { RegistryError } from '../../../protocol/errors.js'
import { stageResource } from '../../../protocol/resources/stage.js'
import { listOf } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { controlsOf, valuesIn } from '../resource-form.js'

const { advisories_from, approvals } = stageResource.fields
const FOR_PRODUCTION = { advisories_from, approvals }

export function presetSection({ forms }: PageContext): Html {
  const form = forms.form('preset', { button: 'Create the three stages' }, (fields) => [
    fields.choose('repositories', 'Repositories of dev', 'repository', {
      several: true,
      required: true,
      hint: 'The local repositories that builds publish to, one for each format',
    }),
    html`<p>A release must meet these conditions to enter production:</p>`,
    Object.values(controlsOf(fields, FOR_PRODUCTION)),
  ])
  return html`<section><h2>Start with dev, staging and production</h2>
<p>Cairn creates the repositories of staging and production, and seals both stages, so that versions enter them only by promotion.</p>${form}</section>`
}

export async function createPreset({ rest, form }: FormSubmission): Promise<FormResult> {
  const conditions = valuesIn(form, FOR_PRODUCTION)
  // The last of the three requests must not fail for a typing mistake.
  if (!approvals.type.safeParse(conditions.approvals).success)
    throw new RegistryError('invalid', 'The number of approvals must be between 0 and 20')
  await rest.send('POST', api`/stages`, { name: 'dev', repositories: listOf(form, 'repositories') })
  await rest.send('POST', api`/stages`, { name: 'staging', after: 'dev', sealed: true })
  await rest.send('POST', api`/stages`, { ...conditions, name: 'production', after: 'staging', sealed: true })
  return { redirect: adminPath`/stages`, notice: 'Created the stages dev, staging and production.' }
}
