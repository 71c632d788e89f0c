/** The endpoint behind the pages that connect clients to a repository and upload files to it. */

import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type GuideTarget, TOKEN } from '../../format/client-guide.js'
import { canConnect, clientNamesOf, guideKindOf, guidesOf, mirroredSiteOf } from '../../format/client-lines.js'
import type { Format } from '../../format/format.js'
import { stepsOf } from '../../format/guide-text.js'
import { hasTagsForVersions } from '../../format/tagged.js'
import { type HttpRequest, siteUrl } from '../../http/request.js'
import { publishMemberOf } from '../../registry/kinds/nested.js'
import { clientUrl } from '../shapes/addresses.js'
import { formatList, type formatShape, guideShape, repositoryUrl } from '../shapes/records.js'
import { endpoint } from './endpoint.js'
import { virtualOnes } from './install-source.js'
import type { ReadOptions } from './read-options.js'

type Versioning = z.output<typeof formatShape>['versioning']

export const shellParameter = z
  .enum(['posix', 'powershell'])
  .optional()
  .meta({ description: 'With powershell, the lines and paths are those for Windows. Default: posix' })

export function guideEndpoint(parts: Pick<ReadOptions, 'formats' | 'gate' | 'metadata' | 'members'>) {
  const { formats, gate, metadata } = parts
  return endpoint({
    name: 'repositories.guide',
    method: 'GET',
    path: '/api/v1/repositories/{key}/guide',
    summary: 'Lines that point each client at the repository, and the files that can be uploaded without one',
    access: { repository: 'see' },
    query: z.object({
      site: clientUrl.optional().meta({ description: 'The URL of a node, to write the lines for' }),
      shell: shellParameter,
    }),
    reply: guideShape,
    handle: async ({ repository, principal, request, query }) => {
      const format = formats.find(({ name }) => name === repository.format)
      const target = {
        ...targetOf(repository, principal, request, query.shell),
        mirroredSite: mirroredSiteOf(repository, formats),
      }
      if (query.site) target.base = repositoryUrl(query.site, repository.key)
      const receiver = publishMemberOf(repository, (key) => metadata.repository(key)) ?? repository
      const takesFiles = receiver.type === 'local' && gate.allowedPrefixes(principal, receiver, ['write']).length > 0
      const { endings, fields = [] } = (takesFiles && format?.bareFiles) || {}
      return {
        token_placeholder: TOKEN,
        clients: (format ? guidesOf(format, target) : []).map((guide) => ({
          client: guide.client,
          steps: stepsOf(guide, receiver.type === 'local' && !receiver.snapshot, target.platform).map(
            ({ file = null, ...step }) => ({
              ...step,
              file,
            }),
          ),
        })),
        has_setup: format !== undefined && canConnect(format, target.mirroredSite),
        part_of: virtualOnes(parts, repository, principal).map(({ key }) => key),
        upload: endings ? { endings: [...endings], fields: [...fields] } : null,
      }
    },
  })
}

/** The repository as the reader's clients reach it. */
export function targetOf(
  repository: RepositoryRecord,
  principal: Principal,
  request: HttpRequest,
  shell?: z.output<typeof shellParameter>,
): GuideTarget {
  const base = repositoryUrl(siteUrl(request), repository.key)
  return {
    base,
    key: repository.key,
    user: principal.user?.name ?? 'YOU',
    isPublic: repository.public,
    ...guideKindOf(repository),
    ...(shell === 'powershell' && { platform: 'win32' }),
  }
}

export function formatsEndpoint({ formats }: { formats: readonly Format[] }) {
  return endpoint({
    name: 'formats.list',
    method: 'GET',
    path: '/api/v1/formats',
    summary: 'The ecosystems that repositories can be made for',
    access: 'anyone',
    reply: formatList,
    handle: async () => ({
      items: formats.map((format) => ({
        name: format.name,
        alias: format.alias,
        title: format.title ?? format.name,
        versioning: versioningOf(format),
        clients: clientNamesOf(format),
        has_remote: format.upstream !== undefined,
        has_signed_upstreams:
          (format.upstream?.indexSets?.signed ?? format.upstream?.indexSets?.pemSigned) !== undefined,
        upstream_hint: format.upstream?.whereToFind ?? null,
        remote_settings: Object.entries(format.settings ?? {}).flatMap(
          ([name, { description, values, isForRemote }]) =>
            isForRemote ? { name, description, ...(Array.isArray(values) && { choices: [...values] }) } : [],
        ),
      })),
    }),
  })
}

function versioningOf(format: Pick<Format, 'isPlain' | 'grammar' | 'parts'>): Versioning {
  if (format.isPlain) return 'none'
  if (hasTagsForVersions(format)) return 'tags'
  return (format.grammar?.compare?.('1.0.0-pr.1', '1.0.0') ?? 0) < 0 ? 'prereleases' : 'numbers'
}
