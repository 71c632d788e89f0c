/** Reads a .changes file behind the door (protocol/runtime/reading). */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { parseChanges } from './changes.js'

export const CHANGES_LIMIT = 8 * 1024 * 1024

export const readChanges = reader({
  module: new URL('./changes.reader.js', import.meta.url),
  what: 'The .changes file',
  mostBytes: CHANGES_LIMIT,
  read: (bytes: Buffer, _: undefined) => parseChanges(bytes),
})
