/** Reads the documents of a publish behind the door (protocol/runtime/reading): the metadata, and the crate's Cargo.toml. */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { parseJson } from '../text/json.js'
import { parseDraft } from './draft.js'
import { parseManifest } from './manifest.js'

export const DRAFT_BYTES = 16 * 1024 * 1024
export const MANIFEST_BYTES = 4 * 1024 * 1024
const DRAFT_VALUES = 300_000

export const readDraft = reader({
  module: new URL('./crate.reader.js', import.meta.url),
  what: 'The metadata of the publish',
  mostBytes: DRAFT_BYTES,
  inPlaceBytes: 256 * 1024,
  read: (bytes: Buffer, _: undefined) => parseDraft(parseJson(bytes, 'The metadata of the publish', DRAFT_VALUES)),
})

export const readCargoToml = reader({
  module: new URL('./crate.reader.js', import.meta.url),
  what: "The crate's Cargo.toml",
  mostBytes: MANIFEST_BYTES,
  read: (bytes: Buffer, _: undefined) => parseManifest(bytes),
})
