/** Reads a repository's packages in order of their names, page by page, skipping ranges of names that the client may not read. */

import type { Package } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { prefixesToSearch, withoutNestedPrefixes } from '../../protocol/runtime/prefixes.js'

/** `allowedPrefixes`: the prefixes of the names that the client may read. Callers must still check access to each package. */
export async function* packagesWithin(
  repository: Pick<Repository, 'packages'>,
  allowedPrefixes: readonly string[],
  { atOnce, after = '' }: { atOnce: number; after?: string },
): AsyncGenerator<Package[], void, undefined> {
  let cursor = after
  // A right on the folder `name/` includes the package `name`.
  const prefixes = withoutNestedPrefixes(allowedPrefixes.map((prefix) => prefix.replace(/\/$/, '')))
  for (const prefix of prefixesToSearch(prefixes, '', after === '' ? undefined : after))
    for (;;) {
      const page = await repository.packages({
        limit: atOnce,
        ...(prefix === '' ? {} : { prefix }),
        ...(cursor === '' ? {} : { after: cursor }),
      })
      if (page.length > 0) yield page
      cursor = page.at(-1)?.name ?? cursor
      if (page.length < atOnce) break
    }
}
