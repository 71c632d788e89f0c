/** Reads from the log how a file came into a repository: by somebody's publish, or by a promotion from an earlier stage. */

import type pg from 'pg'
import { decodeChange } from '../../../protocol/contract/log/entry.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { existedAt } from '../../../protocol/registry/access/ownership.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface OriginParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'accessAll' | 'repository' | 'scope' | 'file' | 'recordedBy'>
}

/** Promoting or importing a file does not count as publishing it. A later account with the publisher's name does not count either. */
export async function isPublishedBy(
  parts: OriginParts,
  user: UserRecord,
  scope: string,
  path: string,
): Promise<boolean> {
  const change = await changeOf(parts, scope, path)
  const isPublish = change?.kind === 'publish' || change?.kind === 'add'
  return (
    isPublish &&
    change.groupEnd === undefined &&
    !change.imported &&
    change.by === user.name &&
    existedAt(user, change.at)
  )
}

export async function isPromotedTo(parts: OriginParts, scope: string, path: string, digest: string): Promise<boolean> {
  if ((await parts.metadata.file(scope, path))?.digest !== digest) return false
  return (await changeOf(parts, scope, path))?.groupEnd !== undefined
}

/** The repositories to which versions can be promoted from this one, the nearest first. */
export function laterRepositories({ metadata }: OriginParts, { key, format }: RepositoryRecord): RepositoryRecord[] {
  const all = metadata.accessAll('stage')
  const stages = new Set(all.filter(({ repositories }) => repositories.includes(key)))
  for (const { id } of stages) for (const next of all) if (next.after === id) stages.add(next)
  return [...stages]
    .flatMap(({ repositories }) => repositories.flatMap((other) => metadata.repository(other) ?? []))
    .filter((record) => record.format === format && record.key !== key)
}

/** In a restored repository, the change that counts is the one that brought the same bytes before the restore. */
async function changeOf({ pool, metadata }: OriginParts, scope: string, path: string): Promise<Change | undefined> {
  let first = scope
  for (const former of metadata.scope(scope)?.formerScopes?.toReversed() ?? []) {
    const [then, now] = await Promise.all([metadata.file(former, path), metadata.file(scope, path)])
    if (then && then.digest === now?.digest && then.publishedAt === now.publishedAt) first = former
  }
  const number = await metadata.recordedBy(first, path)
  const { rows } = await pool.query<{ body: Buffer | null }>('select body from log where number = $1', [number])
  return rows[0]?.body ? decodeChange(rows[0].body) : undefined
}
