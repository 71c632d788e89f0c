/**
 * Finds the packages of an upstream that a minimum age or the emergency stop withholds, so that merged lists can leave them out. Where the
 * upstream's list has no dates, a package's date is known only after a client has asked for it.
 */

import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { VersionRefusal } from '../../../protocol/format/reason.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

type DatedPackage = Pick<FileRecord, 'package' | 'version' | 'publishedAt' | 'upstreamAt'>

/** The refusals of fetched packages, by name and version with a space between. */
export type YoungPackages = ReadonlyMap<string, VersionRefusal>

const PAGE = 1000
const FAR_FUTURE = '9000-01-01T00:00:00.000Z'

/** undefined: no rule of the member concerns the age of packages. */
export async function youngPackagesOf(
  member: SingleRepository,
  metadata: Pick<Metadata, 'files'>,
): Promise<YoungPackages | undefined> {
  if (!whyTooYoung(member, { package: '', version: '', publishedAt: '', upstreamAt: FAR_FUTURE })) return undefined
  const young = new Map<string, VersionRefusal>()
  let files = await metadata.files(member.record.scope, { limit: PAGE })
  for (let last = files.at(-1); last; last = files.at(-1)) {
    for (const file of files) {
      if (pace.isDue) await pace.rest()
      const refusal = file.version === '' ? undefined : whyTooYoung(member, file)
      if (refusal) young.set(`${file.package} ${file.version}`, refusal)
    }
    files = await metadata.files(member.record.scope, { limit: PAGE, after: last.path })
  }
  return young
}

/** A file that an earlier version of Cairn recorded has no date yet, and is not taken for a young one. */
export function whyTooYoung(member: SingleRepository, file: DatedPackage): VersionRefusal | undefined {
  const { package: name, version, publishedAt, upstreamAt } = file
  if (upstreamAt === undefined) return undefined
  const dates = upstreamAt === '' ? { publishedAt, seenAt: publishedAt } : { publishedAt: upstreamAt }
  const refusal = member.screen?.judge({ package: name, version, files: [], meta: '', ...dates })
  return refusal?.rule === 'cooldown' ? refusal : undefined
}
