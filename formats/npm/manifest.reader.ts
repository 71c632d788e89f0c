/** Reads the two documents of a publish that describe a version. Of a very large one, it keeps what an entry can hold (entry.ts). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { DOCUMENT_LIMIT } from './edit.reader.js'
import { checkFields, ENTRY_BYTES, withoutBulk } from './entry.js'

export const MANIFEST_BYTES = 4 * 1024 * 1024
/** Packages of icons have tens of thousands of `exports`. */
export const MANIFEST_VALUES = 300_000
/** The limit on the values that are kept of a publish document. */
const KEPT_VALUES = 100_000
const PUBLISH_FIELDS = ['_id', 'name', 'access', 'readme', 'readmeFilename', 'dist-tags', '_attachments']

const module = new URL('./manifest.reader.js', import.meta.url)
const PACKAGE_JSON = "The tarball's package.json"

/** Throws `invalid`, `too_large`. */
export const readPackageJson = reader({
  module,
  what: PACKAGE_JSON,
  mostBytes: MANIFEST_BYTES,
  inPlaceBytes: ENTRY_BYTES,
  read(bytes: Buffer, _: undefined): JsonObject {
    // npm's own parser accepts a byte order mark.
    const manifest = parseJson(bytes.subarray(bytes.indexOf('\ufeff') === 0 ? 3 : 0), PACKAGE_JSON, MANIFEST_VALUES)
    if (!isObject(manifest))
      throw new RegistryError('invalid', `${PACKAGE_JSON} is not an object`, { code: 'invalid_tarball' })
    return bytes.length > ENTRY_BYTES ? slimmed(manifest) : manifest
  },
})

/** The document of `npm publish`, without the data of its tarball. Throws `invalid`, `too_large`. */
export const readPublishDocument = reader({
  module,
  what: 'The body',
  mostBytes: DOCUMENT_LIMIT,
  inPlaceBytes: ENTRY_BYTES,
  read(bytes: Buffer, _: undefined): JsonObject {
    const document = parseJson(bytes, 'The body', MANIFEST_VALUES)
    if (!isObject(document)) throw new RegistryError('invalid', 'The body is not an object')
    checkFields(
      'A list of versions, tags or attachments',
      document.versions,
      document['dist-tags'],
      document._attachments,
    )
    if (bytes.length <= ENTRY_BYTES) return document
    const sent = Object.entries(isObject(document.versions) ? document.versions : {})
    const kept = {
      ...Object.fromEntries(PUBLISH_FIELDS.map((field) => [field, document[field]])),
      versions: Object.fromEntries(sent.map(([version, entry]) => [version, isObject(entry) ? slimmed(entry) : null])),
    }
    return parseJson(JSON.stringify(kept), 'The body', KEPT_VALUES) as JsonObject
  },
})

/** The readme is not counted, since it is not stored in the entry. */
function slimmed(manifest: JsonObject): JsonObject {
  checkFields('The published version', manifest)
  const { readme, ...rest } = manifest
  return { ...withoutBulk(rest), ...(typeof readme === 'string' && { readme }) }
}
