/**
 * Compares accounts with the directory. All data is read before anything changes, so an incomplete answer deactivates no one.
 * If a large share of accounts is missing at once, the sync is refused, because a mistake in the directory is more likely.
 */
import type { Entry } from 'ldapts'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { admissionOf, isAdmitted } from '../admission.js'
import type { Federation, LinkedIdentity } from '../federation.js'
import type { ExternalIdentity } from '../identity.js'
import type { SyncResult } from '../provider.js'
import type { DirectoryConnection } from './connection.js'
import { idOf } from './entry.js'
import { AT_ONCE, findByIds, identityOf } from './people.js'
import type { LdapSettings } from './settings.js'

const ALWAYS_ALLOWED = 10

/** Returns the users who may log in, by subject. Throws `unavailable` unless the answer is complete. */
export async function findPresent(
  key: string,
  subjects: string[],
  connection: DirectoryConnection,
  settings: LdapSettings,
  nowMs: number,
): Promise<Map<string, ExternalIdentity>> {
  const entries = new Map<string, Entry>()
  for (let from = 0; from < subjects.length; from += AT_ONCE)
    for (const entry of await findByIds(connection, subjects.slice(from, from + AT_ONCE), settings, nowMs)) {
      const subject = idOf(entry, settings.id_attribute)
      if (entries.has(subject))
        throw new RegistryError('unavailable', `Two entries have the ${settings.id_attribute} of ${entry.dn}`, {
          code: 'id_ambiguous',
        })
      entries.set(subject, entry)
    }
  const found = new Map<string, ExternalIdentity>()
  for (const [subject, entry] of entries) found.set(subject, await identityOf(key, entry, connection, settings))
  return found
}

/** Throws `conflict` if too many accounts would be deactivated, unless forced. */
export async function applySync(
  linked: LinkedIdentity[],
  found: ReadonlyMap<string, ExternalIdentity>,
  federation: Federation,
  settings: LdapSettings,
  isForced: boolean,
): Promise<SyncResult> {
  const admission = admissionOf(settings)
  const isPresent = ({ subject }: LinkedIdentity) => {
    const identity = found.get(subject)
    return identity !== undefined && isAdmitted(identity, admission)
  }
  const active = linked.filter(({ isDisabled }) => !isDisabled)
  const leaving = settings.deactivate ? active.filter((one) => !isPresent(one)) : []
  if (!isForced && leaving.length > Math.max(ALWAYS_ALLOWED, active.length / 2))
    throw new RegistryError(
      'conflict',
      `${leaving.length} of ${active.length} accounts would be deactivated; nothing was changed, and it can be forced`,
      { code: 'sync_refused' },
    )
  const synced: SyncResult = { accounts: linked.length, deactivated: [], reactivated: [], kept: [] }
  // An account that stays although it may not log in loses the groups that it has left.
  for (const one of linked.filter((each) => isPresent(each) || !settings.deactivate)) {
    const identity = found.get(one.subject)
    if (!identity) continue
    if (isPresent(one) && one.isDeactivated && one.isDisabled && !identity.hasUnlistedGroups) {
      await federation.reactivate(one.provider, one.subject)
      synced.reactivated.push(one.user)
    }
    await federation.updateExisting(identity)
  }
  for (const { provider, subject, user } of leaving)
    try {
      await federation.deactivate(provider, subject)
      synced.deactivated.push(user)
    } catch (error) {
      if (!(error instanceof RegistryError) || error.code !== 'last_administrator') throw error
      synced.kept.push(user)
    }
  return synced
}
