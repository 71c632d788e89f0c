/** Sends the signed manifest of an export. `cairn export` then downloads the files that it names. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API, seenMembers } from '../../../protocol/rest/api/reads.js'
import { repositoryJson } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches, matchesAny } from '../../../protocol/runtime/glob.js'
import { deltasShape, type ExportedRepository, type ExportHead } from '../../../protocol/stores/export/manifest.js'
import { numberAt } from './changes.js'
import { type ExportParts, manifestBytes } from './manifest-lines.js'

interface ExportEndpointParts extends ExportParts {
  nowMs: () => number
}

const globs = z
  .array(
    z
      .string()
      .min(1)
      .max(1024)
      .regex(/^[^\0]*$/),
  )
  .max(1000)
  .default([])
const time = z.iso.datetime({ offset: true })
const earlier = z.strictObject({ fleet: z.string().max(64), epoch: z.int(), number: z.int().nonnegative(), at: time })

export function exportEndpoint(parts: ExportEndpointParts) {
  const { metadata, pool, signing, nowMs } = parts
  return endpoint({
    name: 'export.create',
    method: 'POST',
    path: `${API}/export`,
    summary: 'The signed manifest of all versions that you may read, as lines of JSON',
    access: 'authenticated',
    body: z.strictObject({
      repositories: globs.meta({ description: 'Keys or globs. Default: all' }),
      packages: globs.meta({ description: 'Names or globs. Default: all' }),
      since: z
        .union([time, earlier])
        .optional()
        .meta({ description: 'Only changes after a moment, or after the export whose first line has these fields' }),
      without_imported: z
        .boolean()
        .default(false)
        .meta({ description: 'Leave out versions that imports have brought' }),
      deltas: deltasShape.optional().meta({
        description: 'Name a base for each large file. `crossed` has the fingerprints of the files in earlier exports',
      }),
    }),
    reply: 'raw',
    handle: async ({ body, principal, request, note }) => {
      const { fleet } = signing.publicKeys
      const { epoch, number } = metadata.head
      const repositories = selected(parts, principal, body.repositories)
      const after = typeof body.since === 'object' ? body.since : undefined
      if (after && (after.fleet !== fleet || after.epoch !== epoch || after.number > number))
        throw new RegistryError('conflict', 'The earlier export is of another registry, or from before a restore')
      const moment = typeof body.since === 'string' ? body.since : undefined
      const since = moment === undefined ? (after?.number ?? 0) : await numberAt(pool, moment)
      const head: ExportHead = {
        kind: 'export',
        layout: body.deltas ? 2 : 1,
        fleet,
        at: new Date(nowMs()).toISOString(),
        epoch,
        number,
        since: moment === undefined ? after && { at: after.at, number: since } : { at: moment },
        packages: body.packages,
        repositories: repositories.map((record) => describe(parts, principal, record)),
        deltas: body.deltas,
      }
      note.repositories = repositories.length
      return {
        status: 200,
        headers: { 'content-type': 'application/jsonl', 'cache-control': 'no-store' },
        body: manifestBytes(parts, {
          head,
          since,
          repositories,
          principal,
          withoutImported: body.without_imported,
          signal: request.signal,
        }),
      }
    },
  })
}

/** Throws `missing` for a glob that matches nothing. An export follows the log, which does not have the versions of snapshots. */
function selected({ metadata, gate }: ExportEndpointParts, principal: Principal, keys: string[]): RepositoryRecord[] {
  const all = metadata.repositories().filter((record) => gate.sees(principal, record))
  const named = all.find(({ key, snapshot }) => snapshot && keys.includes(key))
  if (named) throw new RegistryError('invalid', `${named.key} is a snapshot, which cannot be exported`)
  const seen = all.filter(({ snapshot }) => !snapshot)
  const unknown = keys.find((glob) => !seen.some(({ key }) => matches(glob, key)))
  if (unknown !== undefined) throw noRepository(unknown)
  return seen.filter(({ key }) => keys.length === 0 || matchesAny(keys, key))
}

function describe(parts: ExportEndpointParts, principal: Principal, record: RepositoryRecord): ExportedRepository {
  const { key, name, description, format, repo_type, is_public, allow_redeploy, upstream_url, members, created_at } =
    repositoryJson(record, {
      origin: '',
      inspects: parts.gate.decide(principal, 'audit', record).allowed,
      members: seenMembers(parts, principal, record).map(({ member_key }) => member_key),
    })
  const { settings, type, publishTo, mergesUpstreams = false } = record
  return {
    key,
    name,
    description,
    format,
    repo_type,
    is_public,
    allow_redeploy,
    settings,
    upstream_url,
    members,
    ...(type === 'virtual' && { merge_remote_members: mergesUpstreams }),
    ...(publishTo && members.includes(publishTo) && { publish_to: publishTo }),
    created_at,
  }
}
