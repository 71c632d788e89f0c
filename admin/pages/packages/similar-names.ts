/** Packages in use whose names resemble what somebody typed, each with a link to its users: in "Who uses it?", and in the search. */
import type { z } from 'zod'
import { placesInWords } from '../../../protocol/rest/shapes/place-words.js'
import { usedNameList, type whoUsesShape } from '../../../protocol/rest/shapes/who-uses.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { row, table } from '../../table.js'
import type { PageContext } from '../page.js'

/** The names that the search shows, and those that it chooses from. */
const [SHOWN, READ] = [5, 20]

export function similarNames({ similar }: z.output<typeof whoUsesShape>, { formatOf }: PageContext): Content {
  const rows = similar.map((one) =>
    row(html`<a href="${usersOf(one.q, one.format)}">${one.q}</a>`, formatOf(one.format), placesInWords(one)),
  )
  return (
    rows.length > 0 && html`<section><h2>Similar names</h2>${table(['Package', 'Format', 'Where'], rows, '')}</section>`
  )
}

/**
 * The search itself knows only packages that repositories offer, and forgives no typo. So this adds the packages inside images and other
 * packages, and all similar names if it has found nothing.
 */
export async function usedNameLinks(
  q: string,
  hasResults: boolean,
  { rest, hasAccounts, visitor }: PageContext,
): Promise<Content> {
  if (!hasAccounts || !visitor.principal.user || !/^\S{2,200}$/.test(q)) return undefined
  const { items } = await rest.get(api`/who-uses/names`, usedNameList, { q, limit: String(READ) })
  const links = items
    .filter(({ inside, likeness }) => !hasResults || (inside.length > 0 && likeness !== 'typo'))
    .slice(0, SHOWN)
    .map(
      (one) =>
        html`<li><a href="${usersOf(one.package, one.format)}">${one.package} <small>${placesInWords(one)}</small></a></li>`,
    )
  return (
    links.length > 0 && html`<section class="used"><h2>Who uses it?</h2><ul class="elsewhere">${links}</ul></section>`
  )
}

function usersOf(q: string, format: string): string {
  return `/admin/who-uses?${queryOf({ q, format })}`
}
