/**
 * Parses a paragraph of fields (deb822), such as a control file. Text that two readers could divide into fields differently is refused,
 * because it is later copied into the index of a whole repository.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { quoted } from '../text/quoted.js'

export interface Field {
  name: string
  /** Continuation lines begin with a space or a tab. */
  value: string
}

/** A name begins neither with '#' nor with '-'. */
const FIELD = /^([!"$-,.-9;-~][!-9;-~]*):[ \t]*(.*)$/s
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const CONTROL = /[\0-\x08\x0b-\x1f\x7f]/

/** A .changes file has four lines for each of its files. */
const MOST_LINES = 50_000

export class Paragraph {
  readonly fields: readonly Field[]

  constructor(fields: readonly Field[]) {
    this.fields = fields
  }

  /** Throws `invalid`. `what`: begins the sentence of the refusal. */
  static parse(bytes: Uint8Array, what: string): Paragraph {
    const text = decode(bytes).replaceAll('\r\n', '\n').replace(/^\n+/, '').trimEnd()
    if (CONTROL.test(text)) throw invalid(`${what} has control characters`)
    const fields: Field[] = []
    const lines = text.split('\n', MOST_LINES + 1)
    if (lines.length > MOST_LINES) throw pastLimit(what, MOST_LINES, 'lines')
    for (const line of lines) {
      if (line.trim() === '') throw invalid(`${what} has more than one paragraph, or an empty line in a field`)
      const last = fields.at(-1)
      if (/^[ \t]/.test(line) && last) last.value += `\n${line.trimEnd()}`
      else fields.push(parseField(line, what))
    }
    const names = new Set(fields.map(({ name }) => name.toLowerCase()))
    if (names.size < fields.length) throw invalid(`${what} has a field twice`)
    return new Paragraph(fields)
  }

  /** The name of a field is compared without regard to case. */
  get(name: string): string | undefined {
    return this.fields.find((field) => field.name.toLowerCase() === name.toLowerCase())?.value
  }

  /** Without some fields, given in lowercase. */
  without(names: ReadonlySet<string>): Paragraph {
    return new Paragraph(this.fields.filter(({ name }) => !names.has(name.toLowerCase())))
  }

  /** Ends with a line break. */
  toString(): string {
    return this.fields.map(({ name, value }) => `${name}:${value.startsWith('\n') ? '' : ' '}${value}\n`).join('')
  }
}

function parseField(line: string, what: string): Field {
  const [, name, value = ''] = FIELD.exec(line) ?? []
  if (name === undefined) throw invalid(`${what} has a line that is no field: ${quoted(line)}`)
  return { name, value: value.trimEnd() }
}

/** Old packages have descriptions in Latin-1. */
function decode(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    return Buffer.from(bytes).toString('latin1')
  }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_control' })
}
