/** The map of the mesh as SVG: a box for each place, grouped by region, and a line for each connection. The table behind it says the same. */
import type { z } from 'zod'
import type { mapShape } from '../../../protocol/rest/shapes/mesh.js'
import { type Content, type Html, html } from '../../html.js'
import { count } from '../../units.js'
import { adminPath } from '../page.js'
export type MeshMap = z.output<typeof mapShape>
export type MeshPlace = MeshMap['places'][number]

interface Spot {
  x: number
  y: number
}

/** More places than this make a map that nobody can read. */
const MAX_PLACES = 40
/** More connections than this hide each other. */
const MAX_LINKS = 36
const MAX_COLUMNS = 5
const BOX = { width: 168, height: 62 }
const GAP = { x: 20, y: 34 }
const TITLE = 30
const TOP = 96
const CHARACTERS = 19

/** The places that fit on the map, those with the most nodes first. */
export function mapped({ places }: MeshMap): MeshPlace[] {
  return places.toSorted((a, b) => b.nodes.length - a.nodes.length).slice(0, MAX_PLACES)
}

export function hasDrawnLinks({ links }: MeshMap): boolean {
  return links.length <= MAX_LINKS
}

/** The places of one region, and the connections between them. */
export function inRegion({ places, links }: MeshMap, region: string): MeshMap {
  const chosen = places.filter((place) => (place.region ?? '') === region)
  const names = new Set(chosen.map(({ place }) => place))
  return { places: chosen, links: links.filter(({ places: ends }) => ends.every((end) => names.has(end))) }
}

export function drawMap(map: MeshMap): Html {
  const shown = mapped(map)
  const regions = [...new Set(shown.map(({ region }) => region))]
    .toSorted((a, b) => ((a ?? '') < (b ?? '') ? -1 : 1))
    .map((region) => [region, shown.filter((place) => place.region === region)] as const)
  // A small fleet fits on a phone.
  const columns = Math.min(MAX_COLUMNS, Math.max(1, ...regions.map(([, places]) => places.length)))
  const width = columns * (BOX.width + GAP.x) + GAP.x
  const spots = new Map<string, Spot>()
  const bands: Html[] = []
  let y = TOP
  for (const [region, places] of regions) {
    const hasTitle = regions.length > 1 || region !== null
    const start = y + (hasTitle ? TITLE : GAP.y / 2)
    const left = (width - Math.min(columns, places.length) * (BOX.width + GAP.x) + GAP.x) / 2
    places.forEach(({ place }, i) => {
      const [column, line] = [i % columns, Math.floor(i / columns)]
      spots.set(place, { x: left + column * (BOX.width + GAP.x), y: start + line * (BOX.height + GAP.y) })
    })
    const end = start + Math.ceil(places.length / columns) * (BOX.height + GAP.y) - GAP.y / 2
    const title = region === null ? 'Without a region' : `Region ${region}`
    if (hasTitle)
      bands.push(html`<rect class="band" x="4" y="${y}" width="${width - 8}" height="${end - y}" rx="10"/>
<text class="region" x="18" y="${y + 19}">${title}</text>`)
    y = end + GAP.y / 2
  }
  const primary = { x: width / 2 - BOX.width / 2, y: 8 }
  return html`<div class="scroll map" tabindex="0" role="region" aria-label="Map of the mesh"><svg viewBox="0 0 ${width} ${y}" width="${width}" height="${y}" role="group" aria-label="${summary(map)}">
${bands}
${shown.filter((place) => followsPrimary(place, map)).map((place) => toPrimary(primary, spots.get(place.place)))}
${hasDrawnLinks(map) && map.links.map((link) => connection(link, spots))}
<rect class="box primary" x="${primary.x}" y="${primary.y}" width="${BOX.width}" height="46" rx="8"/>
<text class="name middle" x="${width / 2}" y="${primary.y + 28}">Primary</text>
${shown.map((place) => box(place, spots.get(place.place)))}
</svg></div>`
}

