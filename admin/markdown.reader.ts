/**
 * Writes a publisher's README as HTML. Its HTML is not filtered but written anew: known elements without their attributes, links with http, https
 * or mailto, and text. The result never contains scripts, styles, forms or htmx attributes, however a browser reads the original, and
 * its ids all have a prefix that the console's own never have.
 * Images are shown as links, because loading them would tell strangers who reads what.
 */
import { Parser } from 'htmlparser2'
import MarkdownIt from 'markdown-it'
import { reader } from '../protocol/runtime/reading/reader.js'
import { newAnchors } from './anchors.js'
import { colourOf, newHighlighter } from './highlight.js'
import { Html, html } from './html.js'

export interface WrittenReadme {
  html: string
  isCut: boolean
  hasImages: boolean
  /** The relative addresses of its links and images. */
  relative: string[]
}

interface ReadmeOptions {
  isMarkdown: boolean
  /** Pages by relative addresses. */
  pages?: ReadonlyMap<string, string>
}

/** A short text can refer to one long address thousands of times. */
const MOST_SOURCE = 1_000_000
const MOST_RELATIVE = 1000
/** The HTML ends here, so that the page stays below 150 kB with script and style sheet, also without compression. */
const MOST_BYTES = 32_000
const MOST_DEPTH = 100
const KEPT = new Set(
  'p br hr b strong i em u s del ins sub sup small code kbd samp var q blockquote pre ul ol li dl dt dd div table caption thead tbody tfoot tr th td details summary'.split(
    ' ',
  ),
)
const VOID = new Set(['br', 'hr'])
/** Browsers read the content of these in other ways than as text and elements. It is left out. */
const OMITTED = new Set(
  'script style title textarea xmp noscript iframe noembed noframes plaintext math svg object embed template select option audio video canvas head'.split(
    ' ',
  ),
)

const HEADING = /^h([1-6])$/
const TASK = /^\[([ xX])\] /
/** The end of what is written where the text of a list item begins. */
const ITEM_BEGUN = /<li>\s*(?:<p>)?$/

/** GitHub's alerts are quotations whose first line names their kind. */
const ALERT = /^\[!(note|tip|important|warning|caution)\][ \t]*(?:\n|$)/i
const QUOTE_BEGUN = /<blockquote>\n?<p>$/
const ID_PREFIX = 'readme-'
const LONGEST_ID = 200

export const writeReadme = reader({
  module: new URL('./markdown.reader.js', import.meta.url),
  what: 'The README',
  mostBytes: 1024 * 1024,
  inPlaceBytes: 4096,
  read(bytes: Buffer, { isMarkdown, pages }: ReadmeOptions): WrittenReadme {
    const writer = new ReadmeWriter(pages)
    if (isMarkdown) writeMarkdown(String(bytes), writer)
    else {
      writer.open('pre', {})
      writer.text(String(bytes))
    }
    const { isFull: isCut, hasImages, relative } = writer
    return { html: writer.end().text, isCut, hasImages, relative: [...relative].slice(0, MOST_RELATIVE) }
  },
})

function writeMarkdown(text: string, writer: ReadmeWriter): void {
  const source = new MarkdownIt({ html: true, linkify: true, highlight: newHighlighter() }).render(text)
  new Parser({
    onopentag: (name, attributes) => writer.open(name, attributes),
    ontext: (part) => writer.text(part),
    onclosetag: (name) => writer.close(name),
  }).end(source.slice(0, MOST_SOURCE))
  if (source.length > MOST_SOURCE) writer.isFull = true
}

class ReadmeWriter {
  /** Something did not fit any more. From then on, only the ends of open elements are written. */
  isFull = false
  hasImages = false
  readonly relative = new Set<string>()
  #written = ''
  #room = MOST_BYTES
  /** The end of what is written. */
  #last = ''
  /** The elements that are open, as they were read and as they were written; '' if they were not. */
  readonly #open: { read: string; written: string }[] = []
  readonly #pages: ReadonlyMap<string, string>
  #omitted = 0
  readonly #anchorOf = newAnchors()
  readonly #ids = new Set<string>()
  /** The heading that is open: its text so far, and the place in `#written` where its id belongs. */
  #heading: { text: string; at: number } | undefined

  constructor(pages: ReadonlyMap<string, string> = new Map()) {
    this.#pages = pages
  }

