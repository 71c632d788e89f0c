/** The fleet as a whole: its map, where files are stored, and what would be lost with a place. */
import { lonelyFileList, mapShape, whereaboutsShape } from '../../../protocol/rest/shapes/mesh.js'
import { type HistoryPeriod, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { periodLinks } from '../../charts/periods.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { numbers, pager, type Row, row, table } from '../../table.js'
import { bytes, count, milliseconds } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath } from '../page.js'
import { PERIODS, periodOf, periodWords, shown } from './history.js'
import { drawMap, fromPrimary, type MappedSite, MOST_DRAWN, meshMap, type SiteLink } from './mesh-map.js'
import { partOf } from './node-list.js'
import { sitePath } from './site-path.js'
import { siteState, siteTroubles } from './sites.js'

const map: AdminPage = {
  path: '/admin/nodes/map',
  link: { text: 'Map', for: 'auditor' },
  show: async (context) => {
    const { rest, query, forms } = context
    const period = periodOf(query)
    const mesh = await rest.get(api`/mesh/map`, mapShape)
    const figures = await rest.get(api`/mesh/sites`, sitesShape, { period })
    const title = 'Map of the mesh'
    if (mesh.places.length === 0)
      return {
        title,
        content: html`<p class="empty">No node has joined. <a href="${adminPath`/nodes/join`}">Join the first one</a></p>`,
      }
    const regions = [...new Set(mesh.places.map(({ region }) => region ?? ''))].toSorted()
    const known = meshMap(
      mesh,
      figures,
      regions.find((one) => one === query.get('region')),
    )
    const { items, links } = partOf(known.sites, context)
    const chooser = forms.searchForm('Show', query, (fields) => [
      fields.select(
        'region',
        'Region',
        [['all', 'all'], ...regions.map((one): [string, string] => [one, one || 'without a region'])],
        'all',
      ),
      html`<input type="hidden" name="period" value="${period}">`,
    ])
    const isCrowded = known.sites.length > MOST_DRAWN.sites || known.links.length > MOST_DRAWN.links
    return {
      title,
      content: html`${siteTroubles(known.sites, period)}${regions.length > 1 && chooser}${periodLinks(PERIODS, period, context)}
${drawMap(known)}
<p class="note">Each line has its round trip, and the files that it carried ${periodWords(period)}. The bar in each box is the cache.${isCrowded && ` The map shows up to ${MOST_DRAWN.sites} sites, those in trouble first, and their ${MOST_DRAWN.links} busiest connections.`}</p>
<section><h2>Sites</h2>${table(
        [
          'Site',
          'Region',
          'Status',
          ...['Round trip', 'From the primary', 'From other sites', 'To other nodes', 'Cache'].map(numbers),
        ],
        items.map((site) => siteRow(site, period)),
        '',
      )}${links}</section>
${known.links.length > 0 && html`<section><h2>Between sites</h2>${table(['Sites', ...['Connections', 'Round trip', 'Carried'].map(numbers)], known.links.slice(0, MOST_DRAWN.links).map(linkRow), '')}</section>`}`,
    }
  },
}

const copies: AdminPage = {
  path: '/admin/nodes/copies',
  link: { text: 'Copies', for: 'auditor' },
  show: async ({ rest }) => {
    const found = await rest.get(api`/mesh`, whereaboutsShape)
    const places = found.places.map((one) =>
      row(
        one.place,
        one.place === 'primary' ? '—' : one.nodes,
        amountOf(one),
        one.only_here.blobs === 0
          ? 'nothing'
          : html`<a href="${adminPath`/nodes/copies/${one.place}`}">${amountOf(one.only_here)}</a>`,
      ),
    )
    const repositories = found.repositories.map((one) =>
      row(
        html`<a href="${address.repository(one.key)}">${one.key}</a>`,
        amountOf(one),
        one.copies,
        amountOf(one.single),
        one.none.blobs === 0 ? '—' : html`<span class="state offline">${amountOf(one.none)}</span>`,
      ),
    )
    return {
      title: 'Copies',
      content: html`${found.silent > 0 && html`<p class="notice">${count(found.silent, 'node')} did not answer, so there may be more copies than listed here.</p>`}
${found.share < 1 && html`<p class="note">The registry is large: ${(found.share * 100).toPrecision(2)} % of its files were looked at, and the figures are estimates.</p>`}
<section><h2>What would be lost with a site</h2>${table(['Site', ...['Nodes', 'Holds', 'Only there'].map(numbers)], places, '')}</section>
<section><h2>Copies of each repository</h2>${table(['Repository', ...['Files', 'Copies on average', 'With one copy', 'Without a copy'].map(numbers)], repositories, 'There are no files.')}
<p class="note">A remote repository fetches files without a copy from its upstream again.</p></section>`,
    }
  },
}

const onlyThere: AdminPage = {
  path: '/admin/nodes/copies/{name}',
  show: async ({ rest, params, query, path }) => {
    const [place, after] = [params.name ?? '', query.get('after')]
    const found = await rest.get(api`/mesh/places/${place}/only`, lonelyFileList, { after: after ?? undefined })
    const rows = found.items.map((one) =>
      row(
        html`<code>${one.path}</code>`,
        html`<a href="${address.repository(one.repository)}">${one.repository}</a>`,
        bytes(one.bytes),
      ),
    )
    return {
      title: `Only at ${place}`,
      content: html`<p class="note">No other site that answered has these files. They would be lost with ${place}.</p>
${found.silent > 0 && html`<p class="notice">${count(found.silent, 'node')} did not answer, and may have copies.</p>`}
${table(['File', 'Repository', numbers('Size')], rows, 'Every file has another copy.')}${pager(path, {}, found, after)}`,
    }
  },
}

export const meshPages: readonly AdminPage[] = [map, copies, onlyThere]

function siteRow(site: MappedSite, period: HistoryPeriod): Row {
  const { look, text } = siteState(site)
  return row(
    html`<a href="${sitePath(site.site, period)}">${site.site}</a>`,
    site.region ?? '—',
    html`<span class="state ${look}">${text}</span>`,
    shown(site.figures?.round_trip_ms, milliseconds),
    shown(fromPrimary(site), bytes),
    shown(site.figures?.line_from.other_sites, bytes),
    shown(site.figures?.to_peers_bytes, bytes),
    `${bytes(site.cache_used_bytes)} of ${bytes(site.cache_limit_bytes)}`,
  )
}

function linkRow(link: SiteLink): Row {
  return row(link.sites.join(' – '), link.connections, shown(link.rttMs, milliseconds), bytes(link.bytes))
}

function amountOf({ blobs, bytes: size }: { blobs: number; bytes: number }): string {
  return blobs === 0 ? '—' : `${count(blobs, 'file')}, ${bytes(size)}`
}
