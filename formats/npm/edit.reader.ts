/** Reads a whole packument that a client sends back, and keeps only the parts that it can change (edit.ts). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isObject, own, parseJson } from '../text/json.js'
import { type PackageNotes, parseMaintainers } from './notes.js'

export interface SentEdit {
  revision: unknown
  /** Each version with its deprecation. undefined: the document does not speak of versions. */
  versions: [version: string, deprecation: string | undefined][] | undefined
  maintainers: PackageNotes['maintainers'] | undefined
  /** Whether the user has starred the package. undefined: the document does not say. */
  isStarred: boolean | undefined
}

/** In bytes, without a tarball. */
export const DOCUMENT_LIMIT = 16 * 1024 * 1024
const MAX_DEPRECATION = 4096
const MOST_VERSIONS = 100_000

/** Throws `invalid`, `too_large`. */
export const readEdit = reader({
  module: new URL('./edit.reader.js', import.meta.url),
  what: 'The packument',
  mostBytes: DOCUMENT_LIMIT,
  inPlaceBytes: 256 * 1024,
  read(bytes: Buffer, user: string): SentEdit {
    const document = parseJson(bytes)
    if (!isObject(document)) throw new RegistryError('invalid', 'The body is not an object')
    const { _rev: revision, versions, maintainers, users } = document
    return {
      revision: typeof revision === 'object' ? null : revision,
      versions: versions === undefined ? undefined : deprecationsIn(versions),
      maintainers: maintainers === undefined ? undefined : parseMaintainers(maintainers),
      isStarred: isObject(users) ? own(users, user) === true : undefined,
    }
  },
})

function deprecationsIn(versions: unknown): SentEdit['versions'] {
  if (!isObject(versions)) throw new RegistryError('invalid', '"versions" is not an object')
  const sent = Object.entries(versions)
  if (sent.length > MOST_VERSIONS) throw pastLimit('The packument', MOST_VERSIONS, 'versions')
  return sent.map(([version, entry]) => [version, isObject(entry) ? deprecation(entry.deprecated) : undefined])
}

/** An empty message removes the deprecation. */
function deprecation(message: unknown): string | undefined {
  if (message === undefined || message === '' || message === false || message === null) return undefined
  if (typeof message !== 'string' || message.length > MAX_DEPRECATION)
    throw new RegistryError('invalid', `A deprecation is a text of at most ${MAX_DEPRECATION} characters`)
  return message
}
