/** An index of what repositories are called besides their keys: former names, hosts, mirrored registries, and times of snapshots. */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { snapshotTime } from '../../stores/snapshots/snapshot.js'

/** Stands among a repository's hosts for every host. */
export const EVERY_HOST = '*'

type Index = ReadonlyMap<string, readonly RepositoryRecord[]>

export interface OtherNames {
  /** Repositories of different formats may share a name. A mirrored registry's name counts, for clients that put it into the path. */
  names: Index
  hosts: Index
  registries: Index
  /** Snapshots by the key of their source, the oldest first. */
  snapshots: Index
}

/** undefined: all repositories go by their keys alone. */
export function otherNamesOf(records: readonly RepositoryRecord[]): OtherNames | undefined {
  // The order decides where a name is shared, so it must be the same on every machine.
  const sorted = records.toSorted((a, b) => (a.createdAt + a.key < b.createdAt + b.key ? -1 : 1))
  const names = indexBy(sorted, ({ formerNames = [], mirrorOf = [] }) => [...formerNames, ...mirrorOf])
  const hosts = indexBy(sorted, (record) => record.hosts ?? [])
  const snapshots = indexBy(sorted, ({ snapshot }) => (snapshot && !snapshot.partOf ? [snapshot.source.key] : []))
  if (names.size + hosts.size + snapshots.size === 0) return undefined
  return { names, hosts, snapshots, registries: indexBy(sorted, (record) => record.mirrorOf ?? []) }
}

/** KEY@20261226T020000Z names the newest snapshot of KEY at or before that time. */
export function snapshotNamed({ snapshots }: OtherNames, name: string): RepositoryRecord | undefined {
  const [, key = '', time = ''] = /^(.+)(?:@|%40)(\d{8}T\d{6}Z)$/.exec(name) ?? []
  return snapshots.get(key)?.findLast(({ createdAt }) => snapshotTime(createdAt) <= time)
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
