/**
 * Handles the publish of a version that already exists. The same tarball again succeeds and changes nothing: a client whose connection
 * broke repeats the request by itself, and npm 9 even rewrites the document around the tarball. Anything else is refused with npm's own
 * message.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { isObject, type JsonObject, own } from '../text/json.js'
import { readEntry } from './entry.js'
import { bundlePath, tarballPath } from './name.js'

interface Sent {
  version: string
  stored: Pick<StoredBlob, 'digest'>
}

/** The field of a version's entry with the tags that it was published with. They may have moved on. Older entries lack it. */
export const PUBLISHED_TAGS = '_distTags'

/** True when everything in the document has been published already. Throws `conflict` when the bytes, the tags or the provenance differ. */
export async function isPublished(
  { repository, params: { package: name } }: RouteCall<{ package: string }>,
  target: PublishTarget,
  document: JsonObject,
  { version, stored }: Sent,
): Promise<boolean> {
  const present = target.record.redeploy ? undefined : await repository.file(tarballPath(name, version))
  if (!present) return false
  if (present.digest !== stored.digest) throw taken(version)
  const tags = await repository.tags(name)
  const { [PUBLISHED_TAGS]: before } = readEntry((await repository.version(name, version))?.meta ?? '{}')
  const hadTag = (tag: string) => own(tags, tag) === version || (Array.isArray(before) && before.includes(tag))
  const asked = Object.entries(isObject(document['dist-tags']) ? document['dist-tags'] : {})
  const isTagged = asked.every(([tag, named]) => named !== version || hadTag(tag))
  const attached = isObject(document._attachments) ? Object.keys(document._attachments) : []
  const bringsBundle = attached.some((file) => file.endsWith(`-${version}.sigstore`))
  if (!isTagged || (bringsBundle && !(await repository.file(bundlePath(name, version))))) throw taken(version)
  return true
}

/** The message is the one that the public npm registry sends. */
function taken(version: string): RegistryError {
  return new RegistryError('conflict', `You cannot publish over the previously published versions: ${version}.`, {
    code: 'version_taken',
  })
}
