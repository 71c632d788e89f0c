/** The fleet as a whole: its map, where files are stored, and what would be lost with a place. */
import { lonelyFileList, mapShape, whereaboutsShape } from '../../../protocol/rest/shapes/mesh.js'
import { html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { numbers, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath } from '../page.js'
import { drawMap, hasDrawnLinks, inRegion, type MeshPlace, mapped } from './mesh-map.js'

const PER_PAGE = 100

const map: AdminPage = {
  path: '/admin/nodes/map',
  link: { text: 'Map', for: 'auditor' },
  show: async ({ rest, query, path, forms }) => {
    const whole = await rest.get(api`/mesh/map`, mapShape)
    const regions = [...new Set(whole.places.map(({ region }) => region ?? ''))].toSorted()
    const region = regions.find((one) => one === query.get('region'))
    const known = region === undefined ? whole : inRegion(whole, region)
    const start = Math.max(0, Math.floor(Number(query.get('from')) || 0))
    const rows = known.places.slice(start, start + PER_PAGE).map((place) => placeRow(place))
    const hidden = known.places.length - mapped(known).length
    return {
      title: 'Map of the mesh',
      content: html`${regions.length > 1 && forms.searchForm('Show', query, (fields) => fields.select('region', 'Region', [['all', 'all'], ...regions.map((one): [string, string] => [one, one || 'without a region'])], 'all'))}
${known.places.length === 0 ? html`<p class="empty">No node has joined. <a href="${adminPath`/nodes/join`}">Join the first one</a></p>` : drawMap(known)}
${hidden > 0 && html`<p class="note">The map shows the ${mapped(known).length} sites with the most nodes. The table has all of them.</p>`}
<p class="note">Dashed lines lead to the primary. ${hasDrawnLinks(known) ? 'Other lines are connections between nodes.' : 'There are too many connections between nodes to draw; choose a region to see its own.'} The bar in each box is the cache.</p>
${table(['Site', 'Region', 'Nodes', 'Behind', ...['Cache', 'From primary', 'From peers', 'To peers'].map(numbers)], rows, 'There are no sites.')}
${known.places.length > start + PER_PAGE && html`<p><a href="${path}?${queryOf({ region, from: String(start + PER_PAGE) })}">Next</a></p>`}`,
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

function placeRow(place: MeshPlace): ReturnType<typeof row> {
  const { nodes, online, lag } = place
  const names = nodes.slice(0, 5).map((node) => html`<a href="${adminPath`/nodes/${node.id}`}">${node.name}</a> `)
  return row(
    place.place,
    place.region ?? '—',
    html`<span class="state ${online === nodes.length ? 'online' : online === 0 ? 'offline' : 'pending'}">${online} of ${nodes.length}</span> <small>${names}${nodes.length > 5 && `and ${nodes.length - 5} more`}</small>`,
    lag === null ? '—' : lag === 0 ? 'up to date' : count(lag, 'change'),
    `${bytes(place.cache_used_bytes)} of ${bytes(place.cache_limit_bytes)}`,
    bytes(place.from_primary_bytes),
    bytes(place.from_peers_bytes),
    bytes(place.to_peers_bytes),
  )
}

function amountOf({ blobs, bytes: size }: { blobs: number; bytes: number }): string {
  return blobs === 0 ? '—' : `${count(blobs, 'file')}, ${bytes(size)}`
}
