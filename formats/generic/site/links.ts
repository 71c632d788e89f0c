/** Makes the absolute links of an upstream's page lead into the mirror. Relative links do so already, and all other bytes stay as they are. */
import { escapeHtml } from '../../text/html.js'

const ABSOLUTE_LINK = /(\shref=["']?)((?:https?:)?\/[^"'\s<>?#]{0,2000})/gi
/** A tag that is longer may keep its link. */
const MOST_WAITING = 64 * 1024

/** `page`: its address at the upstream. `mirrored` gives the address in the mirror, if there is one. */
export async function* withMirroredLinks(
  body: AsyncIterable<Uint8Array>,
  page: URL,
  mirrored: (url: URL) => string | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const rewritten = (html: string) =>
    html.replace(ABSOLUTE_LINK, (whole, attribute: string, written: string) => {
      const link = Buffer.from(written, 'latin1').toString()
      const address = URL.canParse(link, page.href) ? mirrored(new URL(link, page)) : undefined
      return address === undefined ? whole : attribute + escapeHtml(address)
    })
  let waiting = ''
  for await (const chunk of body) {
    waiting += Buffer.from(chunk).toString('latin1')
    const end = waiting.length > MOST_WAITING && !waiting.includes('>') ? waiting.length : waiting.lastIndexOf('>') + 1
    if (end > 0) yield Buffer.from(rewritten(waiting.slice(0, end)), 'latin1')
    waiting = waiting.slice(end)
  }
  if (waiting !== '') yield Buffer.from(rewritten(waiting), 'latin1')
}
