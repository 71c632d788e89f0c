/**
 * Adds steps to a change of repositories that keep their snapshots consistent. A snapshot inherits its source's read rights and later
 * blocks. When the source is deleted, the snapshot keeps both, and gets copies of the grants that named the source. When the source is
 * restored, the snapshot inherits from it again.
 */
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { type BlockRule, NO_RULES, type RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { hasReviews, ownBlocks, withReviews } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { fingerprintOf, withoutInherited } from '../../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { hasHadScope, repositoryAfter } from '../../../protocol/stores/metadata/restored-repository.js'
import {
  isSnapshot,
  NOT_FOR_OLDER_NODES,
  readOnlySentence,
  type SnapshotRecord,
} from '../../../protocol/stores/snapshots/snapshot.js'

type Configuration = Pick<Metadata, 'repository' | 'repositories' | 'scope' | 'accessAll'>

/** Replaces the fields of a snapshot that may change, for comparing the others. */
const CHANGEABLE = { name: '', description: '', public: false, project: '', formerNames: [], hosts: [], mirrorOf: [] }

export function withFollowers(steps: Step[], metadata: Configuration): Step[] {
  if (!mayAffectSnapshots(steps, metadata)) return steps
  const before = new Map(metadata.repositories().map((record) => [record.key, record]))
  const after = new Map(before)
  const others = steps.filter((step) => step.kind !== 'repository')
  const proposed = steps.filter((step) => step.kind === 'repository')
  for (const { key, record } of proposed)
    if (record) after.set(key, record)
    else after.delete(key)

  const grants: Step[] = []
  for (const record of [...after.values()].filter(isSnapshot)) {
    const { source } = record.snapshot
    const [was, is] = [repositoryAfter(metadata, source.scope), after.get(source.key)]
    if (!was && is && hasHadScope(is, source.scope)) {
      grants.push(...withoutOwnGrants(record, metadata))
      after.set(record.key, following(adopted(record), is, is))
    }
    if (!was) continue
    if (!is) grants.push(...grantsFor(record, metadata))
    after.set(record.key, is ? following(record, was, is) : orphaned(record))
  }
  const changes = [...after.values()].flatMap((one): Step[] => {
    const record = one.type === 'virtual' && !one.snapshot ? guarded(one, after) : one
    const isChanged = proposed.some(({ key }) => key === one.key) || !isDeepStrictEqual(record, before.get(one.key))
    return isChanged ? [{ kind: 'repository', key: one.key, record }] : []
  })
  return [...others, ...grants, ...changes, ...proposed.filter(({ record }) => record === null)]
}

/** A new local or remote repository affects no snapshot, unless it is a restored source. Configuration files create thousands of them. */
function mayAffectSnapshots(steps: readonly Step[], metadata: Configuration): boolean {
  if (steps.some((step) => step.kind === 'repository' && step.record?.snapshot)) return true
  const snapshots = metadata.repositories().filter(isSnapshot)
  const isUnrelated = (step: Step) =>
    step.kind === 'repository' &&
    step.record?.type !== 'virtual' &&
    !metadata.repository(step.key) &&
    snapshots.every(({ snapshot }) => snapshot.source.key !== step.key)
  return snapshots.length > 0 && !steps.every(isUnrelated)
}

/** The snapshot with the rights of its source, and with the blocks that the source has gained or lost between `was` and `is`. */
export function following(record: SnapshotRecord, was: RepositoryRecord, is: RepositoryRecord): SnapshotRecord {
  const { project: _, snapshot: before, ...rest } = record
  const { maxStalenessSeconds: __, ...snapshot } = before
  const bound = is.type === 'virtual' ? undefined : is.maxStalenessSeconds
  const [old, current, own] = [ownBlocks(was.rules), ownBlocks(is.rules), ownBlocks(record.rules)]
  const added = without(current, [...old, ...own])
  const blocked = [...without(own, without(old, current)), ...added]
  const isSame = added.length === 0 && blocked.length === own.length
  const rules = isSame && record.rules ? record.rules : { ...withoutInherited(record.rules ?? NO_RULES), blocked }
  return {
    ...rest,
    public: is.public,
    ...(is.project !== undefined && { project: is.project }),
    ...((record.rules || added.length > 0) && { rules: hasReviews(record) ? withReviews(rules) : rules }),
    snapshot: bound === undefined ? snapshot : { ...snapshot, maxStalenessSeconds: bound },
  }
}

/** Throws `invalid` unless only the names, the description and the blocks of a snapshot change, or the rights of one without a source. */
export function checkSnapshotChange(before: RepositoryRecord, after: RepositoryRecord): void {
  const { key, snapshot } = before
  if (!snapshot) return
  const contents = (record: RepositoryRecord) => ({
    ...record,
    ...CHANGEABLE,
    rules: { ...NO_RULES, ...record.rules, blocked: [] },
  })
  if (!isDeepStrictEqual(contents(before), contents(after)))
    throw new RegistryError('invalid', `${readOnlySentence(key)}. Only its names, description and blocks can`)
  if (!snapshot.source.isDeleted && (before.public !== after.public || before.project !== after.project))
    throw new RegistryError(
      'invalid',
      `The snapshot ${key} has the rights of ${snapshot.source.key}; change them there`,
    )
}

function without(blocks: readonly BlockRule[], others: readonly BlockRule[]): BlockRule[] {
  const texts = new Set(others.map(fingerprintOf))
  return blocks.filter((block) => !texts.has(fingerprintOf(block)))
}

function orphaned(record: SnapshotRecord): SnapshotRecord {
  const { snapshot } = record
  return { ...record, snapshot: { ...snapshot, source: { ...snapshot.source, isDeleted: true } } }
}

function adopted(record: SnapshotRecord): SnapshotRecord {
  const { key, scope } = record.snapshot.source
  return { ...record, snapshot: { ...record.snapshot, source: { key, scope } } }
}

/**
 * Grants that allow something in a snapshot have no effect while it has a source. They are removed, so that they do not take effect if the
 * source is deleted again.
 */
function withoutOwnGrants({ key }: SnapshotRecord, metadata: Configuration): Step[] {
  return metadata
    .accessAll('grant')
    .filter(({ repository, effect }) => repository === key && effect !== 'deny')
    .map(({ id }) => ({ kind: 'access', subject: 'grant', id, record: null }))
}

function grantsFor({ key, snapshot }: SnapshotRecord, metadata: Configuration): Step[] {
  return metadata
    .accessAll('grant')
    .filter(({ repository }) => repository === snapshot.source.key)
    .map((grant) => {
      const id = randomUUID()
      return { kind: 'access', subject: 'grant', id, record: { ...grant, id, repository: key } }
    })
}

/** A virtual repository is closed to older nodes for as long as it contains a snapshot. */
function guarded(record: RepositoryRecord, all: ReadonlyMap<string, RepositoryRecord>): RepositoryRecord {
  const { maxStalenessSeconds: _, ...open } = record
  const [, ...members] = withNestedMembers(record, (key) => all.get(key))
  return members.some(({ snapshot }) => snapshot) ? { ...open, maxStalenessSeconds: NOT_FOR_OLDER_NODES } : open
}
