/** Shows a publisher's README, or its beginning. markdown.reader.ts writes the HTML, and says what that may contain. */
import type { ReadingClient } from '../protocol/runtime/reading/reader.js'
import { Html, html } from './html.js'

export interface ReadmeText {
  text: string
  isMarkdown: boolean
  /** Pages for relative addresses, as far as there are any. */
  pagesFor?: (relative: readonly string[]) => Promise<ReadonlyMap<string, string>>
  /** The page that shows the file as it is. */
  wholePage?: string
}

/** In characters. Longer ones are cut. */
const LIMIT = 100_000

/** The libraries are loaded when somebody reads the first README. Throws `too_large` and `unavailable`, as every reader does. */
export async function renderMarkdown(
  { text, isMarkdown, pagesFor, wholePage }: ReadmeText,
  client: ReadingClient = { client: '' },
): Promise<Html> {
  const { writeReadme } = await import('./markdown.reader.js')
  const shown = Buffer.from(text.slice(0, LIMIT))
  const first = await writeReadme(shown, { isMarkdown }, client)
  const pages = first.relative.length > 0 ? await pagesFor?.(first.relative) : undefined
  const written = pages?.size ? await writeReadme(shown, { isMarkdown, pages }, client) : first
  const isCut = written.isCut || text.length > LIMIT
  return html`${new Html(written.html)}${isCut && html`<p class="notice">Only the beginning is shown.${wholePage && html` <a href="${wholePage}">Read the whole file</a>`}</p>`}${written.hasImages && html`<p class="note about-images">Images are links here, so that no other site learns who reads this page.</p>`}`
}
