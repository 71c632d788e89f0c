/** Tells whether a request ended with 404 because a reserved name kept it from an upstream, so that it can be counted like a refusal. */

import type { RepositoryMember } from '../../format/repository.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { RequestTarget } from './resolver.js'

/** undefined: the name is not reserved, or a local member has the package, and only lacks this version or file. */
export async function reservedNameIn(
  metadata: Pick<Metadata, 'package'>,
  members: readonly RepositoryMember[],
  { route, params, path, format }: RequestTarget,
): Promise<string | undefined> {
  const file = path.slice(1)
  const [name] = members.flatMap(({ repository }) => {
    if (!repository.screen) return []
    const names = [
      repository.upstream?.packageOf(file),
      route?.subject?.(params),
      ...(format.grammar?.mentioned?.(file) ?? []),
    ]
    return names.find((one) => one !== undefined && repository.screen?.reserves(one)) ?? []
  })
  if (name === undefined) return undefined
  for (const { record } of members)
    if (record.type === 'local' && (await metadata.package(record.scope, name))) return undefined
  return name
}
