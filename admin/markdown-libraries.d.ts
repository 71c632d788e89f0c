/** The parts of markdown-it and htmlparser2 that are used here. markdown-it has no types of its own. */
declare module 'markdown-it' {
  export default class MarkdownIt {
    constructor(options: { html: boolean; linkify: boolean; highlight?: (code: string, language: string) => string })
    render(text: string): string
  }
}

declare module 'htmlparser2' {
  export interface ParserHandler {
    onopentag(name: string, attributes: Record<string, string>): void
    ontext(text: string): void
    onclosetag(name: string): void
  }
  export class Parser {
    constructor(handler: ParserHandler)
    end(html: string): void
  }
}
