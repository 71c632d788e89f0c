/** Looks up a version that must exist. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { noProject } from './simple.js'

/** `name` and `version` must be normalised. Throws `missing`. */
export async function knownVersion(
  { repository }: RouteCall<unknown>,
  name: string,
  version: string,
): Promise<VersionRecord> {
  const known = await repository.version(name, version)
  if (!known) throw noProject(`${name} ${version}`, repository)
  return known
}
