/**
 * Removes a chart: DELETE /api/charts/{name}/{version}, or `DELETE /v2/{name}/manifests/{version}`. In other OCI repositories the latter only
 * removes a tag; here it would leave the chart in index.yaml.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { VERSION_HEADER } from '../oci/failure.js'
import { manifestPath } from '../oci/name.js'
import { removeManifest, removeVersion } from '../oci/remove-manifest.js'
import { restoredWith } from '../oci/restored.js'
import { chartIn } from './entry.js'
import type { ChartKey } from './name.js'
import { tagOf } from './version.js'

export async function removeChart(call: RouteCall<ChartKey>): Promise<Reply> {
  const { name, version } = call.params
  const digests = await manifestsOf(call.repository, name, (chart) => chart === version)
  if (digests.length === 0)
    throw new RegistryError('missing', `There is no chart ${name} ${version} in ${call.repository.key}`)
  for (const digest of digests) await removeVersion(call, name, digest)
  await call.indexed()
  return json({ deleted: true }, 200, { 'cache-control': 'no-store' })
}

export async function removeReference(call: RouteCall<{ name: string; reference: string }>): Promise<Reply> {
  const { name, reference } = call.params
  const digests = await manifestsOf(call.repository, name, (version) => tagOf(version) === reference)
  if (digests.length === 0) return removeManifest(call)
  for (const digest of digests) await removeVersion(call, name, digest)
  return empty(202, VERSION_HEADER)
}

/** The same chart may have had several manifests (store.ts). */
async function manifestsOf(
  repository: Repository,
  name: string,
  isMeant: (version: string) => boolean,
): Promise<string[]> {
  const digests: string[] = []
  for await (const { version, meta } of repository.versions(name)) {
    const chart = chartIn(meta)
    if (chart && isMeant(chart.version)) digests.push(version)
  }
  return digests
}

/** A chart can be restored by any of its files. */
export async function restoredWithChart(repository: Repository, file: FileRecord): Promise<Step[]> {
  const manifest = await repository.target?.restorable(manifestPath(file.package, file.version))
  return manifest ? restoredWith(repository, manifest) : []
}
