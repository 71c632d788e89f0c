/** Retention rules of repositories and projects: what they would remove, what they removed, and how it comes back. */

import { z } from 'zod'
import { formats } from '../../../formats/index.js'
import type { ProjectRecord } from '../../../protocol/contract/records/people.js'
import type {
  RepositoryRecord,
  RetentionPolicy,
  RetentionRule,
} from '../../../protocol/contract/records/repositories.js'
import { Retention } from '../../../protocol/registry/retention/retention.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { afterNumber, limit, numberedPage } from '../../../protocol/rest/shapes/page.js'
import { policyShape, removalList, restoreJobShape, victimList } from '../../../protocol/rest/shapes/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Jobs } from '../../jobs/jobs.js'
import { seenBy, type UsageEndpointsParts } from '../../storage/usage/usage.endpoints.js'
import type { Repositories } from '../repositories/repositories.js'
import type { Preview, Retentions } from './retentions.js'
import { type PreviewProgress, RunningPreviews } from './running-previews.js'

const PATH = `${API}/repositories/{key}/retention` as const

interface ProjectRetentions {
  update(key: string, changes: { retention: RetentionPolicy | null }, by: string): Promise<ProjectRecord>
}

export interface RetentionEndpointsParts {
  retentions: Retentions
  repositories: Pick<Repositories, 'update'>
  projects: ProjectRetentions
  jobs: Jobs
  restoreDays: number
  metadata: UsageEndpointsParts['metadata']
  gate: UsageEndpointsParts['gate']
}

export function retentionEndpoints({
  retentions,
  repositories,
  projects,
  jobs,
  restoreDays,
  ...seeing
}: RetentionEndpointsParts) {
  const running = new RunningPreviews<Preview>()
  return [
    endpoint({
      name: 'retention.get',
      method: 'GET',
      path: PATH,
      summary: "Returns the repository's own retention rules. Those of its project apply, too",
      access: { repository: 'audit' },
      reply: policyShape,
      handle: async ({ repository }) => policyJson(repository.retention),
    }),
    endpoint({
      name: 'retention.set',
      method: 'PUT',
      path: PATH,
      summary:
        'Replaces the retention rules. They remove something once a day, for the first time after the next 03:00 UTC',
      access: { repository: 'admin' },
      body: policyShape,
      reply: policyShape,
      handle: async ({ repository, body, principal }) => {
        const changes = { retention: policyOf(body) ?? null }
        if (changes.retention) refusePermanent(repository)
        return policyJson((await repositories.update(repository.key, changes, principal.name)).retention)
      },
    }),
    endpoint({
      name: 'retention.preview',
      method: 'POST',
      path: `${PATH}/preview`,
      summary: 'Lists what the retention rules, or others that are sent, would remove now. Removes nothing',
      access: { repository: 'admin' },
      asks: true,
      body: z.strictObject({
        policy: policyShape.optional().meta({ description: "Instead of the repository's own rules" }),
        project_policy: policyShape.optional().meta({ description: 'Instead of the rules of its project' }),
        after: z.string().max(4096).optional(),
        limit: z.number().int().min(1).max(10_000).default(1000),
        with_progress: z.boolean().optional().meta({
          description: 'A long preview answers with `still_looking`, and goes on. Repeat the request for its result',
        }),
      }),
      reply: victimList,
      handle: async ({ repository, body, principal }) => {
        const { after: from, limit: most } = body
        const [policy, projectPolicy] = [body.policy, body.project_policy].map(
          (given) => given && (policyOf(given) ?? { keepTags: [], keepPackages: [], rules: [] }),
        )
        const options = { policy, projectPolicy, after: from, limit: most, seen: seenBy(principal, seeing) }
        const start = (progress: PreviewProgress) => retentions.preview(repository, { ...options, progress })
        const question = [repository.scope, repository.retention, body, principal.name, principal.token?.id]
        const answer = body.with_progress
          ? await running.ask(JSON.stringify(question), start)
          : { result: await start({ count: 0 }) }
        if ('count' in answer)
          return { items: [], next: from ?? '', still_looking: answer, silent_nodes: [], restore_days: restoreDays }
        const { items, next, silentNodes } = answer.result
        return {
          items: items.map(({ package: name, label, tags, publishedAt, rule, bytes, path }) => {
            return { package: name, version: label, tags: [...tags], published_at: publishedAt, rule, bytes, path }
          }),
          next,
          silent_nodes: silentNodes.map(({ name, since }) => ({ node: name, since: since ?? null })),
          restore_days: restoreDays,
        }
      },
    }),
    ...removalEndpoints(retentions, jobs),
    ...projectEndpoints(projects),
  ]
}

