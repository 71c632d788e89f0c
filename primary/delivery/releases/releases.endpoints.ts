/** REST endpoints that create, approve, promote and roll back releases. rights.ts decides who may do so. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  promotionShape,
  releaseList,
  releaseName,
  releaseShape,
  rollbackShape,
  versionReleasesShape,
} from '../../../protocol/rest/resources/release.js'
import { stageName } from '../../../protocol/rest/resources/stage.js'
import { afterNumber, limit } from '../../../protocol/rest/shapes/page.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { OpenReleases } from './open.js'

const MOST_VERSIONS = 1000

const versions = z
  .array(z.string().regex(/^[^\p{Cc}\p{Cs}]{1,2000}$/u, 'must name a version'))
  .min(1)
  .max(MOST_VERSIONS)
  .meta({
    description:
      'Each like npm-dev/web@1.4.0 or images-dev/shop:1.4, a repository with the path of a file, or a package URL. The repository may be left out if only one has the version',
  })
const to = stageName.optional().meta({ description: 'Default: the only stage that can come next' })
const dryRun = z.boolean().default(false).meta({ description: 'Says what would happen, and changes nothing' })
const acceptGaps = z
  .string()
  .trim()
  .regex(/^[^\p{Cc}\p{Cs}]{1,500}$/u, 'must be a reason of up to 500 characters')
  .optional()
  .meta({ description: 'For administrators: the reason for promoting although the condition on advisories is unknown' })

export function releaseEndpoints(parts: { releases: OpenReleases; metadata: Pick<Metadata, 'accessAll'> }) {
  const load = () => parts.releases.load()
  const replies = async () => new (await import('./replies.js')).ReleaseReplies(await load())
  return [
    endpoint({
      name: 'releases.list',
      method: 'GET',
      path: `${API}/releases`,
      summary: 'Lists the releases whose files you may see, the newest first',
      access: 'authenticated',
      query: z.strictObject({
        limit,
        after: afterNumber,
        stage: stageName.optional().meta({ description: 'Only those that are in this stage' }),
      }),
      reply: releaseList,
      handle: async ({ query, principal }) => (await replies()).page(query, principal),
    }),
    endpoint({
      name: 'releases.get',
      method: 'GET',
      path: `${API}/releases/{name}`,
      summary: 'Returns a release: its contents, where it is, the conditions of the next stage, and its history',
      access: 'authenticated',
      reply: releaseShape,
      handle: async ({ params, principal }) =>
        (await replies()).release(await (await load()).get(params.name, principal), principal),
    }),
    endpoint({
      name: 'version_releases.get',
      method: 'GET',
      path: `${API}/repositories/{key}/version/releases`,
      summary: 'Returns the stage of a repository, and the releases there that have a version',
      access: { repository: 'see' },
      query: z.strictObject({ package: z.string().min(1).max(1024), version: z.string().max(512).default('') }),
      reply: versionReleasesShape,
      handle: async ({ repository, query, principal }) => {
        const isStaged = parts.metadata
          .accessAll('stage')
          .some(({ repositories }) => repositories.includes(repository.key))
        // Like releases, stages are shown only to those who are logged in.
        if (!isStaged || !principal.user) return { stage: null, releases: [] }
        return (await replies()).ofVersion(repository, query, principal)
      },
    }),
    endpoint({
      name: 'releases.create',
      method: 'POST',
      path: `${API}/releases`,
      summary:
        'Creates a release from versions of one stage. Its contents never change. The same release again is answered with 200',
      access: 'authenticated',
      body: z.strictObject({
        name: releaseName.optional().meta({ description: 'Default: a name that follows from the versions' }),
        stage: stageName.optional().meta({ description: 'Default: that of the named repositories' }),
        versions,
      }),
      reply: releaseShape,
      status: 201,
      handle: async ({ body, principal, note, response }) => {
        note.created = body.name ?? ''
        const { release, isNew } = await (await load()).create(body, principal)
        note.created = release.name
        if (!isNew) response.status = 200
        return (await replies()).release(release, principal)
      },
    }),
    endpoint({
      name: 'releases.approve',
      method: 'POST',
      path: `${API}/releases/{name}/approvals`,
      summary: 'Approves a release for a stage',
      access: 'authenticated',
      body: z.strictObject({ to }),
      reply: releaseShape,
      handle: async ({ params, body, principal, note }) => {
        note.stage = body.to ?? NEXT
        const { release, stage } = await (await load()).approve(params.name, body.to, principal)
        note.stage = stage.id
        return (await replies()).release(release, principal)
      },
    }),
    endpoint({
      name: 'releases.promote',
      method: 'POST',
      path: `${API}/promotions`,
      summary:
        'Promotes a release, or versions as a release of their own: all of it or nothing, and without copying bytes',
      access: 'authenticated',
      body: z
        .strictObject({
          release: releaseName.optional(),
          versions: versions.optional(),
          to,
          dry_run: dryRun,
          accept_gaps: acceptGaps,
        })
        .refine(
          (body) => (body.release === undefined) !== (body.versions === undefined),
          'Name either a release or versions',
        ),
      reply: promotionShape,
      handle: async ({ body, principal, note }) => {
        const request = { to: body.to, isDryRun: body.dry_run, acceptGaps: body.accept_gaps }
        Object.assign(note, {
          release: body.release ?? String(body.versions).slice(0, 500),
          stage: body.to ?? NEXT,
          dry_run: body.dry_run,
        })
        const releases = await load()
        const result = await (body.release === undefined
          ? releases.promoteVersions(body.versions ?? [], request, principal)
          : releases.promote(body.release, request, principal))
        Object.assign(note, { release: result.release.name, stage: result.stage.id })
        const gaps = result.conditions.find(({ accepted }) => accepted)?.gaps?.map(({ reason }) => reason)
        if (gaps) Object.assign(note, { accepted_gaps: gaps.join('; ').slice(0, 2000), reason: body.accept_gaps })
        return (await replies()).promotion(result)
      },
    }),
    endpoint({
      name: 'releases.roll_back',
      method: 'POST',
      path: `${API}/stages/{name}/rollback`,
      summary: 'Takes a promotion back: removes what it added and returns the tags that it moved, all of it or nothing',
      access: 'authenticated',
      body: z.strictObject({
        release: releaseName.optional().meta({ description: 'Default: the one that was promoted last' }),
        dry_run: dryRun,
      }),
      reply: rollbackShape,
      handle: async ({ params, body, principal, note }) => {
        Object.assign(note, { release: body.release ?? 'the last release', dry_run: body.dry_run })
        const result = await (await load()).rollBack(
          params.name,
          { release: body.release, isDryRun: body.dry_run },
          principal,
        )
        note.release = result.release.name
        return (await replies()).rollback(result, params.name, body.dry_run)
      },
    }),
  ]
}

/** The audit trail names this until the stage is known. */
const NEXT = 'the next stage'
