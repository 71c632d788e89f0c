/** Settings files in XML. A new element becomes the first child of its parent, since the first match wins in such files. */
import { type EntrySpan, inserted, malformed, replaced, restOfLine, type SettingsSyntax, withLine } from './syntax.js'

interface PlacedElement extends EntrySpan {
  name: string
  /** The position after the opening tag. */
  inside: number
  children: PlacedElement[]
}

const SKIPPED = Object.entries({ '<!--': '-->', '<![CDATA[': ']]>', '<?': '?>', '<!': '>' })

export const xml: SettingsSyntax = {
  find,
  insert: (text, key, entry) => {
    const parent = find(text, key.slice(0, -1))
    if (!parent || key.length === 1) return withLine(text, entry)
    const { name, inside, end } = parent
    if (inside === end) return replaced(text, { start: end - 2, end }, `>${entry}</${name}>`)
    if (restOfLine(text, inside).trim() !== '') return inserted(text, inside, entry)
    return withLine(text, '  '.repeat(key.length - 1) + entry, inside)
  },
}

function find(text: string, key: readonly string[]): PlacedElement | undefined {
  const asField = ({ name, inside, end }: PlacedElement): string =>
    `${name}=${text.slice(inside, end).split('<')[0]?.trim()}`
  let found: PlacedElement | undefined = documentOf(text)
  for (const selector of key) {
    const [name, field] = selector.split(' ')
    found = found?.children.find(
      (one) => one.name === name && (field === undefined || one.children.map(asField).includes(field)),
    )
  }
  return found
}

function documentOf(text: string): PlacedElement {
  const document: PlacedElement = { name: '', start: 0, inside: 0, end: text.length, children: [] }
  const open = [document]
  for (let start = text.indexOf('<'), end = 0; start >= 0; start = text.indexOf('<', end)) {
    const [skipped, closer] = SKIPPED.find(([opener]) => text.startsWith(opener, start)) ?? ['', '>']
    const closedAt = text.indexOf(closer, start + skipped.length)
    if (closedAt < 0) throw malformed('XML')
    end = closedAt + closer.length
    if (skipped) continue
    const [, slash, name = ''] = /^<(\/?)([^\s/>]*)/.exec(text.slice(start, end)) ?? []
    if (slash) {
      const closed = open.pop()
      if (closed?.name !== name) throw malformed('XML')
      closed.end = end
      continue
    }
    const element = { name, start, inside: end, end, children: [] }
    open.at(-1)?.children.push(element)
    if (text[end - 2] !== '/') open.push(element)
  }
  if (open.length !== 1 || document.children.length > 1) throw malformed('XML')
  return document
}
