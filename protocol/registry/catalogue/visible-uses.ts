/**
 * Sizes and downloads of packages in which a principal may see some files only. They are added up from these files, since the sums that are
 * kept for packages include the others.
 */

import type { RecordedFile } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import { membersOf } from '../../format/repository.js'
import { readVisible } from '../access/visible-files.js'
import type { PackageUses, SizeAndDownloads } from './uses.js'
import type { CatalogueView } from './view.js'

/** More files are not added up for a list. */
const MOST = 200_000

type CountedFile = Pick<FileRecord, 'package' | 'path' | 'size'>

/** The sums of all packages whose names begin with `prefix`. undefined: there are too many files. */
export async function visibleUses(
  view: CatalogueView,
  uses: PackageUses,
  prefix: string,
): Promise<Map<string, SizeAndDownloads> | undefined> {
  const sums = new Map<string, SizeAndDownloads>()
  const { allowedPrefixes } = view
  let count = 0
  for await (const files of readVisible(view.repository, { allowedPrefixes }, (path) => view.maySeeMetadata(path))) {
    count += files.length
    if (count > MOST) return undefined
    const isWanted = ({ package: name }: FileRecord) => !name.endsWith('/') && packageOf(view, name).startsWith(prefix)
    await add(view, uses, files.filter(isWanted), sums)
  }
  return sums
}

/** The sums of one package. */
export async function visibleUse(view: CatalogueView, uses: PackageUses, name: string): Promise<SizeAndDownloads> {
  const files: CountedFile[] = []
  for (const recorded of view.format?.parts?.namesOf(name) ?? [name])
    for await (const version of view.repository.versions(recorded))
      for (const file of version.files)
        if ('size' in file && view.maySeeMetadata(file.path))
          files.push({ package: recorded, path: file.path, size: (file as RecordedFile).size })
  const sums = new Map<string, SizeAndDownloads>()
  await add(view, uses, files, sums)
  return sums.get(name) ?? { bytes: 0, downloads: 0 }
}

async function add(
  view: CatalogueView,
  uses: PackageUses,
  files: readonly CountedFile[],
  sums: Map<string, SizeAndDownloads>,
): Promise<void> {
  const scopes = membersOf(view.repository).map(({ record }) => record.scope)
  const downloads = await uses.ofFiles(
    scopes,
    files.map(({ path }) => path),
  )
  for (const { package: recorded, path, size } of files) {
    const name = packageOf(view, recorded)
    const sum = sums.get(name) ?? { bytes: 0, downloads: 0 }
    sum.bytes += size
    // A download of a part, such as the layer of an image, is no further download of the package.
    if (name === recorded) sum.downloads += downloads.get(path) ?? 0
    sums.set(name, sum)
  }
}

function packageOf({ format }: CatalogueView, recorded: string): string {
  return format?.parts?.packageOf(recorded) ?? recorded
}
