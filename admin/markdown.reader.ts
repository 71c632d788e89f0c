/**
 * Writes a publisher's README as HTML. Its HTML is not filtered but written anew: known elements without their attributes, links with http, https
 * or mailto, and text. The result never contains scripts, styles, forms, ids or htmx attributes, however a browser reads the original.
 * Images are shown as links, because loading them would tell strangers who reads what.
 */
import { Parser } from 'htmlparser2'
import MarkdownIt from 'markdown-it'
import { reader } from '../protocol/runtime/reading/reader.js'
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

const TASK = /^\[([ xX])\] /
/** The end of what is written where the text of a list item begins. */
const ITEM_BEGUN = /<li>\s*(?:<p>)?$/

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

  constructor(pages: ReadonlyMap<string, string> = new Map()) {
    this.#pages = pages
  }

  open(name: string, attributes: Record<string, string>): void {
    if (this.#open.length === MOST_DEPTH) this.isFull = true
    if (this.isFull) return
    if (OMITTED.has(name)) this.#omitted++
    const written = this.#omitted > 0 ? '' : this.#write(name, attributes)
    this.#open.push({ read: name, written })
  }

  text(part: string): void {
    if (this.#omitted > 0) return
    const [task = '', mark] = (ITEM_BEGUN.test(this.#last) && TASK.exec(part)) || []
    if (mark === ' ') this.#add(html`<span class="task" role="img" aria-label="To do"></span>`)
    else if (mark) this.#add(html`<span class="task done" role="img" aria-label="Done"></span>`)
    for (const piece of part.slice(task.length).match(/.{1,500}/gsu) ?? []) this.#add(html`${piece}`)
  }

  close(name: string): void {
    if (!this.#open.some(({ read }) => read === name)) return
    for (let closed = this.#open.pop(); closed; closed = this.#open.pop()) {
      if (closed.written !== '') this.#append(`</${closed.written}>`)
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
    const heading = /^h([1-6])$/.exec(name)?.[1]
    const written = heading === undefined ? name : `h${Math.min(6, Number(heading) + 1)}`
    if (heading === undefined && !KEPT.has(name)) return ''
    // What can be scrolled must be reachable with the keyboard.
    const start = name === 'pre' || name === 'table' ? `<${name} tabindex="0">` : `<${written}>`
    return this.#add(new Html(start)) && !VOID.has(name) ? written : ''
  }

  #link(href: string | undefined): string {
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

const REL = 'noopener noreferrer nofollow'

/** undefined for relative addresses, too. */
function safeAddress(text: string | undefined): string | undefined {
  const url = text !== undefined && URL.canParse(text) ? new URL(text) : undefined
  return url && ['http:', 'https:', 'mailto:'].includes(url.protocol) ? url.href : undefined
}
