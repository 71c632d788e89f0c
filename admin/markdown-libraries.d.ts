/** The parts of markdown-it and htmlparser2 that are used here. markdown-it has no types of its own. */
declare module 'markdown-it' {
  export interface MarkdownToken {
    type: string
    content: string
    /** The language of a fenced block. */
    info: string
    children: MarkdownToken[] | null
    attrGet(name: string): string | null
    attrSet(name: string, value: string): void
  }
  export default class MarkdownIt {
    constructor(options: { html: boolean; linkify: boolean; highlight?: (code: string, language: string) => string })
    readonly options: object
    readonly renderer: {
      rules: Record<string, (tokens: MarkdownToken[], at: number) => string>
      render(tokens: MarkdownToken[], options: object, environment: object): string
    }
    parse(text: string, environment: object): MarkdownToken[]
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
