/** Parses the .changes file of an upload (deb-changes(5)). Only a signature policy checks its signature. */

import type { Digest } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { unsigned } from '../text/clear-signed.js'
import { Paragraph } from './paragraph.js'
import { type Place, placeOf } from './place.js'

export interface ListedFile {
  name: string
  /** Bytes. */
  size: number
  sha256: Digest
  places: Place[]
}

const MOST_SUITES = 20
const FILE = /^[A-Za-z0-9][A-Za-z0-9.+~_:%-]{0,250}$/

/** Returns the files to publish. Throws `invalid`. */
export function parseChanges(document: Uint8Array): ListedFile[] {
  const changes = Paragraph.parse(unsigned(document), 'The .changes file')
  const suites = (changes.get('Distribution') ?? '').split(/\s+/, MOST_SUITES + 2).filter((suite) => suite !== '')
  if (suites.length === 0) throw invalid('The .changes file has no Distribution')
  if (suites.length > MOST_SUITES) throw pastLimit('The .changes file', MOST_SUITES, 'distributions')
  // Each line of Files has the section, which begins with the component unless that is main.
  const sections = new Map(linesOf(changes, 'Files').map(([, , section = '', , name = '']) => [name, section]))
  return parseSums(changes, 'The .changes file')
    .filter(({ name }) => !name.endsWith('.buildinfo'))
    .map((file) => {
      const [component, section] = (sections.get(file.name) ?? '').split('/')
      if (!/\.(?:d?deb|dsc|gz|bz2|xz|lzma|asc)$/.test(file.name))
        throw invalid(`Files like ${file.name} are not accepted here`)
      return {
        ...file,
        places: suites.map((suite) => placeOf(suite, section === undefined ? 'main' : (component ?? ''))),
      }
    })
}

/** Reads the field Checksums-Sha256. Throws `invalid`. */
export function parseSums(paragraph: Paragraph, what: string): Omit<ListedFile, 'places'>[] {
  const files = linesOf(paragraph, 'Checksums-Sha256').map(([sha256 = '', size = '', name = '']) => {
    if (!/^[0-9a-f]{64}$/.test(sha256) || !/^\d{1,15}$/.test(size) || !FILE.test(name))
      throw invalid(`${what} has a broken line in its field Checksums-Sha256`)
    return { name, size: Number(size), sha256: sha256 as Digest }
  })
  if (files.length === 0) throw invalid(`${what} has no field Checksums-Sha256`)
  if (new Set(files.map(({ name }) => name)).size < files.length) throw invalid(`${what} lists a file twice`)
  return files
}

function linesOf(paragraph: Paragraph, field: string): string[][] {
  const lines = (paragraph.get(field) ?? '').split('\n').map((line) => line.trim())
  return lines.filter((line) => line !== '').map((line) => line.split(/\s+/, 5))
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_changes' })
}
