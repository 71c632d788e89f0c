/**
 * Turns a page of the manual into HTML, and into plain text for the search. Headings get the anchors that GitHub gives them, so that one link
 * works in both places. Publishers' READMEs are not trusted, and take another way (markdown.ts).
 */
import { posix } from 'node:path'
import MarkdownIt, { type MarkdownToken } from 'markdown-it'
import { manualPath } from '../../protocol/runtime/manual.js'
import { newAnchors } from '../anchors.js'
import { colourOf, newHighlighter } from '../highlight.js'
import { Html, html } from '../html.js'

/** A heading with the text up to the next one. The first section of a page has no anchor. */
export interface ManualSection {
  heading: string
  anchor: string
  text: string
}

export interface RenderedManualPage {
  body: Html
  sections: ManualSection[]
}

/** `name`: the page's own, from which its relative links start. */
export function renderManualPage(name: string, source: string): RenderedManualPage {
  const markdown = newMarkdown()
  const tokens = markdown.parse(source, {})
  const sections: ManualSection[] = []
  const anchorOf = newAnchors()
  for (const [at, token] of tokens.entries()) {
    for (const link of token.children?.filter(({ type }) => type === 'link_open') ?? [])
      link.attrSet('href', addressOf(link.attrGet('href') ?? '', name))
    const section = sections.at(-1)
    if (token.type === 'heading_open') {
      const heading = textOf(tokens[at + 1])
      const anchor = anchorOf(heading)
      token.attrSet('id', anchor)
      sections.push({ heading, anchor: section ? anchor : '', text: '' })
    } else if (section && tokens[at - 1]?.type !== 'heading_open') section.text += ` ${textOf(token)}`
  }
  return {
    body: new Html(markdown.renderer.render(tokens, markdown.options, {})),
    sections: sections.map((section) => ({ ...section, text: section.text.replace(/\s+/g, ' ').trim() })),
  }
}

function newMarkdown(): MarkdownIt {
  const markdown = new MarkdownIt({ html: true, linkify: false })
  // Comments mark generated lines. Any other HTML is a placeholder such as <name>.
  const asText = ({ content }: MarkdownToken) => (content.startsWith('<!--') ? '' : html`${content}`.text)
  // Whatever scrolls must be reachable with the keyboard. Alignments are left out, because they would be inline styles.
  const rules: Record<string, (token: MarkdownToken) => string> = {
    html_block: asText,
    html_inline: asText,
    fence: codeBlock,
    code_block: codeBlock,
    table_open: () => '<table tabindex="0">',
    th_open: () => '<th scope="col">',
    td_open: () => '<td>',
  }
  for (const [type, rule] of Object.entries(rules))
    markdown.renderer.rules[type] = (tokens, at) => (tokens[at] ? rule(tokens[at]) : '')
  return markdown
}

function codeBlock({ content, info }: MarkdownToken): string {
  const coloured = newHighlighter()(content, info.trim()).replace(
    /<span class="([^"]*)">/g,
    (_, classes: string) => `<span class="${colourOf(classes) ?? ''}">`,
  )
  return html`<pre tabindex="0"><code>${coloured ? new Html(coloured) : content}</code></pre>`.text
}

function textOf(token: MarkdownToken | undefined): string {
  if (!token || token.content.startsWith('<!--')) return ''
  if (token.type === 'softbreak') return ' '
  return token.children ? token.children.map(textOf).join('') : token.content
}

function addressOf(link: string, from: string): string {
  const [file = '', anchor] = link.split('#')
  if (URL.canParse(link) || !file.endsWith('.md')) return link
  const name = posix.join(posix.dirname(from), file.slice(0, -'.md'.length))
  if (name.startsWith('../')) return link
  return manualPath(name === 'README' ? undefined : name) + (anchor ? `#${anchor}` : '')
}
