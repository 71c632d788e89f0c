/**
 * The map of the mesh as SVG: a box for each site, grouped by region, with those in trouble first. A line leads to the primary, and one along
 * each connection; its width and its label say what it carried. The tables behind the map say the same.
 */
import type { z } from 'zod'
import type { mapShape } from '../../../protocol/rest/shapes/mesh.js'
import type { HistoryPeriod, sitesShape } from '../../../protocol/rest/shapes/node-history.js'
import { type Html, html } from '../../html.js'
import { bytes, count, milliseconds, percent } from '../../units.js'
import { sitePath } from './site-path.js'
import { type Site, siteState } from './sites.js'

type Mesh = z.output<typeof mapShape>
export type MappedSite = Site & Pick<Mesh['places'][number], 'cache_used_bytes' | 'cache_limit_bytes'>

export interface SiteLink {
  sites: readonly [string, string]
  connections: number
  rttMs: number | null
  bytes: number
}

export interface MeshMap {
  period: HistoryPeriod
  /** The sites in trouble come first. */
  sites: MappedSite[]
  /** The busiest links come first. */
  links: SiteLink[]
}

/** More sites than this make a map that nobody can read, and more connections hide each other. */
export const MOST_DRAWN = { sites: 40, links: 36 }
/** The sites stand below each other, so that no line passes behind a box, and a phone shows all but the connections between them. */
const BOX = { x: 176, width: 172, height: 54, gap: 18 }
const PRIMARY = { x: 8, y: 8, width: 120, height: 40, trunk: 22 }
const TITLE = 26
/** How far an arc between sites reaches to the right, and the room for its label. */
const ARC = { least: 30, most: 330, label: 130, line: 15 }
const CHARACTERS = 15

/** Joins the state of the mesh with the figures of a period. `region`: only this one; '' stands for the sites without a region. */
export function meshMap(mesh: Mesh, figures: z.output<typeof sitesShape>, region: string | undefined): MeshMap {
  const places = new Map(mesh.places.map((place) => [place.place, place]))
  const sites = figures.sites.flatMap((site) => {
    const { cache_used_bytes = 0, cache_limit_bytes = 0 } = places.get(site.site) ?? {}
    const isChosen = site.nodes > 0 && (region === undefined || region === (site.region ?? ''))
    return isChosen ? [{ ...site, cache_used_bytes, cache_limit_bytes }] : []
  })
  const links = new Map<string, SiteLink>()
  for (const { places: ends, connections, rtt_ms: rttMs } of mesh.links)
    links.set(JSON.stringify(ends), { sites: ends, connections, rttMs, bytes: 0 })
  for (const carried of figures.between) {
    const key = JSON.stringify(carried.sites)
    links.set(key, { connections: 0, rttMs: null, ...links.get(key), ...carried })
  }
  const names = new Set(sites.map(({ site }) => site))
  const within = [...links.values()].filter(({ sites: ends }) => ends.every((end) => names.has(end)))
  return { period: figures.period, sites, links: within.sort((a, b) => b.bytes - a.bytes) }
}

/** The bytes that a site got from the primary, with those that the primary passed on from upstreams. */
export function fromPrimary({ figures }: Site): number | undefined {
  return figures ? figures.line_from.primary + figures.line_from.upstreams : undefined
}

export function drawMap(map: MeshMap): Html {
  const shown = map.sites.slice(0, MOST_DRAWN.sites)
  const regions = [...Map.groupBy(shown, ({ region }) => region)]
  /** The middle of each site's box. */
  const heights = new Map<string, number>()
  const titles: Html[] = []
  let y = PRIMARY.y + PRIMARY.height
  for (const [region, sites] of regions) {
    if (regions.length > 1 || region !== null) {
      y += TITLE
      titles.push(
        html`<text class="region" x="${BOX.x}" y="${y - 8}">${region === null ? 'Without a region' : `Region ${region}`}</text>`,
      )
    }
    for (const { site } of sites) {
      heights.set(site, y + BOX.height / 2)
      y += BOX.height + BOX.gap
    }
  }
  const heightOf = (site: string) => heights.get(site) ?? 0
  const links = map.links.filter(({ sites }) => sites.every((site) => heights.has(site))).slice(0, MOST_DRAWN.links)
  const lines = [...shown.map((site) => toPrimary(site, heightOf(site.site))), ...arcs(links, heightOf)]
  const most = Math.max(1, ...lines.map((line) => line.bytes))
  const width = Math.max(BOX.x + BOX.width + 8, ...lines.map(({ right }) => right))
  return html`<div class="scroll map" tabindex="0" role="region" aria-label="Map of the mesh"><svg viewBox="0 0 ${width} ${y}" width="${width}" height="${y}" role="group" aria-label="${summary(map)}">
${lines.map(({ look, path, words, bytes: carried }) => html`<path class="${look}" stroke-width="${(1 + 6 * Math.sqrt(carried / most)).toFixed(1)}" d="${path}"><title>${words}</title></path>`)}
<rect class="box primary" x="${PRIMARY.x}" y="${PRIMARY.y}" width="${PRIMARY.width}" height="${PRIMARY.height}" rx="8"/>
<text class="name middle" x="${PRIMARY.x + PRIMARY.width / 2}" y="${PRIMARY.y + 25}">Primary</text>
${titles}${shown.map((site) => box(site, heightOf(site.site) - BOX.height / 2, map.period))}
${lines.map(({ label }) => label && html`<text class="label" x="${label.x}" y="${label.y}">${label.text}</text>`)}
</svg></div>`
}

