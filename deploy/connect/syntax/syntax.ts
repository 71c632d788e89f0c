/** Finds and inserts single entries in a settings file. A file is never parsed and written anew, which would lose its layout. */
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** The place of an entry, without its indentation and its line end. */
export interface EntrySpan {
  start: number
  end: number
}

export interface SettingsSyntax {
  /** Throws `invalid` if the text is malformed. */
  find(text: string, key: readonly string[]): EntrySpan | undefined
  /** The entry's section exists, and the entry does not. */
  insert(text: string, key: readonly string[], entry: string): string
  /** Default: `without`. */
  remove?(text: string, span: EntrySpan): string
}

export function lineEndOf(text: string): string {
  return text.includes('\r\n') ? '\r\n' : '\n'
}

export function replaced(text: string, { start, end }: EntrySpan, entry: string): string {
  return text.slice(0, start) + entry + text.slice(end)
}

export function inserted(text: string, at: number, entry: string): string {
  return replaced(text, { start: at, end: at }, entry)
}

export function restOfLine(text: string, at: number): string {
  return /^[^\r\n]*/.exec(text.slice(at))?.[0] ?? ''
}

export function startOfLine(text: string, at: number): string {
  return text.slice(text.slice(0, at).lastIndexOf('\n') + 1, at)
}

/** Adds a line below the one that contains `at`. Default: below the last one that is not blank. */
export function withLine(text: string, line: string, at: number = text.trimEnd().length): string {
  if (at === 0) return line + lineEndOf(text) + text
  return inserted(text, at + restOfLine(text, at).length, lineEndOf(text) + line)
}

/** Removes an entry, and its line if nothing else is on it. */
export function without(text: string, { start, end }: EntrySpan): string {
  const [left, right] = [startOfLine(text, start), restOfLine(text, end)]
  if ((left + right).trim() !== '') return replaced(text, { start, end }, '')
  const [above, below] = [text.slice(0, start - left.length), text.slice(end + right.length)]
  return below === '' ? above.replace(/\r?\n$/, '') : above + below.replace(/^\r?\n/, '')
}

/** The messages of parsers are not passed on, because they quote lines that may hold secrets. */
export function malformed(language: string): RegistryError {
  return new RegistryError(
    'invalid',
    `it is not valid ${language}, or is written in a form that this command cannot edit`,
  )
}
