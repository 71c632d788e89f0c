/**
 * The origin of a remote repository's snapshot. What is recorded is never checked again, and names and tags that are not recorded do not
 * exist. The real origin is asked only for files that are not here yet, and for documents that their digests name.
 */
import type { UpstreamProtocol } from '../../../format/upstream.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import type { RepositoryOrigin } from '../origin.js'

export function frozenOrigin(
  origin: RepositoryOrigin,
  metadata: Pick<Metadata, 'package' | 'version' | 'tag'>,
  { lookup }: UpstreamProtocol,
): RepositoryOrigin {
  return {
    check: async (record, name, reference) => {
      const { scope } = record
      const isPackage = (await metadata.package(scope, name)) !== undefined
      if (!isPackage || reference === undefined) return { known: isPackage, stale: false }
      const found = (await metadata.version(scope, name, reference)) ?? (await metadata.tag(scope, name, reference))
      const isDigest = lookup
        ?.ask(name, reference)
        .some(({ path }) => lookup.referenceOf(path)?.reference === reference)
      return found === undefined && isDigest
        ? origin.check(record, name, reference)
        : { known: found !== undefined, stale: false }
    },
    fetch: async (record, wanted) => (wanted.held ? undefined : origin.fetch(record, wanted)),
  }
}
