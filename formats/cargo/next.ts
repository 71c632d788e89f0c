/** After the index file of a crate, cargo asks for those of its dependencies: the required ones, and those of its default features. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { NextRequest, NextRequestReader } from '../../protocol/format/next-requests.js'
import { requestsAfterChoice } from '../text/chosen-version.js'
import { fieldsIn, objectsIn, textOr, textsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { indexPath } from './name.js'

export const readNextRequests: NextRequestReader = async ({ repository, path, requirement, grammar }) => {
  const crate = path.slice(path.lastIndexOf('/') + 1)
  if (path !== indexPath(crate)) return []
  const isUsable = ({ version, meta }: VersionRecord) =>
    (requirement !== undefined || !/^[\d.]+-/.test(version)) && fieldsIn(meta).yanked !== true
  return requestsAfterChoice({ versions: repository.versions(crate), requirement, grammar, isUsable }, indexesNeededBy)
}

function indexesNeededBy({ meta }: VersionRecord): NextRequest[] {
  const line = fieldsIn(meta)
  const enabled = enabledByDefault(line)
  return objectsIn(line.deps).flatMap(({ name, package: renamed, req, kind, optional, registry }) => {
    const needed = textOr(renamed) ?? textOr(name) ?? ''
    const isUsed = kind !== 'dev' && (optional !== true || enabled.has(String(name)))
    return isUsed && !registry && /^[\w-]+$/.test(needed)
      ? { path: indexPath(needed), requirement: textOr(req) ?? '' }
      : []
  })
}

/** The names of the features and optional dependencies that `default` leads to. */
function enabledByDefault({ features, features2 }: JsonObject): Set<string> {
  const all = new Map([features, features2].flatMap((some) => (isObject(some) ? Object.entries(some) : [])))
  const enabled = new Set(['default'])
  for (const feature of enabled)
    for (const one of textsIn(all.get(feature))) enabled.add(one.replace(/^dep:/, '').split(/[?/]/, 1)[0] ?? '')
  return enabled
}
