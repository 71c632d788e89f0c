/**
 * Publishes a chart, after its blobs and its manifest are stored. A version means one archive for ever, unless the repository allows
 * overwriting. The same archive may get another manifest, when a client packs it anew for OCI or adds a provenance file; the classic files
 * then move to the newer manifest.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage, type PackageChange } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { blobsOf } from '../oci/name.js'
import { checkReferences, type PushedManifest, storeManifest, tagSteps } from '../oci/put-manifest.js'
import { chartEntryOf } from './entry.js'
import type { ChartMetadata } from './metadata.js'
import { archivePath, provenancePath } from './name.js'

export interface PublishedChart {
  metadata: ChartMetadata
  archive: StoredBlob
  provenance: StoredBlob | undefined
  manifest: Omit<PushedManifest, 'isByDigest'>
}

export async function publishChart(call: RouteCall<unknown>, chart: PublishedChart): Promise<void> {
  const { name } = chart.metadata
  const manifest = await storeManifest(call, chart.manifest)
  await changePackage(call, name, () => changeFor(call, chart, manifest), [blobsOf(name)])
  // Scripts publish a chart, run `helm repo update` against any node, and expect to find it.
  await call.indexed()
}

async function changeFor(
  call: RouteCall<unknown>,
  { metadata, archive, provenance, manifest }: PublishedChart,
  stored: RecordedFile,
): Promise<PackageChange | undefined> {
  const { repository } = call
  const { name, digest: version, document, bytes, tags } = manifest
  const path = archivePath(metadata)
  const before = await repository.file(path)
  refuseOtherBytes(call.target().record, metadata, before, archive)
  if (before?.version === version) {
    const steps = await tagSteps(call, manifest)
    return steps.length === 0 ? undefined : { steps }
  }
  const { revived, present } = await checkReferences(call, name, document)
  const archives = [held(path, archive)]
  const beside = provenance ? [held(provenancePath(metadata), provenance)] : []
  const meta = chartEntryOf(document, bytes.length, metadata)
  const publishedAt = before?.digest === archive.digest ? before.publishedAt : call.target().now()
  const published: Step = (await repository.version(name, version))
    ? { kind: 'add', package: name, version, files: [...archives, ...beside] }
    : {
        kind: 'publish',
        manifest: { package: name, version, files: [...archives, stored, ...beside], meta, publishedAt },
      }
  const tagged = tags.map((tag): Step => ({ kind: 'tag', package: name, tag, version }))
  return { steps: [...revived, ...(await withdrawals(repository, before)), published, ...tagged], present }
}

/** Frees the paths of the chart, which belong to its previous manifest. */
async function withdrawals(repository: Repository, archive: FileRecord | undefined): Promise<Step[]> {
  if (!archive) return []
  const { package: name, version, path } = archive
  const { files = [] } = (await repository.version(name, version)) ?? {}
  return files
    .filter((file) => file.path.startsWith(path))
    .map((file): Step => ({ kind: 'withdraw', package: name, version, path: file.path }))
}

/** Throws `conflict` for a version that has another archive, unless the repository allows overwriting. */
export function refuseOtherBytes(
  { redeploy, key }: RepositoryRecord,
  { name, version }: ChartMetadata,
  before: FileRecord | undefined,
  { digest }: StoredBlob,
): void {
  if (!before || before.digest === digest || redeploy) return
  throw new RegistryError('conflict', `The chart ${name} ${version} is already in ${key}, with other bytes`, {
    code: 'version_taken',
  })
}

function held(path: string, { digest, size, root, hashes }: StoredBlob): RecordedFile {
  return { path, digest, size, root, hashes }
}
