/** The lines that differ between two texts. Each has a link to its place in the whole text. */

import type { z } from 'zod'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import type { ChangedLine } from '../../changed-lines.reader.js'
import { type Html, html } from '../../html.js'
import { apiBelow } from '../../rest.js'
import { count } from '../../units.js'
import { address, type FilePlace } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { type ContentLinks, ownLinks } from './contents.js'
import { withinPackageOf } from './head.js'
import { shortened } from './version.js'

type Contents = z.output<typeof contentsShape>

/** A page ends after this many lines or characters. */
const MOST = { lines: 1000, characters: 80_000 }
/** Longer lines are cut. Their link leads to the whole line. */
const LINE = 2000

export const changesPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/changes/{path*}',
    isOpen: true,
    show: async (context) => {
      const { rest, params, query } = context
      const key = params.repository ?? ''
      const recent: FilePlace = { path: params.path ?? '', entry: query.get('entry') ?? '' }
      const old: FilePlace = { path: query.get('old') ?? recent.path, entry: query.get('old_entry') ?? '' }
      const read = ({ path, entry }: FilePlace) =>
        rest.get(apiBelow`/repositories/${key}/contents/${path}`, contentsShape, { entry })
      const texts = await Promise.all([read(old), read(recent)])
      const link = ({ path, entry }: FilePlace) =>
        html`<a class="way" href="${address.contents(key, path, entry)}">${shortened(path.split('/').at(-1) ?? '')}</a>`
      const view = {
        title: shortened((recent.entry || recent.path).split('/').at(-1) ?? ''),
        trail: [{ text: key, path: address.repository(key) }],
        content: html`<p class="actions">${link(old)} ${link(recent)}</p>${await changesIn(context, [ownLinks(key, old.path), ownLinks(key, recent.path)], texts)}`,
      }
      return withinPackageOf(context, recent.path, view, { tab: 'compare' })
    },
  },
]

export async function changesIn(
  { query, path, client }: PageContext,
  links: readonly [old: ContentLinks, recent: ContentLinks],
  [old, recent]: [Contents, Contents],
): Promise<Html> {
  if (old.text === null || recent.text === null)
    return html`<p class="empty">These files are no texts, so their lines cannot be compared.</p>`
  // The library is loaded with the first comparison.
  const { readChangedLines } = await import('../../changed-lines.reader.js')
  const options = { oldBytes: Buffer.byteLength(old.text), lineLength: LINE + 1 }
  const lines = await readChangedLines(Buffer.from(old.text + recent.text), options, client)
  if (!lines) return html`<p class="empty">The texts differ in too many lines to be compared.</p>`
  const first = Math.max(0, Number.parseInt(query.get('start') ?? '0', 10) || 0)
  const end = endOf(lines, first)
  const at = (start: number) => {
    const wanted = new URLSearchParams(query)
    wanted.set('start', String(start))
    return `${path}?${wanted}`
  }
  const isCut = !old.is_complete || !recent.is_complete
  return html`${isCut && html`<p class="notice">Only the beginning of the texts is compared, because they are too long.</p>`}
${lines.length === 0 ? html`<p class="empty">The texts are the same.</p>` : html`<pre class="lines changes" tabindex="0" aria-label="Changed lines">${lines.slice(first, end).map((line) => lineOf(line, line.mark === '-' ? [links[0], old] : [links[1], recent]))}</pre>`}
${(first > 0 || end < lines.length) && html`<nav class="pager" aria-label="Parts of the changes">${first > 0 && html`<a href="${at(0)}">From the beginning</a>`} ${end < lines.length && html`<a href="${at(end)}">${count(lines.length - end, 'more line')}</a>`}</nav>`}`
}

const KINDS = { '+': 'added', '-': 'removed', ' ': 'same' } as const

function lineOf({ mark, number, text }: ChangedLine, [links, { entry }]: [ContentLinks, Contents]): Html {
  if (mark === '…') return html`<code class="gap">…\n</code>`
  const link = `${links.inside({ entry, line: String(number) })}#L${number}`
  return html`<code class="${KINDS[mark]}"><a href="${link}">${number}</a>${mark} ${text.slice(0, LINE)}${text.length > LINE && '…'}\n</code>`
}

function endOf(lines: readonly ChangedLine[], first: number): number {
  let [end, characters] = [first, 0]
  while (end < lines.length && end - first < MOST.lines && characters < MOST.characters)
    characters += Math.min(LINE, lines[end++]?.text.length ?? 0)
  return end
}
