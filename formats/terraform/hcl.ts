/**
 * Reads the outline of a file in HCL's native syntax: its blocks, and the attributes whose values are literal strings, lists of them, or
 * objects. Expressions are passed over, and never evaluated. It takes linear time.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

export interface HclBlock {
  /** The type, followed by the labels. An object counts as a block whose type is the name of its attribute. */
  head: string[]
  /** The literal strings of each attribute. Any other expression has none. */
  attributes: Map<string, string[]>
  blocks: HclBlock[]
}

const MOST_DEPTH = 100
const TOKEN = /[ \t\r]+|(?:#|\/\/)[^\n]*|\/\*|<<-?[\w-]+\r?\n|[\w-]+|[\s\S]/y
const STRING_PART = /[^"\\$%\n]+|\\.|\$\$\{|%%\{|[$%]\{?|"/y
const LINE = /[^\n]+\n?|\n/y
/** Stands for a template, a heredoc or a nested expression. */
const EXPRESSION = '?'

/** Throws `invalid`. */
export function readHcl(text: string): HclBlock {
  return new HclScanner(text).block([], 0)
}

export function blocksOf({ blocks }: HclBlock, type: string): HclBlock[] {
  return blocks.filter(({ head }) => head[0] === type)
}

class HclScanner {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  /** Reads up to the closing brace, or at the top up to the end of the text. */
  block(head: string[], depth: number): HclBlock {
    if (depth > MOST_DEPTH) throw this.#broken(`has more than ${MOST_DEPTH} levels`)
    const block: HclBlock = { head, attributes: new Map(), blocks: [] }
    let statement: string[] = []
    let brackets = 0
    for (;;) {
      const token = this.#next(depth)
      const isEnd = token === undefined || token === '}'
      if (token === '[' || token === '(') brackets++
      if (token === ']' || token === ')') brackets--
      if (token === '{') {
        block.blocks.push(this.block(statement.slice(0, 3).map(unquoted), depth + 1))
        statement.push(EXPRESSION)
      } else if (isEnd || (brackets === 0 && (token === '\n' || token === ','))) {
        const [name = '', sign, ...value] = statement
        if (sign === '=' || sign === ':') block.attributes.set(unquoted(name), literalsIn(value))
        statement = []
      } else statement.push(token)
      if (!isEnd) continue
      if (brackets !== 0 || (token === '}') !== depth > 0) throw this.#broken('has brackets that do not match')
      return block
    }
  }

  /** A literal string keeps its opening quote. */
  #next(depth: number): string | undefined {
    for (let token = this.#take(TOKEN); token !== undefined; token = this.#take(TOKEN)) {
      if (token === '"') return this.#string(depth)
      if (token.startsWith('<<')) return this.#heredoc(token.replace(/^<<-?/, '').trim())
      if (token === '/*') this.#comment()
      else if (!/^(?:[ \t\r#\ufeff]|\/\/)/.test(token)) return token
    }
    return undefined
  }

  #string(depth: number): string {
    const start = this.#at - 1
    let isLiteral = true
    for (let part = this.#take(STRING_PART); part !== '"'; part = this.#take(STRING_PART)) {
      if (part === undefined) throw this.#broken('has a string without an end')
      if (part !== '${' && part !== '%{') continue
      isLiteral = false
      this.block([], depth + 1)
    }
    return isLiteral ? this.#text.slice(start, this.#at - 1) : EXPRESSION
  }

  #heredoc(mark: string): string {
    for (let line = this.#take(LINE); line !== undefined; line = this.#take(LINE)) {
      if (line.trim() !== mark) continue
      if (line.endsWith('\n')) this.#at--
      return EXPRESSION
    }
    throw this.#broken('has a heredoc without an end')
  }

  #comment(): void {
    const end = this.#text.indexOf('*/', this.#at)
    if (end < 0) throw this.#broken('has a comment without an end')
    this.#at = end + 2
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#text)?.[0]
    this.#at += found?.length ?? 0
    return found
  }

  #broken(how: string): RegistryError {
    return new RegistryError('invalid', `The file ${how}, in line ${this.#text.slice(0, this.#at).split('\n').length}`)
  }
}

function literalsIn(tokens: readonly string[]): string[] {
  const values = tokens.filter((token) => !'[],\n'.includes(token))
  return values.every((token) => token.startsWith('"')) ? values.map(unquoted) : []
}

function unquoted(token: string): string {
  return token.replace(/^"/, '')
}
