/**
 * Stored files that no section of their upstream lists. Old lock files still get them, so they count among the versions of their package
 * for the REST API, the console and explanations. Outlines leave them out, as the upstream does.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { OfferedVersion, ReadableListing } from '../../contract/records/listing.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

const PAGE = 1000

export async function unlistedFiles(
  metadata: Pick<Metadata, 'files'>,
  scope: string,
  name: string,
  listing: ReadableListing,
): Promise<FileRecord[]> {
  const unlisted: FileRecord[] = []
  for (let after: string | undefined; ;) {
    const page = await metadata.files(scope, { prefix: `${name}/`, limit: PAGE, ...(after && { after }) })
    unlisted.push(...page.filter((file) => file.package === name && !listing.owner(file.path)))
    if (page.length < PAGE) return unlisted
    after = page.at(-1)?.path
  }
}

/** Listed versions keep their dates and entries. The others have no entry, and are as old as their oldest file. */
export function withUnlisted(listed: readonly OfferedVersion[], files: readonly FileRecord[]): OfferedVersion[] {
  const versions = new Map(listed.map((one) => [one.version, one]))
  for (const file of files.toSorted((a, b) => dateOf(a).localeCompare(dateOf(b)))) {
    const { version, path, digest, upstreamAt = '' } = file
    const known: OfferedVersion = versions.get(version) ?? {
      version,
      publishedAt: dateOf(file),
      ...(upstreamAt === '' && { seenAt: file.publishedAt, dateLookup: 'none' }),
      files: [],
      meta: '{}',
    }
    const joined = upstreamAt > known.publishedAt && { publishedAt: upstreamAt }
    versions.set(version, {
      ...known,
      files: [...known.files, { path, offered: true, isUnlisted: true, promised: { sha256: digest }, ...joined }],
    })
  }
  return [...versions.values()].sort((a, b) => a.publishedAt.localeCompare(b.publishedAt))
}

/** Whether the upstream lists the path among these files of a version. */
export function listsFile(files: readonly PackageFile[], path: string): boolean {
  return files.some((one) => one.path === path && !('isUnlisted' in one))
}

function dateOf({ upstreamAt, publishedAt }: FileRecord): string {
  return upstreamAt || publishedAt
}
