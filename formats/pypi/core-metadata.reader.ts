/** Reads the core metadata of a distribution behind the door (protocol/runtime/reading). */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { METADATA_LIMIT, parseMetadata } from './metadata.js'

export const readCoreMetadata = reader({
  module: new URL('./core-metadata.reader.js', import.meta.url),
  what: 'The core metadata',
  mostBytes: METADATA_LIMIT,
  inPlaceBytes: 256 * 1024,
  read: (bytes: Buffer, _: undefined) => parseMetadata(bytes),
})
