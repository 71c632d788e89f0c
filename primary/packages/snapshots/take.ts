/** Takes the snapshot of a repository (protocol/stores/snapshots/snapshot.ts). All members of a virtual one are read at the same moment. */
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

const KEY_LENGTH = 63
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
  const keys = new Map([[source.key, key], ...members.map((one): [string, string] => [one.key, partKey(key, one.key)])])
  for (const one of keys.values()) repositories.checkKey(one)
  // Indexes follow publishes with a delay.
  const caughtUp = () => Promise.all([source, ...members].map(({ scope }) => indexer.caughtUp(scope)))
  await caughtUp()
  await completeIndexes(parts, source)
  await caughtUp()
  const warning = await unreadSetsWarning(parts, source)

  const [whole, ...others] = await inTransaction(pool, async (client) => {
    await client.query('set transaction isolation level repeatable read read only')
    const createdAt = now()
    const frozen = async (one: RepositoryRecord, more: Pick<RepositorySnapshot, 'partOf'>) => {
      const [rows, refusals] = [await freeze(client, blobs, one), await refusalsIn(one, parts)]
      const snapshot = { source: { key: one.key, scope: one.scope }, rows, refusals, ...more }
      return { record: { ...recordFor(one, keys), description, createdAt, snapshot }, source: one }
    }
    const taken = []
    for (const member of members) taken.push(await frozen(member, { partOf: key }))
    return [await frozen(source, {}), ...taken] as const
  })
  await repositories.addSnapshots([...others, whole], by)
  return { record: whole.record, warning }
}

/** The members of a virtual repository and of those in it. Members that are snapshots stay as they are. */
function membersBelow(source: RepositoryRecord, metadata: Pick<Metadata, 'repository'>): RepositoryRecord[] {
  const found = new Set([source])
  for (const { members } of found)
    for (const key of members) {
      const member = metadata.repository(key)
      if (member && !member.snapshot) found.add(member)
    }
  return [...found].slice(1)
}

function partKey(whole: string, member: string): string {
  const key = `${whole}.${member}`
  if (key.length <= KEY_LENGTH) return key
  return key.slice(0, KEY_LENGTH - HASH_LENGTH) + sha256(key).slice(0, HASH_LENGTH)
}

/** Rights and later blocks are added by followers.ts. `keys`: the keys of the snapshots by those of their sources. */
function recordFor(
  source: RepositoryRecord,
  keys: ReadonlyMap<string, string>,
): Omit<RepositoryRecord, 'description' | 'createdAt'> {
  const { format, type, upstream, mirrors, settings, priorities, rules, signatures } = source
  const key = keys.get(source.key) ?? source.key
  const { reservedNames, mergedNames, holdsNew } = withoutInherited(rules ?? NO_RULES)
  const lasting = { ...NO_RULES, reservedNames, mergedNames, ...(holdsNew && { holdsNew }) }
  return {
    scope: randomUUID(),
    key,
    name: key,
    format,
    type,
    public: false,
    redeploy: false,
    maxStalenessSeconds: NOT_FOR_OLDER_NODES,
    members: source.members.map((member) => keys.get(member) ?? member),
    ...(priorities && { priorities }),
    ...(source.mergesUpstreams && { mergesUpstreams: true }),
    ...(upstream !== undefined && { upstream }),
    ...(mirrors && { mirrors }),
    ...(settings && { settings }),
    // Files that arrive later must be signed as they had to be.
    ...(signatures && type === 'remote' && { signatures }),
    ...(rules && { rules: hasReviews(source) ? withReviews(lasting) : lasting }),
  }
}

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