function summary({ places }: MeshMap): string {
  const nodes = places.reduce((sum, place) => sum + place.nodes.length, 0)
  const online = places.reduce((sum, place) => sum + place.online, 0)
  return `${count(nodes, 'node')} at ${count(places.length, 'site')}, ${online} online. The table below has the details.`
}

/** The nodes of a region follow its hubs instead of the primary, if it has any. */
function followsPrimary({ region, nodes, online }: MeshPlace, { places }: MeshMap): boolean {
  if (online === 0) return false
  const hasHub = (some: MeshPlace['nodes']) => some.some(({ is_hub, status }) => is_hub && status === 'online')
  return region === null || hasHub(nodes) || !places.some((other) => other.region === region && hasHub(other.nodes))
}

function toPrimary(from: Spot, to: Spot | undefined): Content {
  if (!to) return undefined
  const [start, end] = [
    { x: from.x + BOX.width / 2, y: from.y + 46 },
    { x: to.x + BOX.width / 2, y: to.y },
  ]
  const bend = (start.y + end.y) / 2
  return html`<path class="feed" d="M${start.x} ${start.y}C${start.x} ${bend} ${end.x} ${bend} ${end.x} ${end.y}"/>`
}

function connection({ places, connections, rtt_ms }: MeshMap['links'][number], spots: Map<string, Spot>): Content {
  const [a, b] = places.map((place) => spots.get(place))
  if (!a || !b) return undefined
  const middle = (spot: Spot) => ({ x: spot.x + BOX.width / 2, y: spot.y + BOX.height / 2 })
  const [from, to] = [middle(a), middle(b)]
  // Boxes of one line are connected by an arc below them, so that those in between stay readable.
  const dip = from.y === to.y ? BOX.height / 2 + GAP.y - 6 : 0
  const width = Math.min(5, 1 + Math.log2(connections))
  const words = `${places.join(' – ')}: ${count(connections, 'connection')}${rtt_ms === null ? '' : `, ${rtt_ms} ms`}`
  return html`<path class="link" stroke-width="${width.toFixed(1)}" d="M${from.x} ${from.y}C${from.x} ${from.y + dip} ${to.x} ${to.y + dip} ${to.x} ${to.y}"><title>${words}</title></path>`
}

function box(place: MeshPlace, spot: Spot | undefined): Content {
  if (!spot) return undefined
  const { nodes, online, lag } = place
  const look = online === nodes.length ? 'online' : online === 0 ? 'offline' : 'pending'
  const [only] = nodes
  const path =
    nodes.length === 1 && only
      ? adminPath`/nodes/${only.id}`
      : `${adminPath`/nodes`}?${new URLSearchParams({ name: place.place })}`
  const state = nodes.length === 1 ? (online === 1 ? 'online' : 'offline') : `${online} of ${nodes.length} online`
  const behind = lag === null || lag === 0 ? '' : `, ${count(lag, 'change')} behind`
  const used = place.cache_limit_bytes === 0 ? 0 : place.cache_used_bytes / place.cache_limit_bytes
  return html`<a href="${path}" aria-label="${`${place.place}: ${state}${behind}`}"><rect class="box" x="${spot.x}" y="${spot.y}" width="${BOX.width}" height="${BOX.height}" rx="8"/>
<circle class="${look}" cx="${spot.x + 16}" cy="${spot.y + 20}" r="5"/>
<text class="name" x="${spot.x + 28}" y="${spot.y + 25}">${shortened(place.place)}</text>
<text class="detail" x="${spot.x + 12}" y="${spot.y + 43}">${shortened(`${state}${behind}`, 25)}</text>
<rect class="track" x="${spot.x + 12}" y="${spot.y + 51}" width="${BOX.width - 24}" height="4" rx="2"/>
<rect class="fill" x="${spot.x + 12}" y="${spot.y + 51}" width="${Math.round((BOX.width - 24) * Math.min(1, used))}" height="4" rx="2"/>
</a>`
}

function shortened(text: string, most = CHARACTERS): string {
  const characters = [...text]
  return characters.length > most ? `${characters.slice(0, most - 1).join('')}…` : text
}
