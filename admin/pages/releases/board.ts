/** The stages as columns, each with its latest releases, and with versions to tick for a new release. */

import { releaseList, releaseShape } from '../../../protocol/rest/resources/release.js'
import { conditionsOf, type ShownStage } from '../../../protocol/rest/resources/stage.js'
import { packageList, versionList } from '../../../protocol/rest/shapes/packages.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldChoice } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { assessmentBadge } from '../packages/assessment.js'
import { adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { releaseLink } from './link.js'

const [RELEASES, PACKAGES, VERSIONS] = [5, 8, 3]

export async function board(context: PageContext, stages: readonly ShownStage[]): Promise<Html> {
  const { forms, query } = context
  const columns: Html[] = []
  for (const stage of stages)
    columns.push(
      await column(
        context,
        stage,
        stages.some(({ after }) => after === stage.name),
      ),
    )
  const filter = forms.filterForm('Find', query, (fields) => fields.text('package', 'Package'))
  return html`${filter}<div class="board" id="list">${columns}</div>`
}

/** The release is only created, so that its findings and gaps are seen before it is promoted. */
export async function releaseTicked({ rest, form, of: stage }: FormSubmission): Promise<FormResult> {
  const versions = form.getAll('versions')
  if (versions.length === 0) throw new RegistryError('invalid', 'Tick the versions of the release')
  const body = { name: filledValue(form, 'name'), stage, versions }
  const { name } = releaseShape.pick({ name: true }).parse(await rest.send('POST', api`/releases`, body))
  return { redirect: adminPath`/releases/${name}`, notice: `Created the release ${name}.` }
}

export function gapNotices({ gaps }: ShownStage): Content {
  return gaps.map((gap) => html`<p class="notice">${gap}.</p>`)
}

async function column(context: PageContext, stage: ShownStage, hasNext: boolean): Promise<Html> {
  const { name, after, sealed } = stage
  const { items, next } = await context.rest.get(api`/releases`, releaseList, { stage: name, limit: String(RELEASES) })
  const releases = items.map(
    (one) =>
      html`<li>${releaseLink(one)}${one.stages.at(-1) !== name && html` <small>also in ${one.stages.at(-1)}</small>`}</li>`,
  )
  const more =
    next !== null && html`<li><a href="${adminPath`/releases`}?stage=${name}">All releases in ${name}</a></li>`
  const entry =
    after === null ? 'Versions are published here' : `After ${after}. Conditions: ${conditionsOf(stage) ?? 'none'}`
  return html`<section class="card"><h2><a href="${adminPath`/stages/${name}`}">${name}</a>${sealed && html` <span class="tag good">sealed</span>`}</h2>
<p class="note">${entry}.</p>${gapNotices(stage)}
<h3>Releases</h3>${releases.length > 0 ? html`<ul>${releases}${more}</ul>` : html`<p class="note">There are none yet.</p>`}
${hasNext && (await tickForm(context, stage))}</section>`
}

async function tickForm(context: PageContext, stage: ShownStage): Promise<Html> {
  const { forms, query } = context
  const part = filledValue(query, 'package')
  const offered = await Promise.all(stage.repositories.map(({ key }) => choicesIn(context, key, part)))
  const choices = offered.flat()
  if (choices.length === 0)
    return html`<h3>Versions</h3><p class="note">${part === undefined ? 'There are none yet.' : 'No package has such a name.'}</p>`
  const options = { button: 'Make a release', label: `Make a release in ${stage.name}`, of: stage.name }
  return forms.form('release', { ...options, ...(part !== undefined && { query: { package: part } }) }, (fields) => [
    fields.checks('versions', `Newest versions in ${stage.name}`, choices),
    fields.text('name', 'Name of the release', { hint: 'Such as shop-1.4. Empty: Cairn chooses one' }),
  ])
}

/** The newest versions of the packages that were published last. `part`: a part of their names. */
async function choicesIn(context: PageContext, key: string, part: string | undefined): Promise<FieldChoice[]> {
  const newest = { sort: 'published', descending: 'true', name: part, limit: String(PACKAGES) }
  const packages = (await context.rest.find(api`/repositories/${key}/packages`, packageList, newest))?.items ?? []
  const limit = part === undefined ? VERSIONS : 3 * VERSIONS
  // The findings of each package may wait for the background readers, so they all wait at the same time.
  return (await Promise.all(packages.map((one) => choicesOf(context, key, one, limit)))).flat()
}

async function choicesOf(
  { rest }: PageContext,
  key: string,
  { package: name, title }: { package: string; title: string },
  limit: number,
): Promise<FieldChoice[]> {
  const asked = { package: name, details: 'true', limit: String(limit) }
  const versions = (await rest.find(api`/repositories/${key}/package/versions`, versionList, asked))?.items ?? []
  return versions
    .filter(({ refusal }) => !refusal)
    .map(({ version, id, tags, details }) => {
      // A tag may move before the form is sent, so an image is named by its digest.
      const exact = /^sha\d+:/.test(id) ? id : version
      const place = [key, ...tags.filter((tag) => tag !== version)].join(', ')
      const hint = html`${place}${details?.assessment && html` ${assessmentBadge(details.assessment)}`}`
      const shown = version.replace(/(sha\d+:\w{12})\w+/, '$1…')
      return [`${key}/${name}${exact && `@${exact}`}`, `${title} ${shown}`.trim(), hint]
    })
}