  open(name: string, attributes: Record<string, string>): void {
    if (this.#open.length === MOST_DEPTH) this.isFull = true
    if (this.isFull) return
    if (OMITTED.has(name)) this.#omitted++
    const written = this.#omitted > 0 ? '' : this.#write(name, attributes)
    this.#open.push({ read: name, written })
    if (HEADING.test(written)) this.#heading ??= { text: '', at: this.#written.length - '>'.length }
    const target = name === 'a' || HEADING.test(name) ? (attributes.name ?? attributes.id) : undefined
    const id = target !== undefined && this.#omitted === 0 && this.#newId(target)
    if (id) this.#add(html`<span id="${id}"></span>`)
  }

  text(part: string): void {
    if (this.#omitted > 0) return
    if (this.#heading) this.#heading.text += part
    const [alert, kind] = (!this.isFull && QUOTE_BEGUN.test(this.#last) && ALERT.exec(part)) || []
    if (alert && kind) {
      this.#markAlert(kind.toLowerCase())
      this.text(part.slice(alert.length))
      return
    }
    const [task = '', mark] = (ITEM_BEGUN.test(this.#last) && TASK.exec(part)) || []
    if (mark === ' ') this.#add(html`<span class="task" role="img" aria-label="To do"></span>`)
    else if (mark) this.#add(html`<span class="task done" role="img" aria-label="Done"></span>`)
    for (const piece of part.slice(task.length).match(/.{1,500}/gsu) ?? []) this.#add(html`${piece}`)
  }

  close(name: string): void {
    if (!this.#open.some(({ read }) => read === name)) return
    for (let closed = this.#open.pop(); closed; closed = this.#open.pop()) {
      if (closed.written !== '') this.#append(`</${closed.written}>`)
      if (HEADING.test(closed.written)) this.#nameHeading()
      if (OMITTED.has(closed.read)) this.#omitted--
      if (closed.read === name) return
    }
  }

  end(): Html {
    for (let last = this.#open.at(-1); last; last = this.#open.at(-1)) this.close(last.read)
    return new Html(this.#written)
  }

  /** Returns the name of the written element, or '' for none that has an end. */
  #write(name: string, { href, src, alt = '', class: classes = '' }: Record<string, string>): string {
    if (name === 'a') return this.#link(href)
    if (name === 'span') {
      const colour = this.#isIn('pre') ? colourOf(classes) : undefined
      return colour !== undefined && this.#add(html`<span class="${colour}">`) ? 'span' : ''
    }
    if (name === 'img') {
      this.hasImages = true
      const address = this.#isIn('a') ? undefined : this.#addressOf(src)
      const text = alt.trim()
      this.#add(
        address === undefined
          ? html`${text}`
          : html`<a class="image" href="${address}" rel="${REL}">${text || 'image'}</a>`,
      )
      return ''
    }
    // The page has a heading of its own above.
    const heading = HEADING.exec(name)?.[1]
    const written = heading === undefined ? name : `h${Math.min(6, Number(heading) + 1)}`
    if (heading === undefined && !KEPT.has(name)) return ''
    // What can be scrolled must be reachable with the keyboard.
    const start = name === 'pre' || name === 'table' ? `<${name} tabindex="0">` : `<${written}>`
    return this.#add(new Html(start)) && !VOID.has(name) ? written : ''
  }

  /** Returns undefined for a name that is empty or taken. */
  #newId(name: string): string | undefined {
    const id = idOf(name)
    if (id === ID_PREFIX || this.#ids.has(id)) return undefined
    this.#ids.add(id)
    return id
  }

  #nameHeading(): void {
    const { text, at } = this.#heading ?? {}
    this.#heading = undefined
    const id = text !== undefined && this.#newId(this.#anchorOf(text.trim()))
    if (id && at !== undefined) this.#insert(at, html` id="${id}"`)
  }

  #markAlert(kind: string): void {
    this.#insert(this.#written.lastIndexOf('<blockquote>') + '<blockquote'.length, html` class="alert ${kind}"`)
    this.#add(html`<strong class="kind">${kind.charAt(0).toUpperCase()}${kind.slice(1)}</strong>`)
  }

  #insert(at: number, { text }: Html): void {
    this.#room -= Buffer.byteLength(text)
    this.#written = this.#written.slice(0, at) + text + this.#written.slice(at)
  }

  #link(href: string | undefined): string {
    if (href?.startsWith('#') && !this.#isIn('a'))
      return this.#add(html`<a href="#${href === '#' ? '' : idOf(decoded(href.slice(1)))}">`) ? 'a' : ''
    const address = this.#addressOf(href)
    if (address === undefined || this.#isIn('a')) return ''
    return this.#add(html`<a href="${address}" rel="${REL}">`) ? 'a' : ''
  }

  #addressOf(text: string | undefined): string | undefined {
    if (text && !text.startsWith('#') && !URL.canParse(text)) this.relative.add(text)
    return safeAddress(text) ?? this.#pages.get(text ?? '')
  }

  #isIn(written: string): boolean {
    return this.#open.some((one) => one.written === written)
  }

  /** Tells whether it still fitted. */
  #add({ text }: Html): boolean {
    if (Buffer.byteLength(text) > this.#room) this.isFull = true
    if (!this.isFull) this.#append(text)
    return !this.isFull
  }

  #append(text: string): void {
    this.#room -= Buffer.byteLength(text)
    this.#written += text
    this.#last = (this.#last + text).slice(-16)
  }
}

/** GitHub puts `user-content-` before ids, and some READMEs link to that form. */
function idOf(name: string): string {
  const plain = name.toLowerCase().replace(/^user-content-/, '')
  return ID_PREFIX + [...plain.replace(/[^\p{L}\p{N}_-]/gu, '')].slice(0, LONGEST_ID).join('')
}

function decoded(fragment: string): string {
  try {
    return decodeURIComponent(fragment)
  } catch {
    return fragment
  }
}

const REL = 'noopener noreferrer nofollow'

/** undefined for relative addresses, too. */
function safeAddress(text: string | undefined): string | undefined {
  const url = text !== undefined && URL.canParse(text) ? new URL(text) : undefined
  return url && ['http:', 'https:', 'mailto:'].includes(url.protocol) ? url.href : undefined
}
