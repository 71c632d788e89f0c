/**
 * A fast path for YAML that consists of indented maps and lists with each value on one line, as large generated files do. It only follows the
 * indentation, and leaves every value that is not plainly a text to the library. It reports no errors: it gives up, and the library decides.
 */

interface BlockLine {
  /** The column of the dash, of the key, or else of the value. `- a: b` counts as two lines. */
  column: number
  /** `-` for a dash; undefined for a value that stands alone after a dash. */
  key: string | undefined
  value: string
}

const LINE = /^( *)(- +)?(?:([a-z][\w-]{0,99}):(?: +|$))?(.*)$/s
const BLANK = /^ *(?:#.*)?$/
const PLAIN_TEXT = /^[a-z](?:[\w ./@*-]*[\w./@*-])?$/i
const KEYWORD = /^(?:true|false|null)$/i
/** Values that begin like this depend on other lines. */
const NOT_ALONE = /^[|>&!*#]/
/** Tabs, control characters and unusual line breaks have rules of their own. */
const UNUSUAL = /[^\P{Cc}\r\n]|\r(?!\n)|[\u2028\u2029\ufeff]/u
const MOST_COLUMNS = 100

/** undefined: the text needs the full parser. `parseValue` reads what follows a key, and returns undefined if that is invalid. */
export function parseBlockYaml(text: string, parseValue: (source: string) => unknown): unknown {
  const lines = linesOf(text)
  if (!lines) return undefined
  const parsed = new Map<string, unknown>()
  let next = 0

  const inline = (source: string): unknown => {
    if (PLAIN_TEXT.test(source) && !KEYWORD.test(source)) return source
    if (!parsed.has(source)) parsed.set(source, parseValue(source))
    return parsed.get(source)
  }
  const list = (column: number): unknown => {
    const items: unknown[] = []
    while (lines[next]?.column === column && lines[next]?.key === '-') {
      next++
      const item = block()
      if (item === undefined) return undefined
      items.push(item)
    }
    return items
  }
  const map = (column: number): unknown => {
    const fields: Record<string, unknown> = {}
    for (let line = lines[next]; line?.column === column; line = lines[next]) {
      const { key = '-', value } = line
      if (key === '-' || key in fields) return undefined
      next++
      fields[key] = value === '' ? below(column) : inline(value)
      if (fields[key] === undefined) return undefined
    }
    return fields
  }
  const below = (column: number): unknown => {
    const line = lines[next]
    return line && (line.column > column || (line.column === column && line.key === '-')) ? block() : null
  }
  const block = (): unknown => {
    const line = lines[next]
    if (!line) return undefined
    if (line.key !== undefined) return line.key === '-' ? list(line.column) : map(line.column)
    next++
    return inline(line.value)
  }

  const content = block()
  return next === lines.length ? content : undefined
}

function linesOf(text: string): BlockLine[] | undefined {
  if (UNUSUAL.test(text)) return undefined
  const lines: BlockLine[] = []
  for (const line of text.replace(/^---\r?\n/, '').split(/\r?\n/)) {
    if (BLANK.test(line)) continue
    const { 1: indent = '', 2: dash = '', 3: key, 4: value = '' } = LINE.exec(line) ?? []
    const isUnderstood = key === undefined ? dash !== '' && value !== '' : !KEYWORD.test(key)
    if (!isUnderstood || NOT_ALONE.test(value) || indent.length > MOST_COLUMNS) return undefined
    if (dash) lines.push({ column: indent.length, key: '-', value: '' })
    lines.push({ column: indent.length + dash.length, key, value })
  }
  return lines
}
