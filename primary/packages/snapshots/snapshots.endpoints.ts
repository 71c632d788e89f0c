/** Takes and lists the snapshots of a repository. A snapshot is a repository, so only system administrators create one. */
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { repositoryUrl } from '../../../protocol/rest/shapes/records.js'
import { snapshotList, snapshotShape } from '../../../protocol/rest/shapes/snapshots.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { hasHadScope } from '../../../protocol/stores/metadata/restored-repository.js'
import { snapshotTime } from '../../../protocol/stores/snapshots/snapshot.js'
import type { TakeSnapshot } from './take.js'

export function snapshotEndpoints(parts: {
  takeSnapshot: TakeSnapshot
  members: (record: RepositoryRecord) => readonly { record: RepositoryRecord }[]
  metadata: Metadata
  gate: Gate
}) {
  const { metadata, gate } = parts
  const json = (record: RepositoryRecord, request: HttpRequest): z.input<typeof snapshotShape> => ({
    key: record.key,
    description: record.description,
    created_at: record.createdAt,
    url: repositoryUrl(siteUrl(request), record.key),
    time: snapshotTime(record.createdAt),
    has_upstream: parts.members(record).some((member) => member.record.type === 'remote'),
  })
  return [
    endpoint({
      name: 'snapshots.create',
      method: 'POST',
      path: `${API}/repositories/{key}/snapshots`,
      summary: 'Keeps what the repository offers at this moment, as a read-only repository with the given name',
      access: 'administrator',
      body: z.strictObject({ name: z.string().min(1).max(200), description: z.string().max(4000).optional() }),
      reply: snapshotShape,
      status: 201,
      handle: async ({ params, body: { name, description }, principal, request, response, note }) => {
        const source = metadata.repository(params.key)
        if (!source) throw noRepository(params.key)
        note.created = name
        const { record, warning } = await parts.takeSnapshot(source, { key: name, description }, principal.name)
        response.headers.location = `${API}/repositories/${record.key}`
        return { ...json(record, request), ...(warning !== undefined && { warning }) }
      },
    }),
    endpoint({
      name: 'snapshots.list',
      method: 'GET',
      path: `${API}/repositories/{key}/snapshots`,
      summary: 'The snapshots of a repository, the oldest first',
      access: { repository: 'see' },
      query: pageQuery,
      reply: snapshotList,
      handle: async ({ repository, principal, query, request }) => {
        const placeOf = ({ createdAt, key }: RepositoryRecord) => `${createdAt} ${key}`
        const own = metadata
          .repositories()
          .filter(
            ({ snapshot }) =>
              snapshot && hasHadScope(repository, snapshot.source.scope) && snapshot.partOf === undefined,
          )
          .filter((record) => gate.sees(principal, record))
          .sort((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1))
        const { items, next } = pageFrom(own, placeOf, query)
        return { items: items.map((record) => json(record, request)), next }
      },
    }),
  ]
}
