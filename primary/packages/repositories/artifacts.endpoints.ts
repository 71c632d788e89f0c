/**
 * REST endpoints that write artifacts. A PUT behaves like an upload on the format's own route, with the same checks. Deleting
 * a file removes its whole version. The version can be restored for a set number of days, and its paths accept only the same
 * bytes again.
 */

import { z } from 'zod'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { FileRecord, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { propertyChanges, readProperties, writeProperties } from '../../../protocol/contract/records/properties.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { encodePath } from '../../../protocol/http/path.js'
import { json, type Reply } from '../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl, withRequestView } from '../../../protocol/http/request.js'
import { wholeVersionTarget } from '../../../protocol/registry/access/denied-files.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { noFile, requireFile } from '../../../protocol/registry/access/visible-files.js'
import { changePackage } from '../../../protocol/registry/kinds/change-package.js'
import { QUARANTINE_HEADER } from '../../../protocol/registry/serving/quarantine-notice.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { artifactJson, artifactShape, propertiesShape, repositoryUrl } from '../../../protocol/rest/shapes/records.js'
import { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matchesWithExceptions } from '../../../protocol/runtime/glob.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { immutableTag } from '../../../protocol/stores/metadata/reduce.js'
import type { PublishTarget } from '../../../protocol/stores/publish-target.js'
import { sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import type { Downloads, StatisticsQuery } from './downloads.js'
import { type RestoreParts, restoreVersion } from './restore.js'

export interface ArtifactsOptions extends Pick<RestoreParts, 'pool'> {
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
  open: (record: RepositoryRecord, principal: Principal) => Repository
  registry: Pick<Registry, 'writable' | 'members'>
  /** Handles a request below /repository/ as if it came from the format's own client (`Registry.handle`). */
  formatRoute: (request: HttpRequest) => Promise<Reply> | Reply | undefined
  downloads: Downloads
  /** Number of days during which a removed artifact can be restored. */
  restoreDays: number
  nowMs: () => number
}

export function artifactEndpoints(options: ArtifactsOptions) {
  return [...fileEndpoints(options), ...propertyEndpoints(options)]
}

function fileEndpoints({ pool, metadata, gate, formats, registry, formatRoute, restoreDays, nowMs }: ArtifactsOptions) {
  return [
    endpoint({
      name: 'artifacts.put',
      method: 'PUT',
      path: `${API}/repositories/{key}/artifacts/{path*}`,
      summary: "Stores a file under the rules of the repository's format and returns its metadata",
      access: { repository: 'write', isHandedOn: true },
      body: 'stream',
      reply: 'raw',
      status: 201,
      handle: async ({ repository, params, request }) => {
        const reply = await formatRoute(redirected(request, repositoryUrl('', params.key), params.path))
        if (!reply) throw new RegistryError('missing', `There is nothing at ${params.path}`)
        // Any reply but success (a refusal, or a resumable upload that expects more data) goes to the client unchanged.
        if (reply.status !== 200 && reply.status !== 201) return reply
        const file = await recorded(metadata, repository, params.path)
        const held = reply.headers?.[QUARANTINE_HEADER]
        const headers = { 'cache-control': 'no-store', ...(held === undefined ? {} : { [QUARANTINE_HEADER]: held }) }
        return json(artifactJson(repository.key, file, siteUrl(request)), reply.status, headers)
      },
    }),
    endpoint({
      name: 'artifacts.delete',
      method: 'DELETE',
      path: `${API}/repositories/{key}/artifacts/{path*}`,
      summary:
        'Removes the version that the file belongs to. It can be restored for some days, and its paths accept only the same bytes again',
      access: { repository: 'delete' },
      reply: 'empty',
      handle: async ({ repository, params, principal }) => {
        const format = formats.find(({ name }) => name === repository.format)
        const opened = registry.writable(repository, principal)
        const target = wholeVersionTarget({ gate, metadata }, principal, targetOf(opened), 'delete')
        const { package: name } = await recorded(metadata, repository, params.path)
        await changePackage({ repository: opened, principal, target: () => target }, name, async () => {
          const file = await recorded(metadata, repository, params.path)
          await refuseIfImmutable(repository, metadata, file)
          const own: Step = { kind: 'remove', package: file.package, version: file.version }
          const others = (await format?.removedWith?.(opened, file)) ?? []
          return { steps: [...others, own], isLocked: format?.removedWith !== undefined }
        })
      },
    }),
    endpoint({
      name: 'artifacts.restore',
      method: 'POST',
      path: `${API}/repositories/{key}/artifacts/{path*}/restore`,
      summary: 'Restores a recently removed version, or a file that was deleted from its version',
      access: { repository: 'write' },
      reply: artifactShape,
      handle: async ({ repository, params, principal, request }) => {
        const parts = { pool, metadata, formats, restoreDays, nowMs }
        const opened = registry.writable(repository, principal)
        const target = wholeVersionTarget({ gate, metadata }, principal, targetOf(opened), 'write')
        await restoreVersion(parts, opened, params.path, principal, target)
        return artifactJson(repository.key, await recorded(metadata, repository, params.path), siteUrl(request))
      },
    }),
  ]
}

function propertyEndpoints(options: ArtifactsOptions) {
  const { open, downloads } = options
  return [
    endpoint({
      name: 'artifacts.update',
      method: 'PATCH',
      path: `${API}/repositories/{key}/artifacts/{path*}`,
      summary: 'Changes the properties of the version that the file belongs to',
      access: { repository: 'write' },
      body: z.strictObject({ properties: propertyChanges }),
      reply: z.object({ properties: propertiesShape }),
      handle: async ({ repository, params, body, principal }) => {
        const opened = open(repository, principal)
        const { package: name, version } = await requireFile(opened, params.path)
        return { properties: await amend(opened, name, version, principal, body.properties) }
      },
    }),
    endpoint({
      name: 'statistics.get',
      method: 'GET',
      path: `${API}/repositories/{key}/statistics`,
      summary: 'Returns download counts of a repository, or of one file in it, as far as you may see the files',
      access: { repository: 'look' },
      query: z.strictObject({
        path: z.string().max(4096).optional(),
        days: z.coerce.number().int().min(1).max(366).default(30),
      }),
      reply: statisticsShape,
      handle: async ({ repository, principal, query }) => {
        const members = countedMembers(options, repository, principal)
        const { total, lastAt, days, top } = await downloads.statistics(repository.scope, { ...query, members })
        return { total, last_download_at: lastAt ?? null, days, top }
      },
    }),
  ]
}

/**
 * Downloads through a virtual repository are counted by path alone, and stay when a member is taken out. So only auditors get all of them,
 * and others those of paths in the members that they may see. A path counts also if a hidden member has it too, since a gap would reveal that.
 * The files of a snapshot are found in its source, whose rights it has.
 */
function countedMembers(
  { gate, registry }: ArtifactsOptions,
  repository: RepositoryRecord,
  principal: Principal,
): StatisticsQuery['members'] {
  if (repository.type !== 'virtual') return undefined
  const all = registry.members(repository).map(({ record }) => record)
  const seen = all.filter((record) => gate.maySeeMetadata(principal, record))
  const seesAll = seen.length === all.length
  if (seesAll && gate.mayAudit(principal)) return undefined
  // The indexes of the virtual repository itself are about all members.
  return (seesAll ? [repository, ...all] : seen).flatMap((record) => [record.scope, sourceScope(record)])
}

/** Throws if an immutable tag names the version. */
export async function refuseIfImmutable(
  { scope, immutableTags = [] }: RepositoryRecord,
  metadata: Metadata,
  file: VersionKey,
): Promise<void> {
  if (immutableTags.length === 0) return
  for (const [tag, version] of Object.entries(await metadata.tags(scope, file.package)))
    if (version === file.version && matchesWithExceptions(immutableTags, tag)) throw immutableTag(file.package, tag)
}

async function amend(
  repository: Repository,
  name: string,
  version: string,
  by: Principal,
  changes: Record<string, string | null>,
): Promise<Record<string, string>> {
  const target = targetOf(repository)
  let meta = ''
  await changePackage({ repository, principal: by, target: () => target }, name, async () => {
    const found = await repository.version(name, version)
    if (!found) throw new RegistryError('missing', 'It was removed meanwhile')
    meta = writeProperties(found.meta, changes)
    return { steps: [{ kind: 'amend', package: name, version, meta }] }
  })
  return readProperties(meta)
}

/** Finds a file in a writable repository, regardless of the repository's rules for reading. Throws `missing`. */
async function recorded(metadata: Metadata, { key, scope }: RepositoryRecord, path: string): Promise<FileRecord> {
  const file = await metadata.file(scope, path)
  if (!file) throw noFile(key, path)
  return file
}

/** Copies a request for another path. */
function redirected(request: HttpRequest, base: string, path: string): HttpRequest {
  return withRequestView(request, { path: `${base}/${encodePath(path)}` })
}

function targetOf(repository: Repository): PublishTarget {
  if (!repository.target)
    throw new RegistryError('unsupported', `${repository.key} is not a repository that can be written to`, {
      code: 'not_writable',
    })
  return repository.target
}
