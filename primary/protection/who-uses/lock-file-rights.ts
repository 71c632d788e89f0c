/** Decides who sees and changes a saved lock file. It belongs to the account and the project that had their names when it was saved. */

import type { ProjectRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { existedAt, hasScopes } from '../../../protocol/registry/access/ownership.js'
import { ACTIONS } from '../../../protocol/registry/access/roles.js'
import { pathsInScope } from '../../../protocol/registry/access/rule.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { SavedLockFile } from './lock-files.js'

interface LockFileRightsParts {
  metadata: Pick<Metadata, 'access' | 'scope'>
  gate: Gate
}

export function ownsLockFile(user: UserRecord | undefined, { owner, savedAt }: SavedLockFile): boolean {
  return user?.name === owner && existedAt(user, savedAt)
}

export function projectOfLockFile(
  metadata: Pick<Metadata, 'access'>,
  { project, savedAt }: SavedLockFile,
): ProjectRecord | undefined {
  const record = project === null ? undefined : metadata.access('project', project)
  return record && existedAt(record, savedAt) ? record : undefined
}

export function seesLockFile(parts: LockFileRightsParts, principal: Principal, file: SavedLockFile): boolean {
  const { metadata, gate } = parts
  const record = metadata.scope(file.scope)
  if (!record || !gate.sees(principal, record)) return false
  if (gate.mayAudit(principal)) return true
  const project = projectOfLockFile(metadata, file)
  const isTheirs = ownsLockFile(principal.user, file) || (project !== undefined && gate.seesProject(principal, project))
  // Every token sees a public repository, but the files that were saved for it are not public.
  const namesRepository = ACTIONS.some((action) => pathsInScope(principal, action, record).length > 0)
  return isTheirs && (namesRepository || (file.scopes.length > 0 && hasScopes(principal, file.scopes)))
}

/**
 * Whether a token of the file's owner may replace it (`write`) or remove it (`delete`). It needs that scope for the repository, or the
 * scopes that the file was saved with, since builds save their lock files with tokens that only read.
 */
export function scopesChangeLockFile(
  { metadata }: LockFileRightsParts,
  principal: Principal,
  action: 'write' | 'delete',
  file: SavedLockFile,
): boolean {
  const record = metadata.scope(file.scope)
  if (record && pathsInScope(principal, action, record).includes('')) return true
  if (file.scopes.length > 0) return hasScopes(principal, file.scopes)
  // A build must be able to go on saving a file whose scopes are not known.
  return action === 'write' || hasScopes(principal, ['*'])
}
