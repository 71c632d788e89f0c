/** The list of releases, and the form that creates one. */
import { releaseList } from '../../../protocol/rest/resources/release.js'
import { stageResource } from '../../../protocol/rest/resources/stage.js'
import { filledValue, linesOf } from '../../form.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { type AdminPage, adminPath } from '../page.js'
import { releaseLink } from './link.js'

const list: AdminPage = {
  path: '/admin/releases',
  link: { text: 'Releases', for: 'user' },
  maxFormBytes: 512 * 1024,
  show: async ({ rest, query, path, forms, nowMs, signOf, administers }) => {
    const [after, stage] = [query.get('after'), query.get('stage') || undefined]
    const stages = await rest.get(api`/stages`, stageResource.list)
    const releases = await rest.get(api`/releases`, releaseList, { after: after ?? undefined, stage })
    const rows = releases.items.map((one) =>
      row(
        releaseLink(one),
        one.stages.join(' → '),
        one.formats.map((format) => html`${signOf(format)} `),
        one.version_count,
        bytes(one.bytes),
        html`${ago(one.created_at, nowMs)} by ${one.created_by}`,
      ),
    )
    const form = forms.form('create', { button: 'Create release' }, (fields) => [
      html`<p>You can also tick the versions on the <a href="${adminPath`/stages`}">board of the stages</a>.</p>`,
      fields.text('name', 'Name', { required: true, hint: 'Such as shop-1.4' }),
      fields.select(
        'stage',
        'Stage',
        stages.items.map(({ name }) => name),
      ),
      fields.area('versions', 'Versions', {
        required: true,
        hint: 'One on each line, such as web@1.4.0, shop:1.4 or npm-dev/web@1.4.0',
      }),
    ])
    const hasStages = stages.items.length > 0
    const empty =
      stage === undefined
        ? html`There are no releases. A release moves versions of several formats from stage to stage as one.${!hasStages && administers && html` <a href="${adminPath`/stages`}">Create the stages</a> first.`}`
        : `There are no releases in ${stage}.`
    return {
      title: stage === undefined ? 'Releases' : `Releases in ${stage}`,
      ...(hasStages && { create: { text: 'New release', form } }),
      content: [
        hasStages &&
          html`<p>To make a release, tick its versions on the <a href="${adminPath`/stages`}">board of stages</a>.</p>`,
        table(['Release', 'Stages', 'Formats', numbers('Versions'), numbers('Size'), 'Created'], rows, empty),
        pager(path, { stage }, releases, after),
      ],
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const name = filledValue(form, 'name') ?? ''
      await rest.send('POST', api`/releases`, {
        name,
        stage: filledValue(form, 'stage'),
        versions: linesOf(form, 'versions'),
      })
      return { redirect: adminPath`/releases/${name}`, notice: `Created the release ${name}.` }
    },
  },
}

export const releaseListPages: readonly AdminPage[] = [list]
