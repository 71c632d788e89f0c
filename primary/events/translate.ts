/** Writes changes of the log as events. Only the kinds that are named here and in actions.ts leave the registry, and only the fields that are listed. */
import type { AffectedNote } from '../../protocol/contract/records/advisories.js'
import { type Change, FLEET, type Position } from '../../protocol/contract/records/changes.js'
import type { PackageFile } from '../../protocol/contract/records/files.js'
import { isIndexSet, type ReviewNote, type VersionKey } from '../../protocol/contract/records/packages.js'
import type { BlockRule, RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Format } from '../../protocol/format/format.js'
import { packageUrl } from '../../protocol/format/purl.js'
import { enforcedBlocks, hasReviews, ownBlocks } from '../../protocol/registry/rules/review.js'
import { repositoryJson } from '../../protocol/rest/shapes/records.js'
import { isMark } from '../../protocol/stores/metadata/review-mark.js'
import { actionOf, reviewActionOf } from './actions.js'
import type { EventType, RegistryEvent } from './event.js'
import { partFields, type TaggedManifest } from './version-parts.js'

export interface TranslationParts {
  formats: readonly Format[]
  /** The repository with this scope, also if it was removed since. */
  repository: (scope: string) => Promise<RepositoryRecord | undefined>
  /** The record of a repository that the change with this number replaced. */
  replaced: (key: string, number: number) => Promise<RepositoryRecord | undefined>
  /** A version as it was after the change with this number. */
  versionAt: (scope: string, key: VersionKey, number: number) => Promise<TaggedManifest | undefined>
}

type Draft = Omit<RegistryEvent, 'id' | 'time'>

/** `later`: the changes after this one. Some formats tag a version by changes of their own, in the same request. */
export async function eventsOf(
  change: Change,
  { epoch, number }: Position,
  later: readonly Change[],
  parts: TranslationParts,
): Promise<RegistryEvent[]> {
  const drafts =
    change.kind === 'repository' ? await ofRepository(change, number, parts) : await ofPackage(change, later, parts)
  for (const draft of drafts) draft.data = { ...draft.data, ...(await partFieldsOf(draft, change, number, parts)) }
  // The first event of a change has its number, so that ids are short and never depend on later versions of this program.
  return drafts.map((draft, i) => ({ id: `${epoch}.${number}${i === 0 ? '' : `.${i}`}`, time: change.at, ...draft }))
}

/** Only formats whose versions have parts need a look at the records. */
async function partFieldsOf(
  { type, data }: Draft,
  change: Change,
  number: number,
  { formats, versionAt }: TranslationParts,
): Promise<object> {
  const { package: name, version, tag } = data
  const format = formats.find((one) => one.name === data.format)
  const { composition } = format?.parts ?? {}
  if (!format || !composition || typeof name !== 'string') return {}
  if (type === 'tag.moved') {
    const describes = composition.subjectOf(String(tag))
    return describes === undefined ? {} : { part: true, describes }
  }
  const tags = Array.isArray(data.tags) ? data.tags.map(String) : []
  if (change.kind === 'publish') return partFields(format, { manifest: change.manifest, tags })
  const found = await versionAt(change.scope, { package: name, version: String(version) }, number)
  return found ? partFields(format, { manifest: found.manifest, tags: [...found.tags, ...tags] }) : {}
}

async function ofPackage(
  change: Change,
  later: readonly Change[],
  { formats, repository: find }: TranslationParts,
): Promise<Draft[]> {
  if (change.scope === FLEET) return ofRelease(change)
  // Reviewers are told what waits for them, even if an import has brought it.
  if (change.imported?.quiet && !('note' in change && change.note)) return []
  const repository = await find(change.scope)
  const format = formats.find(({ name }) => name === repository?.format)
  if (!repository || !format) return []
  const { by } = change
  const about = (type: EventType, name: string, version: string, more: object = {}): Draft => ({
    type,
    subject: packageUrl(format, { package: name, version }),
    repository: { key: repository.key, project: repository.project },
    data: { repository: repository.key, format: format.name, package: name, version, by, ...more },
  })
  if ('findings' in change)
    return change.findings.map((found) => about('version.affected', found.package, found.version, findingOf(found)))
  const review = reviewActionOf(change)
  const note = 'note' in change ? change.note : undefined
  const reviewed = review && note ? [about(review.type, review.package, review.version ?? '', reviewOf(note))] : []
  const action = actionOf(change)
  if (!action) return reviewed
  const { type, package: name, tag, paths } = action
  const version = action.version ?? ''
  if (isIndexSet(name) || format.isVersion?.({ package: name, version }) === false) return reviewed
  // What remote repositories record are copies of what others published. Only images arrive there as whole versions.
  const isCopy = repository.type !== 'local'
  if (isCopy && (change.kind !== 'publish' || !format.upstream?.lookup)) return reviewed
  if (change.kind === 'publish') {
    const { manifest, tags = [] } = change
    const shown = format.grammar?.version?.(manifest.meta) ?? version
    const published = { tags: note?.tags ?? [...tags, ...tagsAfter(change, later)], ...filesOf(manifest.files) }
    if (isCopy) return [...reviewed, about('version.cached', name, shown, published)]
    const tagged = tags.map((tag) => about('tag.moved', name, shown, { tag }))
    return [about(type, name, shown, published), ...tagged, ...reviewed]
  }
  const files = change.kind === 'add' ? filesOf(change.files) : paths && { files: paths.map((path) => ({ path })) }
  return [about(type, name, version, tag === undefined ? files : { version: action.version, tag }), ...reviewed]
}

