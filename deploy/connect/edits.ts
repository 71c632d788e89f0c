/**
 * Writes entries into the text of a settings file, and takes them back. Entries are found by their keys, so they can be taken back after
 * the user has edited the file, or a client has rewritten it. An undefined text is a file that does not exist.
 */
import { z } from 'zod'
import { type SettingsEntry, SYNTAX_NAMES, type SyntaxName } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ini, pythonIni, toml, words } from './syntax/lines.js'
import { json, yaml } from './syntax/maps.js'
import { lineEndOf, replaced, type SettingsSyntax, withLine, without } from './syntax/syntax.js'
import { xml } from './syntax/xml.js'

const change = { before: z.string().optional(), after: z.string() }
export const fileEditSchema = z.object({
  ...change,
  syntax: z.enum(SYNTAX_NAMES),
  entries: z.array(z.object({ ...change, key: z.array(z.string()), isSection: z.boolean() })),
  /** What the file allowed before it got a token. */
  access: z.union([z.number(), z.literal('inherited')]).optional(),
})
export type FileEdit = z.output<typeof fileEditSchema>

const SYNTAXES: Record<SyntaxName, SettingsSyntax> = {
  ini,
  'python-ini': pythonIni,
  toml,
  words,
  yaml,
  json,
  xml,
  lines: {
    find: (text, [beginning = '']) => {
      const found = [...text.matchAll(/\S[^\r\n]*/g)].find(([line]) => line.startsWith(beginning))
      return found && { start: found.index, end: found.index + found[0].length }
    },
    insert: (text, _key, entry) => withLine(text, entry),
  },
  whole: {
    find: (text) => (text === '' ? undefined : { start: 0, end: text.length }),
    insert: (_text, _key, entry) => entry,
  },
}

/** Throws `invalid` if the file is malformed, or would be afterwards. */
export function edited(before: string | undefined, syntax: SyntaxName, wanted: readonly SettingsEntry[]): FileEdit {
  const { find, insert } = SYNTAXES[syntax]
  const entries: FileEdit['entries'] = []
  let text = before ?? ''
  for (const { key, text: written, isSection = false, ifPresent } of wanted) {
    const span = find(text, key)
    if (ifPresent && !span) continue
    const present = span && text.slice(span.start, span.end)
    const entry = (typeof written === 'string' ? written : written(present)).replace(/\r?\n/g, lineEndOf(text))
    if (present === entry || (span && isSection)) continue
    text = span ? replaced(text, span, entry) : insert(text, key, entry)
    if (!find(text, key))
      throw new RegistryError('invalid', `it has ${key[0] ?? 'its content'} in a form that this command cannot edit`)
    entries.push({ key, before: present, after: entry, isSection })
  }
  return { syntax, before, after: text, entries }
}

/** The text of an entry, if the file has it. Throws `invalid` if the file is malformed. */
export function entryIn(text: string, syntax: SyntaxName, key: readonly string[]): string | undefined {
  const span = SYNTAXES[syntax].find(text, key)
  return span && text.slice(span.start, span.end)
}

/** `kept`: the entries that stay, because the user has given them other values since. */
export function reverted(current: string | undefined, edit: FileEdit): { text: string | undefined; kept: string[] } {
  if (current === undefined) return { text: undefined, kept: [] }
  if (current === edit.after || current === edit.before) return { text: edit.before, kept: [] }
  const { find, remove = without } = SYNTAXES[edit.syntax]
  const kept: string[] = []
  let text = current
  for (const { key, before, after, isSection } of edit.entries.toReversed()) {
    const span = find(text, key)
    // An entry that has become a comment may still hold the token.
    if (!span && !isSection && text.includes(after)) kept.push(key.at(-1) ?? 'the file')
    if (!span) continue
    if (essence(text.slice(span.start, span.end)) === essence(after))
      text = before === undefined ? remove(text, span) : replaced(text, span, before)
    else if (!isSection) kept.push(key.at(-1) ?? 'the file')
  }
  return { text: edit.before === undefined && text.trim() === '' ? undefined : text, kept }
}

/** An entry without the spaces, quotes and brackets that clients change when they rewrite a file. */
function essence(entry: string): string {
  return entry.replace(/\s-\s|["'{}[\],]/g, '').replace(/\s/g, '')
}
