/**
 * Parses core metadata: METADATA in a wheel, PKG-INFO in a source archive. The format is that of mail headers followed by a description.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { quoted } from '../text/quoted.js'
import type { PythonDistribution } from './filename.js'
import { normalName } from './name.js'
import { normalVersion } from './version.js'

export interface CoreMetadata {
  /** Values in order, by lowercase field name. */
  fields: ReadonlyMap<string, readonly string[]>
  description: string
}

export const METADATA_LIMIT = 4 * 1024 * 1024
/** Projects with hundreds of extras have a few thousand. */
const MOST_FIELDS = 30_000

/** Throws `invalid`. */
export function parseMetadata(bytes: Uint8Array): CoreMetadata {
  const text = decode(bytes).replace(/\r\n?/g, '\n')
  const blank = text.indexOf('\n\n')
  const head = blank < 0 ? text : text.slice(0, blank)
  const fields = new Map<string, string[]>()
  // A line that begins with a space or a tab continues the previous value.
  const lines = head.trimEnd().split(/\n(?![ \t])/, MOST_FIELDS + 1)
  if (lines.length > MOST_FIELDS) throw pastLimit('The core metadata', MOST_FIELDS, 'fields')
  for (const line of lines) {
    const colon = line.indexOf(':')
    if (colon < 1 || !/^[\x21-\x7e]+$/.test(line.slice(0, colon))) throw invalid('has a line that is no field')
    const name = line.slice(0, colon).toLowerCase()
    const values = fields.get(name) ?? []
    values.push(line.slice(colon + 1).trim())
    fields.set(name, values)
  }
  const written = first({ fields }, 'description')
  return { fields, description: blank < 0 ? unfolded(written ?? '') : text.slice(blank + 2) }
}

export function first({ fields }: Pick<CoreMetadata, 'fields'>, name: string): string | undefined {
  return fields.get(name)?.[0]
}

/** Throws `invalid` unless name and version match the file name. */
export function checkMetadata(metadata: CoreMetadata, { file, name, version }: PythonDistribution): void {
  for (const field of ['metadata-version', 'name', 'version'])
    if (metadata.fields.get(field)?.length !== 1) throw invalid(`of ${file} has not exactly one ${field}`)
  const own = { name: first(metadata, 'name') ?? '', version: first(metadata, 'version') ?? '' }
  if (normalName(own.name) !== name) throw invalid(`of ${file} names the project ${quoted(own.name)}`)
  if (normalVersion(own.version) !== version) throw invalid(`of ${file} names the version ${quoted(own.version)}`)
}

/** The range of Python versions that installers check. Throws `invalid` for text that could break an HTML page or a header. */
export function requiresPython(metadata: CoreMetadata): string | undefined {
  const value = first(metadata, 'requires-python')
  if (value === undefined || value === '') return undefined
  if (!isSpecifier(value)) throw invalid('has a Requires-Python that is none')
  return value
}

export function isSpecifier(value: string): boolean {
  return value.length <= MAX_SPECIFIER && /^[\x20-\x7e]+$/.test(value)
}

const MAX_SPECIFIER = 500
const UTF8 = new TextDecoder('utf-8', { fatal: true })

function decode(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes)
  } catch (cause) {
    throw new RegistryError('invalid', 'The core metadata is not UTF-8', { cause, code: 'invalid_metadata' })
  }
}

/** Older tools begin each continuation line with spaces, or with spaces and a bar. */
function unfolded(value: string): string {
  return value.replace(/\n(?: {7}\||[ \t]{1,8})/g, '\n')
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The core metadata ${how}`, { code: 'invalid_metadata' })
}
