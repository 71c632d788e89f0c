/** The name of a release in lists. */
import type { z } from 'zod'
import type { releaseList } from '../../../protocol/rest/resources/release.js'
import { type Html, html } from '../../html.js'
import { count } from '../../units.js'
import { adminPath } from '../page.js'

/** A release without withheld versions gets no mark, since lists do not look inside versions. */
export function releaseLink({ name, withheld_count: withheld }: z.output<typeof releaseList>['items'][number]): Html {
  const mark = withheld > 0 && html` <span class="tag bad">${count(withheld, 'version')} withheld</span>`
  return html`<a href="${adminPath`/releases/${name}`}">${name}</a>${mark}`
}
