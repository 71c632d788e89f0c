/** Reads the MANIFEST.json of an upload, and refuses what would make the client fail for everybody who resolves the collection. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson, stringIn } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { type CollectionMetadata, metadataIn } from './entry.js'
import { isName, isVersion } from './names.js'
import { isRequirement } from './requirement.js'

export interface CollectionManifest {
  name: string
  version: string
  metadata: CollectionMetadata
  /** The checksum of FILES.json; '' if the manifest has none. */
  filesSha256: string
}

export const MANIFEST = 'MANIFEST.json'
export const MANIFEST_BYTES = 64 * 1024
const NAME_RULE = 'write namespace.name, each with up to 64 letters, digits and underscores, and no digit first'

/** Throws `invalid`. */
export function parseManifest(bytes: Uint8Array): CollectionManifest {
  const document = parseJson(bytes, MANIFEST)
  const { collection_info: info, file_manifest_file: files } = isObject(document) ? document : {}
  if (!isObject(info)) throw invalidCollection(`${MANIFEST} has no collection_info`)
  const [name, version] = [`${stringIn(info.namespace)}.${stringIn(info.name)}`, stringIn(info.version)]
  if (!isName(name)) throw invalidCollection(`${quoted(name)} is no name of a collection: ${NAME_RULE}`)
  if (name !== name.toLowerCase()) throw invalidCollection(`Write the name ${quoted(name)} in lowercase letters`)
  if (!isVersion(version))
    throw invalidCollection(`${quoted(version)} is no semantic version: write it like 1.0.0 or 1.0.0-rc.1`)
  const metadata = metadataIn(info, MANIFEST)
  for (const [dependency, requirement] of Object.entries(metadata.dependencies)) {
    if (!isName(dependency))
      throw invalidCollection(`The dependency ${quoted(dependency)} is no name of a collection: ${NAME_RULE}`)
    if (!isRequirement(requirement))
      throw invalidCollection(
        `ansible-galaxy cannot read the requirement ${quoted(requirement)} for ${dependency}: write it like * or >=1.0.0,<2.0.0, without spaces`,
      )
  }
  return { name, version, metadata, filesSha256: stringIn(isObject(files) && files.chksum_sha256) }
}

export function invalidCollection(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_package' })
}
