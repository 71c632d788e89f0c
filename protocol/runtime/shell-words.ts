/** Splits the lines for a POSIX shell that Cairn itself writes into words and operators. It knows only the syntax that those lines use. */

/** `prefix`: it stands before the variable's value, unless that is empty. */
export type WordPart = { text: string } | { variable: string; prefix?: string } | { output: string }
export type ShellWord = WordPart[]
export type ShellOperator = '&&' | '||' | '|' | '>>' | '>'

export interface ShellLine {
  items: (ShellWord | ShellOperator)[]
  /** With its `#` and the spaces before that, or ''. */
  comment: string
}

const EXPANSION = /\$(?:(\w+)|\{(\w+):\+([;:,])\$\2\}|\(([\w ]+)\))/y
const OPERATOR = /&&|\|\||\||>>|>/y
const PLAIN = /[^\s'"\\$`&|;<>(){}]+/y
const IN_QUOTES = /[^"\\$`]+/y

/** Returns undefined for a line with other syntax. */
export function splitLine(line: string): ShellLine | undefined {
  const items: ShellLine['items'] = []
  let at = 0
  const take = (pattern: RegExp): RegExpExecArray | undefined => {
    pattern.lastIndex = at
    const found = pattern.exec(line) ?? undefined
    at += found?.[0].length ?? 0
    return found
  }
  const expansion = (): WordPart | undefined => {
    const [, name, listed, prefix = '', output] = take(EXPANSION) ?? []
    if (listed) return { variable: listed, prefix }
    return name ? { variable: name } : output ? { output } : undefined
  }
  const word = (): ShellWord | undefined => {
    const parts: ShellWord = take(/~(?=\/)/y) ? [{ variable: 'HOME' }] : []
    let isQuoted = false
    for (const start = at; ;) {
      if (take(/"/y)) isQuoted = !isQuoted
      const text = isQuoted
        ? take(IN_QUOTES)?.[0]
        : (take(PLAIN)?.[0] ??
          take(/'([^']*)'|\\(')/y)
            ?.slice(1)
            .join(''))
      const part = text === undefined ? expansion() : { text }
      const last = parts.at(-1)
      if (part && 'text' in part && last && 'text' in last) last.text += part.text
      else if (part) parts.push(part)
      else if (line[at] !== '"') return isQuoted || at === start ? undefined : parts
    }
  }
  for (;;) {
    const spaces = take(/ */y)?.[0] ?? ''
    if (at === line.length || line[at] === '#') return { items, comment: line[at] ? spaces + line.slice(at) : '' }
    const item = (take(OPERATOR)?.[0] as ShellOperator | undefined) ?? word()
    if (item === undefined) return undefined
    items.push(item)
  }
}