/** A release spans several repositories, so its events belong to none. */
function ofRelease(change: Change): Draft[] {
  if (change.kind !== 'access' || change.subject !== 'release' || !change.record) return []
  const { id, release, stage, from, versions, by } = change.record
  return [{ type: `release.${id}`, subject: release, data: { release, stage, from, version_count: versions, by } }]
}

function tagsAfter({ at, scope, manifest }: Change & { kind: 'publish' }, later: readonly Change[]): string[] {
  const tags: string[] = []
  for (const next of later) {
    if (next.kind !== 'tag' || next.at !== at || next.scope !== scope) break
    if (next.package === manifest.package && next.version === manifest.version) tags.push(next.tag)
  }
  return tags
}

/** `advisory` and `severity`: those of the most severe one. */
function findingOf({ advisories, isBlocked, through }: AffectedNote): object {
  return { advisory: advisories[0]?.id, severity: advisories[0]?.severity, blocked: isBlocked, advisories, through }
}

function reviewOf({ reason, tags, files }: ReviewNote): object {
  return { reason, tags, files: files.flatMap(fileOf) }
}

/** `held`: clients cannot download the files yet. */
function filesOf(files: readonly PackageFile[]): object {
  return { files: files.flatMap(fileOf), ...(files.some(isMark) ? { held: true } : {}) }
}

function fileOf(file: PackageFile): object[] {
  return 'offered' in file ? [] : [{ path: file.path, size: file.size, sha256: file.digest }]
}

async function ofRepository(
  { key, record, by }: Change & { kind: 'repository' },
  number: number,
  { replaced }: TranslationParts,
): Promise<Draft[]> {
  const before = await replaced(key, number)
  const shown = record ?? before
  if (!shown) return []
  const about = (type: EventType, more: object = {}): Draft => ({
    type,
    subject: key,
    repository: { key, project: shown.project },
    data: { repository: key, format: shown.format, by, ...more },
  })
  if (!record) return [about('repository.removed')]
  const blocks = newBlocks(before, record).map((block) => about('version.blocked', { ...block }))
  if (!before) return [about('repository.created', { repo_type: record.type }), ...blocks]
  const settings = changedFields(before, record)
  // Preparing a repository for reviews changes nothing that people see.
  if (settings.length === 0 && hasReviews(record) && !hasReviews(before)) return []
  return [about('repository.changed', { settings }), ...blocks]
}

function newBlocks(before: RepositoryRecord | undefined, after: RepositoryRecord): BlockRule[] {
  const known = new Set(before?.rules?.blocked.map((block) => JSON.stringify(block)))
  // The blocks that a new repository inherits were announced when they were made.
  return (before ? enforcedBlocks : ownBlocks)(after.rules).filter((block) => !known.has(JSON.stringify(block)))
}

/** Names of REST fields, without their values, which may be internal, such as the address of an upstream. */
function changedFields(before: RepositoryRecord, after: RepositoryRecord): string[] {
  const fieldsOf = (record: RepositoryRecord) =>
    new Map<string, unknown>([
      ...Object.entries(repositoryJson(record, { origin: '', inspects: true, members: record.members })),
      // Inherited rules count, too.
      ['blocked', enforcedBlocks(record.rules)],
      ['reserved_names', record.rules?.reservedNames ?? []],
    ])
  const [old, now] = [fieldsOf(before), fieldsOf(after)]
  const names = [...new Set([...old.keys(), ...now.keys()])]
  return names.filter((name) => JSON.stringify(old.get(name)) !== JSON.stringify(now.get(name))).sort()
}
