/**
 * PUT /v2/{name}/manifests/{reference}: `helm push`. The chart's name and version are read from its archive, so that a manifest cannot
 * claim others. Manifests about charts, such as signatures, are stored as in any OCI repository.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import type { Reply } from '../../protocol/http/reply.js'
import { failure } from '../oci/failure.js'
import type { Descriptor } from '../oci/manifest.js'
import { blobPath } from '../oci/name.js'
import { copySkippedBlobs } from '../oci/other-members.js'
import {
  acceptedReply,
  checkReferences,
  type PushedManifest,
  publishManifest,
  readManifest,
} from '../oci/put-manifest.js'
import { subjectOf } from '../oci/relations.js'
import { beginUpload } from '../oci/uploads.js'
import { type ReadChart, readChart } from './archive.js'
import { ARCHIVE, CONFIG, OLD_ARCHIVE, PROVENANCE } from './artifact.js'
import { readProvenanceText } from './chart.reader.js'
import { checkProvenance } from './provenance.js'
import { publishChart } from './store.js'
import { isVersion, tagOf } from './version.js'

type ManifestCall = RouteCall<{ name: string; reference: string }>

/** The index of a repository has one list of names, so charts cannot be in folders. `helm push` begins here. */
export async function beginChartUpload(call: RouteCall<{ name: string }>): Promise<Reply> {
  const { name } = call.params
  if (name.includes('/'))
    throw failure('invalid', 'NAME_INVALID', `Charts are in no folder here: push to …/${call.repository.key}`)
  return beginUpload(call)
}

export async function putManifest(call: ManifestCall): Promise<Reply> {
  const pushed = await readManifest(call)
  const { name, document } = pushed
  await copySkippedBlobs(call, name, document.blobs)
  if (document.subject || pushed.tags.some((tag) => subjectOf(tag) !== undefined)) return publishManifest(call, pushed)
  const layers = layersOf(pushed)
  await checkReferences(call, name, document)
  const archive = await blob(call, name, layers.archive)
  const { metadata } = await inspect(call, archive)
  if (metadata.name !== name)
    throw invalid(`The chart is called ${metadata.name}, so its address must end with /${metadata.name}`)
  const tag = tagOf(metadata.version)
  const other = pushed.tags.find((each) => each !== tag && isVersion(each.replaceAll('_', '+')))
  if (other !== undefined)
    throw invalid(
      `Chart.yaml has the version ${metadata.version}, not ${other}; a version like 1.10 needs quotes there`,
    )
  const provenance = layers.provenance && (await blob(call, name, layers.provenance))
  if (provenance) {
    const signed = (await call.repository.open(provenance)).read()
    checkProvenance(
      await readProvenanceText(signed, undefined, clientOf(call.request, call.principal)),
      metadata,
      archive,
    )
  }
  const tags = [...new Set([tag, ...pushed.tags])]
  await publishChart(call, { metadata, archive, provenance, manifest: { ...pushed, tags } })
  return acceptedReply(call, pushed)
}

function layersOf({ document: { blobs, manifests } }: PushedManifest): {
  archive: Descriptor
  provenance?: Descriptor
} {
  const [config, ...layers] = blobs
  if (config?.mediaType !== CONFIG || manifests.length > 0)
    throw invalid('This repository is for Helm charts, and the manifest is not that of a chart')
  const archives = layers.filter(({ mediaType }) => mediaType === ARCHIVE || mediaType === OLD_ARCHIVE)
  const [archive] = archives
  if (!archive || archives.length > 1) throw invalid('The manifest of a chart names one archive')
  const provenance = layers.find(({ mediaType }) => mediaType === PROVENANCE)
  return provenance ? { archive, provenance } : { archive }
}

/** `checkReferences` has found the blob, which may have been removed a moment ago. */
async function blob(call: ManifestCall, name: string, { digest }: Descriptor): Promise<FileRecord> {
  const path = blobPath(name, digest)
  const found = (await call.repository.file(path)) ?? (await call.target().restorable(path))
  if (!found) throw failure('missing', 'MANIFEST_BLOB_UNKNOWN', `The blob ${digest} is not in ${name}; push it first`)
  return found
}

async function inspect({ repository }: ManifestCall, archive: FileRecord): Promise<ReadChart> {
  return readChart(await repository.open(archive))
}

function invalid(sentence: string): Error {
  return failure('invalid', 'MANIFEST_INVALID', sentence)
}
