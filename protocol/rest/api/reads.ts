/**
 * The endpoints that the primary and every node answer in the same way, even while cut off: repositories, artifacts, search, the current
 * user. They only read replicated data.
 */

import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import { readProperties } from '../../contract/records/properties.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { guideKindOf, mirroredSiteOf } from '../../format/client-lines.js'
import type { Format } from '../../format/format.js'
import { snippetText } from '../../format/guide-text.js'
import { ownFormatName } from '../../format/own-name.js'
import { siteUrl } from '../../http/request.js'
import type { Gate } from '../../registry/access/gate.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { requireDownload, requireFile, visibleFiles } from '../../registry/access/visible-files.js'
import { after, limit, pageFrom, pageOf, pageQuery } from '../shapes/page.js'
import {
  artifactDetailShape,
  artifactJson,
  artifactShape,
  memberList,
  type memberShape,
  repositoryJson,
  repositoryList,
  repositoryShape,
  repositoryUrl,
  snippetList,
  tokenJson,
  tokenShape,
} from '../shapes/records.js'
import { givenRepositoryType } from '../shapes/repository-type.js'
import { accessEndpoints } from './access.js'
import { advisoryReads } from './advisories.js'
import { compareEndpoint } from './compare.js'
import { contentsEndpoint } from './contents.js'
import { endpoint } from './endpoint.js'
import { explainEndpoint } from './explain-endpoint.js'
import { foldersEndpoint } from './folders.js'
import { formatsEndpoint, guideEndpoint } from './guide.js'
import { lockEndpoints } from './locks.js'
import { packageSearchEndpoints } from './package-search.js'
import { packageEndpoints } from './packages.js'
import { placesEndpoint } from './places.js'
import type { ReadOptions } from './read-options.js'
import { searchArtifacts, searchQuery } from './search.js'

export const API = '/api/v1'

export function readEndpoints(reads: ReadOptions) {
  return [
    ...repositoryReads(reads),
    ...artifactReads(reads),
    foldersEndpoint(reads),
    contentsEndpoint(reads),
    compareEndpoint(reads),
    placesEndpoint(reads),
    ...otherReads(reads),
    guideEndpoint(reads),
    formatsEndpoint(reads),
    ...accessEndpoints(reads.metadata, reads.gate),
    ...lockEndpoints(reads),
    ...packageEndpoints(reads),
    ...advisoryReads(reads),
    ...packageSearchEndpoints(reads),
  ]
}

function repositoryReads(reads: ReadOptions) {
  const { metadata, gate, usage } = reads
  return [
    endpoint({
      name: 'repositories.list',
      method: 'GET',
      path: `${API}/repositories`,
      summary: 'Repositories that you may see',
      access: 'anyone',
      query: pageQuery.extend({
        format: z.string().max(64).optional(),
        repo_type: givenRepositoryType.optional(),
        name: z.string().max(1024).optional().meta({ description: 'A part of the key' }),
      }),
      reply: repositoryList,
      handle: async ({ query, principal, request }) => {
        const part = query.name?.toLowerCase() ?? ''
        // A repository may have the format of a module that this machine has not loaded.
        const named = [query.format, ownFormatName(reads.formats, query.format)]
        const seen = metadata
          .repositories()
          .filter(
            ({ format, type }) =>
              named.some((name) => (name ?? format) === format) && (query.repo_type ?? type) === type,
          )
          .filter(({ key }) => key.toLowerCase().includes(part))
          .filter((record) => gate.sees(principal, record))
        const { items, next } = pageFrom(seen, (record) => record.key, query)
        return {
          items: items.map((record) =>
            repositoryJson(record, {
              origin: siteUrl(request),
              inspects: inspects(gate, principal, record),
              mirroredSite: mirroredSiteOf(record, reads.formats),
              members: seenMembers(reads, principal, record).map(({ member_key }) => member_key),
            }),
          ),
          next,
        }
      },
    }),
    endpoint({
      name: 'repositories.get',
      method: 'GET',
      path: `${API}/repositories/{key}`,
      summary: 'One repository',
      access: { repository: 'see' },
      reply: repositoryShape,
      handle: async ({ repository, principal, request }) => ({
        ...repositoryJson(repository, {
          origin: siteUrl(request),
          usedBytes: gate.maySeeMetadata(principal, repository) ? await usage?.(repository.scope) : undefined,
          inspects: inspects(gate, principal, repository),
          mirroredSite: mirroredSiteOf(repository, reads.formats),
          members: seenMembers(reads, principal, repository).map(({ member_key }) => member_key),
        }),
        ...(reads.holds?.(repository) === false && { is_held: false as const }),
      }),
    }),
    explainEndpoint(reads),
    endpoint({
      name: 'members.list',
      method: 'GET',
      path: `${API}/repositories/{key}/members`,
      summary: 'Members of a virtual repository that you may see, first wins',
      access: { repository: 'see' },
      reply: memberList,
      handle: async ({ repository, principal }) => ({
        items: seenMembers(reads, principal, repository),
      }),
    }),
  ]
}