function summary({ sites }: MeshMap): string {
  const sum = (field: 'nodes' | 'online') => sites.reduce((total, site) => total + site[field], 0)
  return `${count(sum('nodes'), 'node')} at ${count(sites.length, 'site')}, ${sum('online')} online. The tables below have the details.`
}

interface MapLine {
  look: string
  path: string
  /** Where the line and its label end. */
  right: number
  bytes: number
  words: string
  label: { x: number; y: number; text: string } | undefined
}

function lineWords(rttMs: number | null | undefined, carried: number | undefined): string {
  return [typeof rttMs === 'number' && milliseconds(rttMs), carried !== undefined && bytes(carried)]
    .filter(Boolean)
    .join(' · ')
}

function toPrimary(site: Site, y: number): MapLine {
  const text = lineWords(site.figures?.round_trip_ms, fromPrimary(site))
  return {
    look: site.online === 0 ? 'broken' : 'feed',
    path: `M${PRIMARY.trunk} ${PRIMARY.y + PRIMARY.height}V${y - 16}q0 16 16 16H${BOX.x}`,
    right: BOX.x,
    bytes: fromPrimary(site) ?? 0,
    words: `Primary – ${site.site}: ${text}`,
    label: { x: PRIMARY.trunk + 18, y: y - 9, text },
  }
}

/** A label that would cover that of a busier connection is left out. */
function arcs(links: readonly SiteLink[], heightOf: (site: string) => number): MapLine[] {
  const x = BOX.x + BOX.width
  const labels: NonNullable<MapLine['label']>[] = []
  return links.map((link) => {
    const [from = 0, to = 0] = link.sites.map(heightOf).sort((a, b) => a - b)
    // Arcs of neighbouring lengths are a label apart, as long as there is room.
    const reach = Math.round(
      Math.min(ARC.most, ARC.least + ARC.label * Math.log2((to - from) / (BOX.height + BOX.gap))),
    )
    const text = lineWords(link.rttMs, link.bytes)
    const label = { x: x + reach + 8, y: (from + to) / 2 + 4, text }
    const isFree = !labels.some(
      (other) => Math.abs(other.y - label.y) < ARC.line && Math.abs(other.x - label.x) < ARC.label - 8,
    )
    if (isFree && link.bytes > 0) labels.push(label)
    return {
      look: link.bytes === 0 ? 'link idle' : 'link',
      path: `M${x} ${from + 8}A${reach} ${(to - from) / 2 - 8} 0 0 1 ${x} ${to - 8}`,
      right: label.x + ARC.label,
      bytes: link.bytes,
      words: `${link.sites.join(' – ')}: ${count(link.connections, 'connection')}, ${text}`,
      label: labels.includes(label) ? label : undefined,
    }
  })
}

function box(site: MappedSite, y: number, period: HistoryPeriod): Html {
  const { x, width, height } = BOX
  const { look, text } = siteState(site)
  const hitRate = site.figures?.hit_rate ?? null
  const detail = look === 'online' && hitRate !== null ? `${text}, ${percent(hitRate)} hits` : text
  const used = site.cache_limit_bytes === 0 ? 0 : site.cache_used_bytes / site.cache_limit_bytes
  return html`<a href="${sitePath(site.site, period)}" class="${look}" aria-label="${site.site}: ${detail}"><rect class="box" x="${x}" y="${y}" width="${width}" height="${height}" rx="8"/>
<circle cx="${x + 16}" cy="${y + 15}" r="5"/>
<text class="name" x="${x + 28}" y="${y + 20}">${shortened(site.site)}</text>
<text class="detail" x="${x + 12}" y="${y + 37}">${detail}</text>
<rect class="track" x="${x + 12}" y="${y + 44}" width="${width - 24}" height="4" rx="2"/>
<rect class="fill" x="${x + 12}" y="${y + 44}" width="${Math.round((width - 24) * Math.min(1, used))}" height="4" rx="2"/>
</a>`
}

function shortened(text: string): string {
  const characters = [...text]
  return characters.length > CHARACTERS ? `${characters.slice(0, CHARACTERS - 1).join('')}…` : text
}
