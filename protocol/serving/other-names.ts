/** An index of what repositories are called besides their keys: former names, hosts, and the registries that they mirror. */
import type { RepositoryRecord } from '../records.js'

/** Stands among a repository's hosts for every host. */
export const EVERY_HOST = '*'

type Index = ReadonlyMap<string, readonly RepositoryRecord[]>

export interface OtherNames {
  /** Repositories of different formats may share a name. A mirrored registry's name counts, for clients that put it into the path. */
  names: Index
  hosts: Index
  registries: Index
}

/** undefined: all repositories go by their keys alone. */
export function otherNamesOf(records: readonly RepositoryRecord[]): OtherNames | undefined {
  // The order decides where a name is shared, so it must be the same on every machine.
  const sorted = records.toSorted((a, b) => (a.createdAt + a.key < b.createdAt + b.key ? -1 : 1))
  const names = indexBy(sorted, ({ formerNames = [], mirrorOf = [] }) => [...formerNames, ...mirrorOf])
  const hosts = indexBy(sorted, (record) => record.hosts ?? [])
  if (names.size + hosts.size === 0) return undefined
  return { names, hosts, registries: indexBy(sorted, (record) => record.mirrorOf ?? []) }
}

/** The repositories that own a host, which is in lowercase. An entry without a port stands for all ports. */
export function ownersOf({ hosts }: OtherNames, host: string): readonly RepositoryRecord[] | undefined {
  return hosts.get(host) ?? hosts.get(host.replace(/:\d+$/, ''))
}

function indexBy(records: readonly RepositoryRecord[], keysOf: (record: RepositoryRecord) => readonly string[]): Index {
  const index = new Map<string, RepositoryRecord[]>()
  for (const record of records) for (const key of keysOf(record)) index.set(key, [...(index.get(key) ?? []), record])
  return index
}
