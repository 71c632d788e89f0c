/** Reads one file of advisories, which holds an OSV document or an array of them, into rows for a table. */

import { formats, isBuiltIn } from '../../../formats/index.js'
import { rowOf } from '../../../protocol/registry/advisories/table.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { describeJsonError } from '../../../protocol/runtime/json-error.js'
import { printable } from '../../../protocol/runtime/printable.js'
import { Budget, isOverBudget } from '../../../protocol/runtime/reading/budget.js'
import { checkJsonBudget } from '../../../protocol/runtime/reading/json-budget.js'
import { reader } from '../../../protocol/runtime/reading/reader.js'
import { decodeSavedText } from '../../../protocol/runtime/saved-text.js'
import { readOsv } from './osv.js'

export interface AdvisoryFile {
  /** The file's name in its archive, quoted; undefined: the file came alone. */
  name: string | undefined
  /** Names of the formats whose advisories are kept. */
  formats: readonly string[]
}

export interface AdvisoryRows {
  rows: string[]
  /** Advisories that name only packages of other ecosystems. */
  foreign: number
  /** A sentence for each document that cannot be read. */
  problems: string[]
  /** The first few ratings that were not understood, in advisories that have no other. */
  unknownRatings: string[]
}

export const RATINGS_TOLD = 5
export const MOST_FILE_BYTES = 32 * 1024 * 1024

/** Throws `too_large`. */
export const readAdvisoryFile = reader({
  module: new URL('./documents.reader.js', import.meta.url),
  what: 'The file of advisories',
  mostBytes: MOST_FILE_BYTES,
  needsModule: (file: AdvisoryFile) => formats.some(({ name }) => file.formats.includes(name) && !isBuiltIn(name)),
  read: rowsOf,
})

/** Reads in place, so it suits only small files. Throws `too_large`. */
export function rowsOf(bytes: Buffer, file: AdvisoryFile): AdvisoryRows {
  const { name = 'The file' } = file
  let parsed: unknown
  let text = ''
  try {
    text = decodeSavedText(bytes, name)
    checkJsonBudget(text, name)
    parsed = printable(JSON.parse(text), text)
  } catch (error) {
    if (isOverBudget(error)) throw error
    const cause = error instanceof SyntaxError ? ` (${describeJsonError(text)})` : ''
    const notJson = `${name} is ${file.name ? 'not' : 'neither a zip archive nor'} JSON${cause}`
    return { rows: [], foreign: 0, problems: [notJson], unknownRatings: [] }
  }
  const wanted = formats.filter((format) => file.formats.includes(format.name))
  const budget = new Budget(name, { 'entries that cannot be read': 1000 })
  const read: AdvisoryRows = { rows: [], foreign: 0, problems: [], unknownRatings: [] }
  const noteRating = (rating: string) => {
    if (read.unknownRatings.length < RATINGS_TOLD && !read.unknownRatings.includes(rating))
      read.unknownRatings.push(rating)
  }
  for (const document of Array.isArray(parsed) ? parsed : [parsed]) {
    try {
      const advisory = readOsv(document, wanted, noteRating)
      if (advisory) read.rows.push(rowOf(advisory))
      else read.foreign++
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'invalid') throw error
      budget.spend('entries that cannot be read')
      read.problems.push(file.name ? `${name}: ${error.message}` : error.message)
    }
  }
  return read
}
