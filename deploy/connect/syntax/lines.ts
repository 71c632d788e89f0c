/** Settings files with an entry on each line, and sections in brackets: the dialects of INI, and TOML. */
import { parse } from 'smol-toml'
import { type EntrySpan, malformed, type SettingsSyntax, startOfLine, withLine } from './syntax.js'

interface LineDialect {
  nameOf(entry: string): string
  /** Whether the next line belongs to the entry. `isDeeper`: it is indented further. */
  continues?(entry: string, isDeeper: boolean): boolean
  /** Where a comment begins after the entry. */
  commentAt?(entry: string): number | undefined
  check?(text: string): void
}

interface LineEntry extends EntrySpan {
  text: string
}

interface LineSection {
  /** The entries before the first section have no header. */
  header?: LineEntry
  entries: LineEntry[]
}

export const ini: SettingsSyntax = lineSyntax({
  nameOf: (entry) => bare(entry.split('=')[0]),
  commentAt: (entry) => /\s[#;]/.exec(entry)?.index,
})

export const words: SettingsSyntax = lineSyntax({ nameOf: (entry) => bare(entry.split(/\s/)[0]) })

export const pythonIni: SettingsSyntax = lineSyntax({
  nameOf: (entry) => bare(entry.split(/[=:]/)[0]).toLowerCase().replaceAll('_', '-'),
  continues: (entry, isDeeper) => isDeeper && !entry.startsWith('['),
  check: (text) => {
    const first = text.split('\n').find((line) => /^[^#;]/.test(line.trim()))
    if (first && !first.trim().startsWith('[')) throw malformed('INI')
  },
})

export const toml: SettingsSyntax = lineSyntax({
  nameOf: (entry) => bare(entry.split('=')[0]),
  continues: (entry) => !isToml(entry),
  commentAt: (entry) => [...entry.matchAll(/#/g)].find(({ index }) => isToml(entry.slice(0, index)))?.index,
  check: (text) => {
    if (!isToml(text)) throw malformed('TOML')
  },
})

function lineSyntax(dialect: LineDialect): SettingsSyntax {
  return {
    find: (text, [first = '', second]) => {
      const sections = sectionsOf(text, dialect)
      const entryIn = (section: LineSection | undefined, name: string): EntrySpan | undefined =>
        section?.entries.findLast((entry) => dialect.nameOf(entry.text) === name)
      const named = sections.find((section) => isNamed(section, first))
      if (second !== undefined) return entryIn(named, second)
      return named?.header ? { start: named.header.start, end: endOf(named) } : entryIn(sections[0], first)
    },
    insert: (text, [first = '', second], entry) => {
      const sections = sectionsOf(text, dialect)
      if (entry.startsWith('[') || sections.length === 1) return withLine(text, entry)
      const own = second === undefined ? sections[0] : sections.find((one) => isNamed(one, first))
      // With less indentation than its neighbours, the entry would make pip take the following lines for its value.
      const indentation = startOfLine(text, (own?.entries.at(-1) ?? own?.header)?.start ?? 0)
      return withLine(text, indentation + entry, endOf(own))
    },
  }
}

function sectionsOf(text: string, dialect: LineDialect): LineSection[] {
  dialect.check?.(text)
  const spans: EntrySpan[] = []
  for (const { 0: line, index: start } of text.matchAll(/\S[^\r\n]*/g)) {
    if (/^[#;]/.test(line)) continue
    const last = spans.at(-1)
    const isDeeper = startOfLine(text, start).length > startOfLine(text, last?.start ?? 0).length
    if (last && dialect.continues?.(text.slice(last.start, start), isDeeper)) last.end = start + line.length
    else spans.push({ start, end: start + line.length })
  }
  const sections: LineSection[] = [{ entries: [] }]
  for (const { start, end } of spans) {
    const whole = text.slice(start, end)
    const own = whole.slice(0, dialect.commentAt?.(whole)).trimEnd()
    const entry = { start, end: start + own.length, text: own }
    if (own.startsWith('[')) sections.push({ header: entry, entries: [] })
    else sections.at(-1)?.entries.push(entry)
  }
  return sections
}

function isNamed({ header, entries }: LineSection, selector: string): boolean {
  const [name, field] = selector.split(' ')
  if (bare(header?.text.split(']')[0]).replace(/^\[+/, '') !== name) return false
  return field === undefined || entries.some(({ text }) => bare(text) === bare(field))
}

function endOf(section: LineSection | undefined): number {
  return (section?.entries.at(-1) ?? section?.header)?.end ?? 0
}

function bare(text = ''): string {
  return text.replace(/[\s"']/g, '')
}

function isToml(text: string): boolean {
  try {
    parse(text, { integersAsBigInt: 'asNeeded' })
    return true
  } catch {
    return false
  }
}
