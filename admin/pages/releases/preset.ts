/** The usual three stages in one step: dev, a sealed staging and a sealed production. */

import { stageResource } from '../../../protocol/rest/resources/stage.js'
import { repositoryList } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { START_PATH } from '../protection/start.js'
import { controlsOf, valuesIn } from '../resource-form.js'

const { advisories_from, approvals } = stageResource.fields
const FOR_PRODUCTION = { advisories_from, approvals }

const MOST_OFFERED = '1000'

export async function presetSection({ rest, forms }: PageContext): Promise<Content> {
  const { items } = await rest.get(api`/repositories`, repositoryList, { repo_type: 'local', limit: MOST_OFFERED })
  const choices = items.filter((one) => one.snapshot_of === undefined).map(({ key }) => key)
  if (choices.length === 0) return undefined
  const form = forms.form('preset', { button: 'Create the three stages' }, (fields) => [
    fields.checks('repositories', 'Repositories that builds publish to, at most one for each format', choices),
    html`<p>A release must meet these conditions to enter production:</p>`,
    Object.values(controlsOf(fields, FOR_PRODUCTION, { advisories_from: 'critical' })),
    html`<p class="note">The condition on advisories stops every release until Cairn has <a href="${START_PATH}">advisories</a> about its formats.</p>`,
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