function refusePermanent({ key, format, type }: RepositoryRecord): void {
  if (type === 'local' && formats.some(({ name, isPermanent }) => isPermanent && name === format))
    throw new RegistryError(
      'invalid',
      `${key} cannot have retention rules: only its clients know which files they still need`,
    )
}

function removalEndpoints(retentions: Retentions, jobs: Jobs) {
  return [
    endpoint({
      name: 'retention.removals',
      method: 'GET',
      path: `${PATH}/removals`,
      summary: 'Lists what retention rules removed, the newest first',
      access: { repository: 'audit' },
      query: z.strictObject({
        limit,
        after: afterNumber,
        job: z.string().max(20).optional(),
        package: z.string().max(1000).optional(),
      }),
      reply: removalList,
      handle: async ({ repository, query }) => {
        const { items, next } = await numberedPage(query, (page) => retentions.removals(repository, page))
        const rows = items.map(({ id, job, package: name, label, rule, bytes, path, at }) => {
          return { id, job, package: name, version: label, rule, bytes, path, removed_at: at }
        })
        return { items: rows, next }
      },
    }),
    endpoint({
      name: 'retention.restore',
      method: 'POST',
      path: `${PATH}/restore`,
      summary: 'Starts a job that brings back what retention rules removed: everything, or that of one job or package',
      access: { repository: 'admin' },
      body: z.strictObject({ job: z.string().max(20).optional(), package: z.string().max(1000).optional() }),
      reply: restoreJobShape,
      status: 202,
      handle: async ({ repository, body, principal }) => {
        const [any] = await retentions.removals(repository, { ...body, limit: 1 })
        if (!any && body.job !== undefined)
          throw new RegistryError('missing', `There is nothing that job ${body.job} removed from ${repository.key}`)
        if (!any && body.package !== undefined)
          throw new RegistryError(
            'missing',
            `There is nothing of ${body.package} that rules removed from ${repository.key}`,
          )
        const job = await jobs.add('restore', { repository: repository.key, ...body }, principal.name)
        return { job: job.id }
      },
    }),
  ]
}

function projectEndpoints(projects: ProjectRetentions) {
  const path = `${API}/projects/{key}/retention` as const
  return [
    endpoint({
      name: 'project_retention.get',
      method: 'GET',
      path,
      summary: 'Returns the retention rules for all repositories of a project',
      access: { project: 'see' },
      reply: policyShape,
      handle: async ({ project }) => policyJson(project.retention),
    }),
    endpoint({
      name: 'project_retention.set',
      method: 'PUT',
      path,
      summary: 'Replaces the retention rules for all repositories of a project',
      access: { project: 'manage' },
      body: policyShape,
      reply: policyShape,
      handle: async ({ project, body, principal }) => {
        const policy = policyOf(body)
        // The formats of the repositories differ, so only what all of them understand is checked here.
        if (policy) new Retention([policy], { compare: () => 0 })
        return policyJson((await projects.update(project.key, { retention: policy ?? null }, principal.name)).retention)
      },
    }),
  ]
}

/** undefined: there are no rules. */
function policyOf({ keep_tags, keep_packages, rules }: z.output<typeof policyShape>): RetentionPolicy | undefined {
  if (keep_tags.length + keep_packages.length + rules.length === 0) return undefined
  const names = new Set(rules.map(({ name }) => name))
  if (names.size < rules.length) throw new RegistryError('invalid', 'Each rule needs a name of its own')
  return {
    keepTags: keep_tags,
    keepPackages: keep_packages,
    rules: rules.map(({ keep_newest, keep_days, keep_downloaded_days, ...rest }) => {
      const all = { ...rest, newest: keep_newest, days: keep_days, unusedDays: keep_downloaded_days }
      return Object.fromEntries(
        Object.entries(all).filter(([, value]) => value !== undefined),
      ) as unknown as RetentionRule
    }),
  }
}

export function policyJson(policy: RetentionPolicy | undefined): z.input<typeof policyShape> {
  const { keepTags = [], keepPackages = [], rules = [] } = policy ?? {}
  return {
    keep_tags: keepTags,
    keep_packages: keepPackages,
    rules: rules.map(({ newest, days: young, unusedDays, ...rest }) => ({
      ...rest,
      keep_newest: newest,
      ...(young === undefined ? {} : { keep_days: young }),
      ...(unusedDays === undefined ? {} : { keep_downloaded_days: unusedDays }),
    })),
  }
}
