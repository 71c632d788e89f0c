/** The contents of a release: fixed when it is created, and found again in the stage that a promotion comes from. */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import { type ReleasedRecord, type ReleasedVersion, recordsOf } from '../../../protocol/contract/records/releases.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { shownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { includesFile } from '../../packages/admission/versions.js'
import type { FixedEntries } from './index-entries.js'
import type { StageRepository, TaggedRecord } from './stage-repository.js'

/** A version of a release, as a repository has it now. */
export interface SourceVersion {
  released: ReleasedVersion
  /** Its own record first, then its parts and signatures. Empty if the version is gone. */
  records: TaggedRecord[]
  /** Why it cannot be promoted from here, as sentences. */
  problems: string[]
}

const OTHER_ENTRY = 'its entry in the index is another one; undo that, or create a release under a new name'

/** Describes a version with everything that it consists of. */
export async function releasedVersion(repository: StageRepository, record: VersionRecord): Promise<ReleasedVersion> {
  const { format } = repository
  const describe = async (one: VersionRecord): Promise<ReleasedRecord> => ({
    package: one.package,
    version: one.version,
    files: ownFiles(one).map(({ path, digest, size }) => ({ path, digest, size })),
    tags: await repository.tagsOf(one),
  })
  const [, ...keys] = await repository.closure([record], ['needs', 'includes'])
  const parts = await repository.existing(keys)
  const own = await describe(record)
  const shown = format.grammar?.release?.(record.package) ?? {
    package: record.package,
    version: shownVersion(format, record, own.tags).label,
  }
  return { ...own, format: format.name, shown, parts: await Promise.all(parts.map(describe)) }
}

/** Returns the files without attached SBOMs, which may be added later like signatures, and travel with the release. */
export function ownFiles(record: VersionRecord): RecordedFile[] {
  return recordedFiles(record).filter((file) => !isAttachment(file))
}

/** Equal for releases with the same versions and bytes, in whichever repositories and order. */
export function fingerprintOf(versions: readonly ReleasedVersion[]): string {
  const lines = versions.flatMap((version) =>
    recordsOf(version).map((one) =>
      JSON.stringify([version.format, keyText(one), one.files.map(({ digest }) => digest).sort()]),
    ),
  )
  return sha256(lines.sort().join('\n'))
}

export async function sourceVersion(
  source: StageRepository,
  released: ReleasedVersion,
  entries: FixedEntries,
): Promise<SourceVersion> {
  const [label, { key }] = [labelOf(released.shown), source.record]
  const records: TaggedRecord[] = []
  const problems = new Set<string>()
  for (const wanted of recordsOf(released)) {
    const record = await source.version(wanted)
    if (!record) {
      const what = wanted === released ? label : `A part of ${label} (${labelOf(wanted)})`
      return { released, records: [], problems: [`${what} is no longer in ${key}`] }
    }
    const changed =
      changedFile(wanted, record) ?? (entries.hasChanged(released.format, record) ? OTHER_ENTRY : undefined)
    if (changed) problems.add(`${label} has changed in ${key} since the release was created: ${changed}`)
    const refusal = await source.whyWithheld(record)
    if (refusal) problems.add(refusal)
    records.push({ record: entries.asReleased(released.format, record), tags: wanted.tags })
  }
  return {
    released,
    records: [...records, ...(await descriptionsOf(source, recordsOf(released)))],
    problems: [...problems],
  }
}

function changedFile({ files }: ReleasedRecord, record: VersionRecord): string | undefined {
  const now = ownFiles(record)
  const lost = files.find((file) => !includesFile(now, file))
  if (lost) return `${lost.path} is missing or has other bytes`
  const added = now.find(({ path }) => !files.some((file) => file.path === path))
  return added && `${added.path} is new`
}

/**
 * Finds signatures and similar records, which may be newer than the release. Nobody has approved them, so they bring only the tags that
 * link them to their subjects, and none of them may be a version in its own right.
 */
export async function descriptionsOf(source: StageRepository, own: readonly VersionKey[]): Promise<TaggedRecord[]> {
  const keys = await source.closure(own, ['describedBy', 'needs'])
  const tags = new Map<string, readonly string[]>()
  for (const key of keys)
    for (const description of (await source.relationsOf(key)).describedBy ?? [])
      tags.set(keyText(description), description.tags)
  const records = await source.existing(keys.slice(own.length))
  return records.flatMap((record) => {
    if (source.refusalOf(record) || source.format.grammar?.version?.(record.meta) !== undefined) return []
    // An image that can be run is no description, even if it names a subject.
    if (source.format.facts?.(record, undefined).platforms?.length) return []
    return [{ record, tags: tags.get(keyText(record)) ?? [] }]
  })
}
