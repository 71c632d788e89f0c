/** Stages: the repositories that releases move through, and what each asks of a release. */
import type { z } from 'zod'
import { stageConditionsShape, stageList, stageShape } from '../../../protocol/api/shapes/releases.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue, listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath } from '../page.js'

type ShownStage = z.output<typeof stageShape>

const list: AdminPage = {
  path: '/admin/stages',
  link: { text: 'Stages', for: 'auditor' },
  show: async ({ rest, forms, administers }) => {
    const { items } = await rest.get(api`/stages`, stageList)
    const rows = items.map((stage) =>
      row(
        html`<a href="${adminPath`/stages/${stage.name}`}">${stage.name}</a>`,
        stage.after ?? '—',
        repositoriesOf(stage),
        conditionsOf(stage),
        releaseOf(stage),
      ),
    )
    const form = forms.form('create', { button: 'Create stage' }, (fields) => [
      fields.text('name', 'Name', { required: true, hint: 'Such as dev, staging or production' }),
      stageFields(fields, items),
    ])
    const empty =
      'There are no stages. A stage has one repository for each format, and releases are promoted from one stage to the next.'
    return {
      title: 'Stages',
      ...(administers && { create: { text: 'New stage', form } }),
      content: table(['Stage', 'After', 'Repositories', 'Conditions', 'Promoted last'], rows, empty),
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const name = filledValue(form, 'name') ?? ''
      await rest.send('POST', api`/stages`, { name, ...settingsIn(form) })
      return { redirect: adminPath`/stages`, notice: `Created the stage ${name}.` }
    },
  },
}

const one: AdminPage = {
  path: '/admin/stages/{name}',
  show: async ({ rest, params, forms, administers }) => {
    const stage = await rest.get(api`/stages/${params.name ?? ''}`, stageShape)
    const others = (await rest.get(api`/stages`, stageList)).items.filter(({ name }) => name !== stage.name)
    const changes = [
      forms.form('save', { button: 'Save' }, (fields) => stageFields(fields, others, stage)),
      forms.form('remove', { button: `Remove ${stage.name}`, danger: 'Remove this stage, and keep its repositories' }),
    ]
    return {
      title: `Stage ${stage.name}`,
      content: html`${table(['Repositories', 'Conditions', 'Promoted last'], [row(repositoriesOf(stage), conditionsOf(stage), releaseOf(stage))], '')}
<p><a href="${adminPath`/releases`}?stage=${stage.name}">All releases in ${stage.name}</a></p>
${administers && html`<section><h2>Settings</h2>${changes}</section>`}`,
    }
  },
  handlers: {
    save: async ({ rest, params: { name = '' }, form }) => {
      await rest.send('PATCH', api`/stages/${name}`, settingsIn(form))
      return { redirect: adminPath`/stages/${name}`, notice: `Saved the stage ${name}.` }
    },
    remove: async ({ rest, params: { name = '' } }) => {
      await rest.send('DELETE', api`/stages/${name}`)
      return { redirect: adminPath`/stages`, notice: `Removed the stage ${name}.` }
    },
  },
}

export const stagePages: readonly AdminPage[] = [list, one]

/** `stage`: undefined for a new one, which follows the last of the others unless somebody chooses otherwise. */
function stageFields(fields: FieldBuilder, others: readonly ShownStage[], stage?: ShownStage): Content {
  const severities = stageConditionsShape.shape.advisories_from.unwrap().options
  return [
    fields.select(
      'after',
      'After',
      [['', 'No other stage'], ...others.map(({ name }) => name)],
      stage ? (stage.after ?? '') : others.at(-1)?.name,
    ),
    fields.choose('repositories', 'Repositories', 'repository', {
      several: true,
      value: stage?.repositories.map(({ key }) => key).join(' '),
      hint: 'One for each format. Those that only the stage before has are created',
    }),
    fields.select(
      'advisories_from',
      'Advisories that stop a release',
      [['', 'None'], ...severities.map((one) => [one, one === 'malware' ? one : `${one} or higher`] as const)],
      stage?.advisories_from ?? '',
    ),
    fields.text('validators', 'Validators', {
      value: stage?.validators.join(' '),
      hint: 'Plugins that must let every version pass',
    }),
    fields.text('approvals', 'Approvals', {
      type: 'number',
      value: String(stage?.approvals ?? 0),
      hint: 'The creator of a release does not count',
    }),
    fields.choose('approvers', 'Group that approves', 'group', {
      value: stage?.approvers ?? '',
      hint: 'Empty: people who may publish in the stage',
    }),
    fields.check('provenance', 'Every version needs verified provenance', { on: stage?.provenance ?? false }),
  ]
}

function settingsIn(form: URLSearchParams): object {
  return {
    after: filledValue(form, 'after') ?? null,
    repositories: listOf(form, 'repositories'),
    provenance: form.has('provenance'),
    advisories_from: filledValue(form, 'advisories_from') ?? null,
    validators: listOf(form, 'validators'),
    approvals: Number(filledValue(form, 'approvals') ?? 0),
    approvers: filledValue(form, 'approvers') ?? null,
  }
}

function repositoriesOf({ repositories }: ShownStage): Content {
  return repositories.map(({ key }, i) => html`${i > 0 && ', '}<a href="${address.repository(key)}">${key}</a>`)
}

function releaseOf({ release }: ShownStage): Content {
  return release === null ? '—' : html`<a href="${adminPath`/releases/${release}`}">${release}</a>`
}

function conditionsOf({ provenance, advisories_from, validators, approvals, approvers }: ShownStage): string {
  const conditions = [
    provenance && 'provenance',
    advisories_from && `no advisory from ${advisories_from} on`,
    ...validators.map((name) => `validator ${name}`),
    approvals > 0 && `${count(approvals, 'approval')}${approvers === null ? '' : ` by ${approvers}`}`,
  ]
  return conditions.filter(Boolean).join(', ') || '—'
}
