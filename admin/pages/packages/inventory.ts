/** The tab Contents: the packages inside a version and its pinned dependencies, with their advisories and with what was not examined. */
import { inventoryList } from '../../../protocol/rest/shapes/assessment.js'
import { filledValue } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { listing, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { advisoryLink, severityTag } from '../advisories/words.js'
import type { PageContext } from '../page.js'
import { assessmentBadge, gapsOf, placeOf } from './assessment.js'
import type { OpenPackage } from './head.js'

const PER_PAGE = '50'
const MOST_ADVISORIES = 5

export async function inventoryTab(context: PageContext, { version, asked }: OpenPackage): Promise<Html> {
  const { rest, query, path, forms, hasAccounts, formatOf } = context
  if (!hasAccounts) return html`<p class="empty">Only the primary knows what is inside a version.</p>`
  const [after, name] = [query.get('after'), filledValue(query, 'name')]
  const page = await rest.get(api`/repositories/${version.repository}/version/inventory`, inventoryList, {
    package: version.package,
    version: version.id,
    name,
    after: after ?? undefined,
    limit: PER_PAGE,
  })
  const rows = page.items.map((one) => {
    const advisories = one.advisories
      .slice(0, MOST_ADVISORIES)
      .map(
        ({ id, severity, is_excepted }) =>
          html`<div>${severityTag(severity)} ${advisoryLink(id)}${is_excepted && html` <small>excepted</small>`}</div>`,
      )
    const more = one.advisories.length - advisories.length
    return row(
      html`${one.package}${!one.is_certain && html` <small>perhaps</small>`}${one.is_blocked && html` <span class="tag bad">blocked</span>`}`,
      one.version || 'not known',
      formatOf(one.format),
      html`${placeOf(one)}${one.platform !== null && html` <small>${one.platform}</small>`}`,
      advisories.length === 0 ? '—' : html`${advisories}${more > 0 && html`<small>and ${more} more</small>`}`,
    )
  })
  const kept = { tab: 'contents', version: asked }
  const filter = forms.filterForm('Filter', query, (fields) => [
    fields.text('name', 'Name contains'),
    Object.entries(kept).map(([field, value]) => value && html`<input type="hidden" name="${field}" value="${value}">`),
  ])
  const empty = name === undefined ? 'No package was found inside it, and it pins none.' : 'No package has such a name.'
  return html`<p>Advisories: ${assessmentBadge(page.assessment)}</p>${gapsOf(page.assessment)}${filter}
${listing(
  html`<p role="status">${count(page.total, 'package')}</p>`,
  table(['Package', 'Version', 'Ecosystem', 'Found in', 'Advisories'], rows, empty),
  pager(path, { ...kept, name }, page, after),
)}`
}
