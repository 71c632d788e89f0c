/** The indexes of all repositories whose formats have any, built for as long as the primary runs. */
import { formats } from '../../../formats/index.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import { Keyring } from '../openpgp/keyring.js'
import { removeSets, type SetRemovalParts } from './former-members.js'
import { Indexer, type IndexerOptions, type OneIndex } from './indexer.js'
import { packagesOf, proposedMember } from './packages.js'
import { RepositoryIndex } from './repository-index.js'
import type { SigningKeys } from './signing-keys.js'
import { whyTooYoung } from './young-packages.js'

/** For ecosystems whose clients check no signatures. */
const UNSIGNED = new Keyring([])

/** A client that meets young packages asks for several at once. */
const GATHER_MS = 500
/** Packages of a distribution come of age all day, and its lists take seconds to merge. */
const SOONEST_MS = 15 * 60_000

export interface IndexerParts extends Pick<IndexerOptions, 'onError' | 'everyMs'> {
  state: MetadataState
  ledger: Pick<Ledger, 'commit'>
  blobs: Pick<Blobs, 'write' | 'has' | 'open'>
  registry: Pick<Registry, 'members' | 'merges'>
  keys: SigningKeys
  /** ISO 8601. */
  now: () => string
}

export function openIndexer({ state, ledger, blobs, registry, keys, now, ...options }: IndexerParts): Indexer {
  const open = (record: RepositoryRecord): OneIndex | undefined => {
    const { indexSets: support, hashes, upstream } = formats.find(({ name }) => name === record.format) ?? {}
    const members = registry.members(record)
    const remote = members.flatMap((member) => (member.record.type === 'remote' ? [member.repository] : []))
    const { merging } = upstream?.indexSets ?? {}
    // Remote repositories pass on the indexes of their upstreams. A virtual one does so if their format cannot be merged.
    const isOwn = members.some((member) => member.record.type === 'local') || (record.type === 'virtual' && merging)
    if (!support || record.snapshot) return undefined
    if (!isOwn) return record.type === 'virtual' ? withoutSets({ record, metadata: state, ledger }) : undefined
    const merges = (name: string) => registry.merges(record, name)
    const merged = { merges, isOfEachMember: support.isOfEachMember }
    const packages = packagesOf(record, { metadata: state, members, ...merged })
    const common = { record, packages, metadata: state, blobs }
    return new RepositoryIndex({
      ...common,
      // An index without packages would hide that of an upstream.
      support: remote.length > 0 && !merging ? { ...support, lists: () => [] } : support,
      hashes,
      members: record.type === 'virtual' ? members.map((member) => member.record.scope) : undefined,
      packagesIn: (metadata) =>
        packagesOf(record, {
          metadata,
          members: members.map((one) => proposedMember(one, metadata, blobs)),
          ...merged,
        }),
      merging:
        remote.length > 0 && merging && upstream?.indexSets
          ? {
              ...common,
              members: remote,
              localScopes: members.flatMap(({ record: { type, scope } }) => (type === 'local' ? [scope] : [])),
              support,
              upstream: upstream.indexSets,
              merging,
              merges,
              onYoung: (untilMs) => indexer.rebuildAfter(record, delayUntil(untilMs, now())),
              onFault: (error) => options.onError(error, record),
            }
          : undefined,
      ledger,
      onFault: (error) => options.onError(error, record),
      keys: async () => (support.keyType ? keys.of(record, record.createdAt, support.keyType) : UNSIGNED),
      now,
    })
  }
  const indexed = new Set(formats.flatMap(({ name, indexSets }) => (indexSets ? [name] : [])))
  const merged = new Set(formats.flatMap(({ name, upstream }) => (upstream?.indexSets?.merging ? [name] : [])))
  const contains = (record: RepositoryRecord, scope: string) =>
    withNestedMembers(record, (key) => state.repository(key)).some((one) => one !== record && one.scope === scope)
  const above = (scope: string) =>
    state.repositories().filter((record) => record.type === 'virtual' && contains(record, scope))
  const indexer: Indexer = new Indexer({
    ...options,
    open,
    repositories: () => state.repositories(),
    covering: (scope) => {
      const record = state.scope(scope)
      // Called for every change, also in repositories without indexes.
      if (!record || !indexed.has(record.format)) return []
      // Where indexes are merged, packages of upstreams are known from these indexes alone.
      return record.type === 'remote' && merged.has(record.format) ? [] : [record, ...above(scope)]
    },
    merging: (scope) => {
      const { type, format = '' } = state.scope(scope) ?? {}
      return type === 'remote' && merged.has(format) ? above(scope) : []
    },
  })
  /** The virtual repositories whose merged lists may name a package that the change makes too young, or lack one that it allows. */
  const agedBy = (change: Change): RepositoryRecord[] => {
    const isMerging = ({ type, format }: RepositoryRecord) => type === 'virtual' && merged.has(format)
    if (change.kind === 'access' && change.subject === 'safeguards') return state.repositories().filter(isMerging)
    if (change.kind !== 'hold' || change.version === '' || !merged.has(state.scope(change.scope)?.format ?? ''))
      return []
    const file = { ...change.file, package: change.package, version: change.version, publishedAt: change.at }
    return above(change.scope).filter((record) =>
      registry.members(record).some((one) => one.record.scope === change.scope && whyTooYoung(one.repository, file)),
    )
  }
  state.onChange((change) => {
    indexer.note(change)
    for (const record of agedBy(change)) indexer.rebuildAfter(record, GATHER_MS)
    // Indexes that were built while the clock was ahead need a new date.
    if (change.kind === 'access' && change.subject === 'clock' && change.record)
      for (const record of state.repositories()) if (indexed.has(record.format)) indexer.rebuildAfter(record, GATHER_MS)
  })
  return indexer
}

function delayUntil(untilMs: number, now: string): number {
  return Math.min(Math.max(untilMs - Date.parse(now), SOONEST_MS), DAY_MS)
}

/** A virtual repository that has lost its last local member must not keep the sets that list its packages. */
function withoutSets(parts: SetRemovalParts): OneIndex {
  return {
    bytes: 0,
    build: () => removeSets(parts),
    include: async () => false,
    propose: (_changed, _proposed, commit) => commit([]),
  }
}
