/**
 * A repository that is deleted and restored gets a new scope. Whatever named one of its earlier scopes means it still. That is never true of a
 * new repository with the same key, nor of a copy under another key.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Metadata } from './metadata.js'

type ScopedRepository = Pick<RepositoryRecord, 'scope' | 'formerScopes'>

/** Whether the repository has this scope, or had it before it was restored. */
export function hasHadScope({ scope, formerScopes }: ScopedRepository, wanted: string): boolean {
  return scope === wanted || formerScopes?.includes(wanted) === true
}

/** The scope that the repository was created with. It stays the same through restores. */
export function firstScope({ scope, formerScopes }: ScopedRepository): string {
  return formerScopes?.[0] ?? scope
}

/** The repository that has or had the scope; undefined: it was deleted, and not restored. */
export function repositoryAfter(
  metadata: Pick<Metadata, 'scope' | 'repositories'>,
  scope: string,
): RepositoryRecord | undefined {
  return metadata.scope(scope) ?? metadata.repositories().find((record) => hasHadScope(record, scope))
}
