/** Inside a file: the folders of an archive, or a text with a link to each line. */
import type { z } from 'zod'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import { type Content, type Html, html } from '../../html.js'
import { apiBelow, queryOf } from '../../rest.js'
import { moment, numbers, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, PageContext, PageView } from '../page.js'
import { withinPackageOf } from './head.js'
import { shortened } from './version.js'

type Contents = z.output<typeof contentsShape>

const PER_PAGE = '150'
/** A page of a text ends after this many lines or characters. */
const MOST = { lines: 1000, characters: 80_000 }

export const contentsPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/contents/{path*}',
    isOpen: true,
    show: async (context) => {
      const { rest, params, query } = context
      const [key, path, entry] = [params.repository ?? '', params.path ?? '', query.get('entry') ?? '']
      const after = query.get('after') ?? undefined
      const found = await rest.get(apiBelow`/repositories/${key}/contents/${path}`, contentsShape, {
        entry,
        after,
        limit: PER_PAGE,
      })
      const inside = trailWithin(key, path, entry)
      const trail = [
        { text: key, path: address.repository(key) },
        { text: path, path: address.files(key, path) },
        ...inside,
      ]
      const view = { title: titleOf(path, entry), trail, content: contentOf(context, found, ownLinks(key, path)) }
      return withinPackageOf(context, path, view, { above: inside })
    },
  },
]

/** The addresses of one file, and of what is inside it. */
export interface ContentLinks {
  download: string
  inside(query: { entry: string; after?: string; line?: string }): string
}

export function ownLinks(key: string, path: string): ContentLinks {
  return {
    download: address.download(key, path),
    inside: (query) => `${address.contents(key, path)}?${queryOf(query)}`.replace(/\?$/, ''),
  }
}

export function contentOf(context: PageContext, found: Contents, links: ContentLinks): Html {
  const download =
    found.entry === '' && html`<p class="actions"><a class="way" href="${links.download}" download>Download</a></p>`
  if (found.kind === 'folder') return html`${download}${folderOf(links, found)}`
  if (found.text === null)
    return html`${download}<p class="empty">This is no text${found.size !== null && `, but ${bytes(found.size)} of other data`}.</p>`
  return html`${download}${textOf(context, links, found, found.text)}`
}

function folderOf(links: ContentLinks, { entry, items, next, is_complete }: Contents): Content {
  const rows = items.map((item) =>
    row(
      item.kind === 'link' ? item.name : html`<a href="${links.inside({ entry: item.path })}">${item.name}</a>`,
      item.kind === 'link' ? 'link' : item.size === null ? '' : bytes(item.size),
      item.modified_at === null ? '' : moment(item.modified_at),
    ),
  )
  const more = next !== null && links.inside({ entry, after: next })
  return html`${!is_complete && html`<p class="notice">The archive is too large to be read to its end. This is a part of it.</p>`}
${table(['Name', numbers('Size'), 'Modified'], rows, 'The archive is empty.')}
${more && html`<nav class="pager" aria-label="Parts of the list"><a href="${more}">Next</a></nav>`}`
}

function textOf({ query }: PageContext, links: ContentLinks, found: Contents, text: string): Html {
  const lines = text.split(/\r?\n/)
  if (lines.at(-1) === '') lines.pop()
  const first = Math.min(Math.max(1, Number.parseInt(query.get('line') ?? '1', 10) || 1), Math.max(1, lines.length))
  const end = endOf(lines, first)
  const at = (line: number) => links.inside({ entry: found.entry, line: String(line) })
  const pager = (label: string) =>
    (first > 1 || end <= lines.length) &&
    html`<nav class="pager" aria-label="${label}">${first > 1 && html`<a href="${at(Math.max(1, first - MOST.lines))}">Lines before</a>`} ${end <= lines.length && html`<a href="${at(end)}">From line ${end}</a>`}</nav>`
  const size = found.size === null ? '' : `, ${bytes(found.size)}`
  return html`<p class="note">${count(lines.length, 'line')}${size}${!found.is_complete && '; only the beginning is shown'}</p>${pager('Parts of the text')}
<pre class="lines" tabindex="0" aria-label="Text">${lines.slice(first - 1, end - 1).map((line, i) => html`<code id="L${first + i}"><a href="#L${first + i}">${first + i}</a>${line}\n</code>`)}</pre>${pager('More of the text')}`
}

/** Returns the number of the first line that does not fit on the page. */
function endOf(lines: readonly string[], first: number): number {
  let [end, characters] = [first, 0]
  while (end <= lines.length && end - first < MOST.lines && characters < MOST.characters)
    characters += lines[end++ - 1]?.length ?? 0
  return end
}

function titleOf(path: string, entry: string): string {
  const name = (text: string) => text.split('/').filter(Boolean).at(-1) ?? ''
  return name(entry) || shortened(name(path))
}

function trailWithin(key: string, path: string, entry: string): NonNullable<PageView['trail']> {
  const steps = entry.split('/').filter(Boolean).slice(0, -1)
  const inside = steps.map((text, i) => ({
    text,
    path: address.contents(key, path, `${steps.slice(0, i + 1).join('/')}/`),
  }))
  return entry === '' ? [] : [{ text: titleOf(path, ''), path: address.contents(key, path) }, ...inside]
}
