/** The address of a site's page. A site may have any name, and one that cannot be a segment of a path goes into the query. */
import type { HistoryPeriod } from '../../../protocol/rest/shapes/node-history.js'
import { queryOf } from '../../rest.js'
import { adminPath, type PageContext } from '../page.js'

/** Browsers resolve dots, and servers refuse or merge the other characters. */
const NO_SEGMENT = /^\.{0,2}$|[/\\\p{Cc}]/u

export function sitePath(site: string, period?: HistoryPeriod): string {
  const isSegment = !NO_SEGMENT.test(site)
  const query = queryOf({ site: isSegment ? undefined : site, period })
  return adminPath`/sites/${isSegment ? site : '-'}` + (query === '' ? '' : `?${query}`)
}

export function askedSite({ params, query }: Pick<PageContext, 'params' | 'query'>): string {
  return query.get('site') ?? params.name ?? ''
}
