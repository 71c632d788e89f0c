/**
 * Takes the snapshot of a repository (protocol/stores/snapshots/snapshot.ts): freezes its rows and its reasons for refusing versions, and
 * adds a read-only repository that serves them. Each member of a virtual repository gets a snapshot of its own. All of them are read in one
 * transaction, so that they show the same moment.
 */
import { randomUUID } from 'node:crypto'
import type pg from 'pg'
import {
  type FrozenRefusals,
  NO_RULES,
  type RepositoryRecord,
  type RepositorySnapshot,
} from '../../../protocol/contract/records/repositories.js'
import { type Format, formatMissingError } from '../../../protocol/format/format.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { enforcedBlocks, hasReviews, withReviews } from '../../../protocol/registry/rules/review.js'
import { safeguardsFor } from '../../../protocol/registry/rules/safeguards.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import { withoutInherited } from '../../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { NOT_FOR_OLDER_NODES, type SnapshotRecord } from '../../../protocol/stores/snapshots/snapshot.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import type { Indexer } from '../index-sets/indexer.js'
import type { Repositories } from '../repositories/repositories.js'
import { advisedVersions } from './advised.js'
import { completeIndexes, unreadSetsWarning } from './complete.js'
import { freeze } from './freeze.js'

export interface SnapshotParts {
  pool: pg.Pool
  metadata: Metadata
  blobs: Pick<Blobs, 'write'>
  formats: readonly Format[]
  repositories: Pick<Repositories, 'checkKey' | 'addSnapshots'>
  registry: Pick<Registry, 'recorded' | 'members'>
  indexer: Pick<Indexer, 'caughtUp' | 'include'>
  advisories: Pick<KnownAdvisories, 'advisor'>
  /** ISO 8601. */
  now: () => string
}

export interface SnapshotDraft {
  key: string
  description?: string | undefined
}

export interface TakenSnapshot {
  record: SnapshotRecord
  /** Says what the snapshot may lack. */
  warning: string | undefined
}

export type TakeSnapshot = (source: RepositoryRecord, draft: SnapshotDraft, by: string) => Promise<TakenSnapshot>

const MAX_KEY_LENGTH = 63
const HASH_LENGTH = 8

export async function takeSnapshot(
  parts: SnapshotParts,
  source: RepositoryRecord,
  { key, description = '' }: SnapshotDraft,
  by: string,
): Promise<TakenSnapshot> {
  const { pool, metadata, blobs, formats, repositories, indexer, now } = parts
  if (source.snapshot) throw new RegistryError('invalid', `${source.key} is a snapshot already`)
  if (!formats.some(({ name }) => name === source.format)) throw formatMissingError(source)
  const members = membersBelow(source, metadata)
  const snapshotKeys = new Map([
    [source.key, key],
    ...members.map((one): [string, string] => [one.key, memberSnapshotKey(key, one.key)]),
  ])
  for (const one of snapshotKeys.values()) repositories.checkKey(one)

  // Indexes follow publishes with a delay, so the indexer must catch up both before and after the missing indexes are built.
  const caughtUp = () => Promise.all([source, ...members].map(({ scope }) => indexer.caughtUp(scope)))
  await caughtUp()
  await completeIndexes(parts, source)
  await caughtUp()
  const warning = await unreadSetsWarning(parts, source)

  const { ofSource, ofMembers } = await inTransaction(pool, async (client) => {
    await client.query('set transaction isolation level repeatable read read only')
    const createdAt = now()
    const snapshotOf = async (one: RepositoryRecord, membership: Pick<RepositorySnapshot, 'partOf'>) => {
      const rows = await freeze(client, blobs, one)
      const refusals = await refusalsIn(one, parts)
      const snapshot = { source: { key: one.key, scope: one.scope }, rows, refusals, ...membership }
      return { record: { ...recordFor(one, snapshotKeys), description, createdAt, snapshot }, source: one }
    }
    const ofMembers = []
    for (const member of members) ofMembers.push(await snapshotOf(member, { partOf: key }))
    return { ofSource: await snapshotOf(source, {}), ofMembers }
  })
  await repositories.addSnapshots([...ofMembers, ofSource], by)
  return { record: ofSource.record, warning }
}

/** The members of a virtual repository, at any depth. Members that are snapshots are left out, since they can be used as they are. */
function membersBelow(source: RepositoryRecord, metadata: Pick<Metadata, 'repository'>): RepositoryRecord[] {
  const found = new Set([source])
  // The loop also visits the members that it adds.
  for (const { members } of found)
    for (const key of members) {
      const member = metadata.repository(key)
      if (member && !member.snapshot) found.add(member)
    }
  return [...found].slice(1)
}

/** `SNAPSHOT.MEMBER`. A key that would be too long is cut, and ends in a hash that keeps it distinct. */
function memberSnapshotKey(snapshotKey: string, memberKey: string): string {
  const key = `${snapshotKey}.${memberKey}`
  if (key.length <= MAX_KEY_LENGTH) return key
  return key.slice(0, MAX_KEY_LENGTH - HASH_LENGTH) + sha256(key).slice(0, HASH_LENGTH)
}

/**
 * The repository record of a snapshot of `source`. Rights and later blocks are added by followers.ts. `snapshotKeys` maps the key of each
 * source to the key of its snapshot.
 */
function recordFor(
  source: RepositoryRecord,
  snapshotKeys: ReadonlyMap<string, string>,
): Omit<RepositoryRecord, 'description' | 'createdAt'> {
  const { format, type, upstream, mirrors, settings, priorities, rules, signatures } = source
  const key = snapshotKeys.get(source.key) ?? source.key
  // Only these rules become the snapshot's own. What the others refuse is frozen by `refusalsIn`.
  const { reservedNames, mergedNames, holdsNew } = withoutInherited(rules ?? NO_RULES)
  const ownRules = { ...NO_RULES, reservedNames, mergedNames, ...(holdsNew && { holdsNew }) }
  return {
    scope: randomUUID(),
    key,
    name: key,
    format,
    type,
    public: false,
    redeploy: false,
    // Nodes that are too old to know snapshots refuse the repository, instead of serving it as an empty one.
    maxStalenessSeconds: NOT_FOR_OLDER_NODES,
    members: source.members.map((member) => snapshotKeys.get(member) ?? member),
    ...(priorities && { priorities }),
    ...(source.mergesUpstreams && { mergesUpstreams: true }),
    ...(upstream !== undefined && { upstream }),
    ...(mirrors && { mirrors }),
    ...(settings && { settings }),
    // Files that the snapshot fetches from the upstream later need the same signatures as in the source.
    ...(signatures && type === 'remote' && { signatures }),
    ...(rules && { rules: hasReviews(source) ? withReviews(ownRules) : ownRules }),
  }
}

/** The rules, safeguards and advisories by which `source` refuses versions at this moment. */
async function refusalsIn(source: RepositoryRecord, parts: SnapshotParts): Promise<FrozenRefusals> {
  const { metadata, formats, advisories, registry, now } = parts
  const { rules, type } = source
  const safeguards = safeguardsFor(source, metadata)
  const advisor = type === 'virtual' ? undefined : advisories.advisor(source)
  const grammar = formats.find(({ name }) => name === source.format)?.grammar ?? {}
  const nowMs = () => Date.parse(now())
  const advised = advisor && (await advisedVersions(registry.recorded(source), { metadata, advisor, grammar, nowMs }))
  return {
    ...(rules && { rules: { ...rules, blocked: enforcedBlocks(rules) } }),
    ...(safeguards && { safeguards }),
    ...(advised?.length ? { advised } : {}),
  }
}