function artifactReads({ gate, metadata, formats, open, file: fileReply, downloads }: ReadOptions) {
  return [
    endpoint({
      name: 'artifacts.list',
      method: 'GET',
      path: `${API}/repositories/{key}/artifacts`,
      summary: 'Files of a repository, in byte order of their paths',
      access: { repository: 'see' },
      query: z.strictObject({ prefix: z.string().max(4096).optional(), after, limit }),
      reply: pageOf(artifactShape),
      handle: async ({ repository, principal, query, request }) => {
        refuseStale(gate, repository)
        const may = (path: string) => gate.maySeeMetadata(principal, repository, path)
        const allowedPrefixes = gate.allowedPrefixes(principal, repository)
        const page = { ...query, allowedPrefixes, signal: request.signal }
        const { files, next } = await visibleFiles(open(repository, principal), page, may)
        return { items: files.map((file) => artifactJson(repository.key, file, siteUrl(request))), next }
      },
    }),
    endpoint({
      name: 'artifacts.get',
      method: 'GET',
      path: `${API}/repositories/{key}/artifacts/{path*}`,
      summary: 'What is known about one file',
      access: { repository: 'look' },
      reply: artifactDetailShape,
      handle: async ({ repository, principal, params, request }) => {
        const opened = open(repository, principal)
        const file = await requireFile(opened, params.path)
        const version = await opened.version(file.package, file.version)
        return {
          ...artifactJson(repository.key, file, siteUrl(request)),
          properties: readProperties(version?.meta ?? ''),
          download_count: (await downloads?.(repository.scope, file.path)) ?? null,
        }
      },
    }),
    endpoint({
      name: 'artifacts.download',
      method: 'GET',
      path: `${API}/repositories/{key}/download/{path*}`,
      summary: 'The bytes of one file; ranges and conditions apply',
      access: { repository: 'read' },
      reply: 'raw',
      handle: async ({ repository, principal, params, request }) => {
        const opened = open(repository, principal)
        return fileReply(
          opened,
          await requireDownload({ gate, metadata, formats }, principal, opened, params.path),
          request,
          principal,
        )
      },
    }),
  ]
}

function otherReads(reads: ReadOptions) {
  const { metadata, gate, formats } = reads
  return [
    endpoint({
      name: 'auth.me',
      method: 'GET',
      path: `${API}/auth/me`,
      summary: 'Shows the account as which the registry sees you',
      access: 'anyone',
      reply: z.object({
        username: z.string(),
        is_anonymous: z.boolean(),
        is_admin: z.boolean(),
        email: z.string(),
        groups: z.array(z.string()),
        token: tokenShape.nullable(),
      }),
      handle: async ({ principal: { name, user, token } }) => ({
        username: name,
        is_anonymous: user === undefined,
        is_admin: user?.admin ?? false,
        email: user?.email ?? '',
        groups: user?.groups ?? [],
        token: token && token.use !== 'session' ? tokenJson(token) : null,
      }),
    }),
    endpoint({
      name: 'search.artifacts',
      method: 'GET',
      path: `${API}/search/artifacts`,
      summary: 'Files by name, version, path or checksum in all repositories that you may read',
      access: 'anyone',
      query: searchQuery,
      reply: pageOf(artifactShape).extend({
        progress: z
          .object({ done: z.number(), total: z.number() })
          .optional()
          .meta({ description: 'With `partial`: the repositories that are searched, if the page has ended early' }),
      }),
      handle: async ({ query, principal, request }) => {
        const { found, ...rest } = await searchArtifacts(reads, principal, query, request.signal)
        return { items: found.map(({ key, file }) => artifactJson(key, file, siteUrl(request))), ...rest }
      },
    }),
    endpoint({
      name: 'snippets.list',
      method: 'GET',
      path: `${API}/snippets`,
      summary: 'Lines that point each client at the repositories that you may see',
      access: 'anyone',
      query: pageQuery,
      reply: snippetList,
      handle: async ({ principal, request, query }) => {
        const seen = metadata.repositories().filter((record) => gate.sees(principal, record))
        const { items, next } = pageFrom(seen, (record) => record.key, query)
        return { items: items.map((record) => snippetOf(record, formats, siteUrl(request))), next }
      },
    }),
  ]
}

/** Also used by the console. The snippet is '' if this program does not know the format. */
export function snippetOf(record: RepositoryRecord, formats: readonly Format[], origin: string) {
  const url = repositoryUrl(origin, record.key)
  const format = formats.find(({ name }) => name === record.format)
  return {
    key: record.key,
    format: record.format,
    url,
    snippet: format
      ? snippetText(format, {
          base: url,
          key: record.key,
          ...guideKindOf(record),
          mirroredSite: mirroredSiteOf(record, formats),
        })
      : '',
  }
}

/** The members of a virtual repository that the principal may see. */
export function seenMembers(
  { metadata, gate }: Pick<ReadOptions, 'metadata' | 'gate'>,
  principal: Principal,
  { members, priorities }: RepositoryRecord,
): z.input<typeof memberShape>[] {
  return members.flatMap((member_key, i) => {
    const member = metadata.repository(member_key)
    return member && gate.sees(principal, member) ? [{ member_key, priority: priorities?.[i] ?? i + 1 }] : []
  })
}

/** Whether the repository's upstream and rules are shown to the principal. */
function inspects(gate: Gate, principal: Principal, record: RepositoryRecord): boolean {
  return gate.decide(principal, 'audit', record).allowed
}
