/** Files that an upstream's listing dates later than their version, such as a wheel that was added to an old release. Each has its own age. */
import type { PackageFile } from '../../../contract/records/files.js'
import type { VersionRecord } from '../../../contract/records/packages.js'
import type { JudgedVersion, VersionRefusal } from '../../../format/reason.js'

const NONE: ReadonlyMap<PackageFile, VersionRefusal> = new Map()

/** The refused files of a version that is allowed itself. */
export function withheldFiles(
  version: VersionRecord,
  judge: (version: JudgedVersion) => VersionRefusal | undefined,
): ReadonlyMap<PackageFile, VersionRefusal> {
  const judgeAt = (publishedAt: string) => judge({ ...version, publishedAt, seenAt: version.seenAt && publishedAt })
  const newest = version.files.map(dateOf).sort().at(-1) ?? ''
  // Most files follow their version within seconds, so one verdict usually covers all of them.
  if (newest === '' || !judgeAt(newest)) return NONE
  return new Map(
    version.files.flatMap((file) => {
      const refusal = dateOf(file) === '' ? undefined : judgeAt(dateOf(file))
      return refusal ? [[file, refusal] as const] : []
    }),
  )
}

function dateOf(file: PackageFile): string {
  return ('offered' in file && file.publishedAt) || ''
}
