/** Stages: the repositories that releases move through, and what each asks of a release. */
import { changeableFields } from '../../../protocol/rest/resources/resource.js'
import { type ShownStage, stageResource } from '../../../protocol/rest/resources/stage.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { address } from '../address.js'
import { type AdminPage, adminPath } from '../page.js'
import { controlsOf } from '../resource-form.js'
import { handlerOf, type OwnCells, resourceTable } from '../resource-pages.js'
import { board, gapNotices, releaseTicked } from './board.js'
import { createPreset, presetSection } from './preset.js'

const LINKS: OwnCells<ShownStage> = {
  Release: ({ release }) =>
    release === null ? '—' : html`<a href="${adminPath`/releases/${release}`}">${release}</a>`,
  Repositories: ({ repositories }) =>
    repositories.map(({ key }, i) => html`${i > 0 && ', '}<a href="${address.repository(key)}">${key}</a>`),
}

const NO_STAGES =
  'There are no stages. A stage has one repository for each format, and releases are promoted from one stage to the next.'

const list: AdminPage = {
  path: '/admin/stages',
  link: { text: 'Stages', for: 'auditor' },
  show: async (context) => {
    const { rest, forms, administers } = context
    const { items: stages } = await rest.get(api`/stages`, stageResource.list)
    const form = forms.form('create', { button: 'Create stage' }, (builder) =>
      Object.values({
        ...controlsOf(builder, stageResource.fields, { sealed: stages.length > 0 }),
        after: afterControl(builder, stages, stages.at(-1)?.name),
      }),
    )
    const overview = resourceTable(stageResource, stages, context, LINKS, NO_STAGES)
    return {
      title: 'Stages',
      ...(administers && { create: { text: 'New stage', form } }),
      content:
        stages.length === 0
          ? [overview, administers && (await presetSection(context))]
          : [await board(context, stages), html`<section><h2>Repositories and conditions</h2>${overview}</section>`],
    }
  },
  handlers: {
    create: handlerOf(stageResource, 'create', { body: withPlace }),
    preset: createPreset,
    release: releaseTicked,
  },
}

const one: AdminPage = {
  path: '/admin/stages/{name}',
  show: async (context) => {
    const { rest, params, forms, administers } = context
    const stage = await rest.get(api`/stages/${params.name ?? ''}`, stageResource.shape)
    const others = (await rest.get(api`/stages`, stageResource.list)).items.filter(({ name }) => name !== stage.name)
    const saved = { ...stage, repositories: stage.repositories.map(({ key }) => key) }
    const changes = [
      forms.form('save', { button: 'Save' }, (builder) => [
        afterControl(builder, others, stage.after ?? ''),
        Object.values(controlsOf(builder, changeableFields(stageResource), saved)),
      ]),
      forms.form('remove', { button: `Remove ${stage.name}`, danger: 'Remove this stage, and keep its repositories' }),
    ]
    return {
      title: `Stage ${stage.name}`,
      content: html`${gapNotices(stage)}${resourceTable(stageResource, [stage], context, LINKS)}
<p><a href="${adminPath`/releases`}?stage=${stage.name}">All releases in ${stage.name}</a></p>
${administers && html`<section><h2>Settings</h2>${changes}</section>`}`,
    }
  },
  handlers: {
    save: handlerOf(stageResource, 'update', { body: withPlace }),
    remove: handlerOf(stageResource, 'delete'),
  },
}

export const stagePages: readonly AdminPage[] = [list, one]

/** The plain form cannot offer the other stages. */
function afterControl(builder: FieldBuilder, others: readonly ShownStage[], chosen: string | undefined): Content {
  return builder.select('after', 'After', [['', 'No other stage'], ...others.map(({ name }) => name)], chosen)
}

function withPlace(plain: object, form: URLSearchParams): object {
  return { ...plain, after: filledValue(form, 'after') ?? null }
}
