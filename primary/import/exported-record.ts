/** Turns a line of Cairn's own export into steps that record it as it is, whatever its format. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { PackageFile, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ExportedRecord, ExportedVersion } from '../../protocol/stores/export/manifest.js'
import type { Destination } from './destination.js'
import type { SourceItem } from './source.js'

/** Stores the files that are not here yet. */
export async function fetchRecord(
  { repository }: Destination,
  record: ExportedRecord,
  fetch: (item: SourceItem) => Promise<StoredBlob>,
): Promise<RecordedFile[]> {
  const files: RecordedFile[] = []
  for (const { path, place, size, sha256, hashes, added_at: addedAt } of record.kind === 'version'
    ? record.files
    : []) {
    const present = await repository.file(path)
    const { digest, root } =
      present?.digest === sha256 ? present : await fetch({ path, location: place, size, digests: { sha256 } })
    files.push({ path, digest, size, root, hashes, ...(addedAt && { addedAt }) })
  }
  return files
}

/** Empty if the repository is as the line says. */
export async function stepsFor(
  destination: Destination,
  record: ExportedRecord,
  files: RecordedFile[],
): Promise<Step[]> {
  const { package: name } = record
  if (record.kind === 'package') return packageSteps(destination, record)
  const { version } = record
  const before = await destination.repository.version(name, version)
  if (record.kind === 'version') return versionSteps(destination, record, files, before)
  const isSame =
    before && (record.sha256 === undefined || before.files.some((file) => digestOf(file) === record.sha256))
  return isSame ? [{ kind: 'remove', package: name, version }] : []
}

async function versionSteps(
  { format, target, anyImported }: Destination,
  { package: name, version, entry: meta, published_at: exportedAt }: ExportedVersion,
  files: RecordedFile[],
  before: VersionRecord | undefined,
): Promise<Step[]> {
  const gone = before?.files.filter((file) => !files.some((one) => isSameFile(one, file))) ?? []
  const added = files.filter((file) => !before?.files.some((one) => isSameFile(one, file)))
  const key = { package: name, version }
  if (!before || (before.publishedAt !== exportedAt && gone.length + added.length > 0)) {
    // Upkeep removes parts that are older than a day and belong to no version yet.
    const isPart = format.parts !== undefined && format.parts.packageOf(name) !== name
    const publishedAt = isPart ? target.now() : exportedAt
    return [{ kind: 'publish', manifest: { ...key, files, meta, publishedAt } }]
  }
  const steps = gone.map(({ path }): Step => ({ kind: 'withdraw', ...key, path }))
  if (added.length > 0) steps.push({ kind: 'add', ...key, files: added })
  if (before.meta !== meta) steps.push({ kind: 'amend', ...key, meta })
  if (steps.length === 0 || (await anyImported.hasFiles(before.files.map(({ path }) => path)))) return steps
  throw new RegistryError('conflict', `${name} ${version} was published here, and an import never changes that`)
}

/** Throws `missing` for a tag whose version did not come. The notes of a package that people have changed here stay. */
async function packageSteps(
  { repository, anyImported }: Destination,
  { package: name, tags, notes }: ExportedRecord & { kind: 'package' },
): Promise<Step[]> {
  const known = await repository.package(name)
  if (!known) return []
  const steps = Object.entries(tags).map(([tag, version]): Step => ({ kind: 'tag', package: name, tag, version }))
  if (known.meta !== notes && (known.meta === '' || (await anyImported.hasPackage(name))))
    steps.push({ kind: 'amend', package: name, version: null, meta: notes })
  return steps
}

function isSameFile(a: PackageFile, b: PackageFile): boolean {
  return a.path === b.path && digestOf(a) === digestOf(b)
}

function digestOf(file: PackageFile): string | undefined {
  return 'digest' in file ? file.digest : undefined
}
