/**
 * The settings of a build cache. Only they are in the log. The entries are not: each machine keeps its own (stores/build-cache/), and
 * compares them with this record whenever it uses one.
 */

export interface BuildCacheRecord {
  /** Grants, scopes and the limits of nodes name a cache by its key, as they name a repository. No repository has the same key. */
  key: string
  description: string
  /** Everybody may read the protected space. */
  public: boolean
  /** Key of the project whose members' roles apply. */
  project?: string
  /** Globs for the addresses of the source repositories whose protected branches write the protected space, as in `Workload.facts.source`. */
  sources: string[]
  /** Globs for the names of the protected branches, without `refs/heads/`. */
  branches: string[]
  /** Accounts that write the protected space although no CI system vouches for their branch. */
  accounts: ProtectedAccount[]
  /** Ids of the nodes from which other machines accept protected entries. They always accept those of the primary. */
  fillers: string[]
  /** A random id of 16 hexadecimal digits. Entries that were written before this id was chosen do not count. */
  since: string
  /** The removals since then, the oldest first. */
  removals: CacheRemoval[]
  createdAt: string
}

/** `createdAt` is that of the account, so that a later account with the same name inherits nothing. */
export interface ProtectedAccount {
  name: string
  createdAt: string
}

/**
 * Removes what one writer has written so far. Each entry names the newest removal that its machine knew when it was written. So no clock
 * decides what came before a removal, and a node that was cut off also drops what it accepted meanwhile.
 */
export interface CacheRemoval {
  /** A random id of 16 hexadecimal digits. */
  id: string
  /** The field of `CacheWriter` that is compared with `name`. */
  of: Exclude<keyof CacheWriter, 'family'>
  name: string
  /** ISO 8601. */
  at: string
  by: string
}

/** The writer of an entry. */
export interface CacheWriter {
  /** Name of the account. */
  account: string
  /** Id of the token; '' for a password. */
  token: string
  /** The token's `family`, if it has one. The removal of that token also covers the entry. */
  family?: string | undefined
  /** The address of the CI job's run, or else its subject and number; '' if the writer is no job. */
  job: string
  /** Id of the node that accepted the entry, or `PRIMARY_MACHINE`. */
  node: string
}

export const PRIMARY_MACHINE = 'primary'

/** With one more removal, the oldest becomes `since`, and all entries that are older than that one go. */
export const MOST_REMOVALS = 100

/** The id that new entries name. */
export function newestRemoval({ since, removals }: BuildCacheRecord): string {
  return removals.at(-1)?.id ?? since
}

export function withRemoval(cache: BuildCacheRecord, removal: CacheRemoval): BuildCacheRecord {
  const removals = [...cache.removals, removal]
  const oldest = removals.length > MOST_REMOVALS ? removals.shift() : undefined
  return { ...cache, since: oldest?.id ?? cache.since, removals }
}

/** `after`: the removal that the entry names. An entry that names an unknown one is from before `since`, or from another history. */
export function isRemovedFrom({ since, removals }: BuildCacheRecord, writer: CacheWriter, after: string): boolean {
  for (let at = removals.length - 1; at >= 0; at--) {
    const removal = removals[at] as CacheRemoval
    if (removal.id === after) return false
    if (writer[removal.of] === removal.name || (removal.of === 'token' && writer.family === removal.name)) return true
  }
  return after !== since
}
