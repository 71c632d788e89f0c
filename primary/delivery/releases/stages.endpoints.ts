/** REST endpoints for stages. Everybody who sees a repository of a stage sees the stage, and only administrators change it. */
import { z } from 'zod'
import { type ApiEndpoint, endpoint } from '../../../protocol/api/endpoint.js'
import { API } from '../../../protocol/api/reads.js'
import { stageConditionsShape, stageList, stageName, stageShape } from '../../../protocol/api/shapes/releases.js'
import type { Principal } from '../../../protocol/ports.js'
import type { StageConditions, StageRecord } from '../../../protocol/releases/records.js'
import type { ReleaseContext } from './context.js'
import type { OpenReleases } from './open.js'
import type { StageChanges } from './stages.js'

const changes = z.strictObject({
  after: stageName.nullable().optional(),
  repositories: z.array(z.string().min(1).max(200)).max(100).optional().meta({
    description:
      'Keys of local repositories. Formats that only the stage before has get a new one with the same settings',
  }),
  ...stageConditionsShape.partial().shape,
})

export function stageEndpoints({ releases }: { releases: OpenReleases }): ApiEndpoint[] {
  const load = async () => (await releases.load()).context
  return [
    endpoint({
      name: 'stages.list',
      method: 'GET',
      path: `${API}/stages`,
      summary: 'Lists the stages, each after the one that it follows',
      access: 'authenticated',
      reply: stageList,
      handle: async ({ principal }) => {
        const context = await load()
        const seen = context.stages.all().filter((stage) => context.rights.seesStage(principal, stage))
        return { items: await Promise.all(seen.map((stage) => stageJson(context, stage, principal))), next: null }
      },
    }),
    endpoint({
      name: 'stages.get',
      method: 'GET',
      path: `${API}/stages/{name}`,
      summary: 'Returns a stage',
      access: 'authenticated',
      reply: stageShape,
      handle: async ({ params, principal }) => {
        const context = await load()
        return stageJson(context, context.stage(params.name, principal), principal)
      },
    }),
    endpoint({
      name: 'stages.create',
      method: 'POST',
      path: `${API}/stages`,
      summary: 'Creates a stage: one local repository for each format, and the conditions for releases that enter it',
      access: 'administrator',
      body: changes.extend({ name: stageName }),
      reply: stageShape,
      status: 201,
      handle: async ({ body: { name, ...body }, principal, note }) => {
        Object.assign(note, noteOf(body), { created: name })
        const context = await load()
        return stageJson(context, await context.stages.create(name, changesOf(body), principal.name), principal)
      },
    }),
    endpoint({
      name: 'stages.update',
      method: 'PATCH',
      path: `${API}/stages/{name}`,
      summary: 'Changes the repositories, the place or the conditions of a stage',
      access: 'administrator',
      body: changes,
      reply: stageShape,
      handle: async ({ params, body, principal, note }) => {
        Object.assign(note, noteOf(body))
        const context = await load()
        return stageJson(context, await context.stages.update(params.name, changesOf(body), principal.name), principal)
      },
    }),
    endpoint({
      name: 'stages.delete',
      method: 'DELETE',
      path: `${API}/stages/{name}`,
      summary: 'Removes a stage. Its repositories, and the history of its releases, stay',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => (await load()).stages.remove(params.name, principal.name),
    }),
  ]
}

function changesOf({ after, repositories, ...given }: z.output<typeof changes>): StageChanges {
  const conditions = (before: StageConditions): StageConditions => {
    const advisoriesFrom = given.advisories_from === undefined ? before.advisoriesFrom : given.advisories_from
    const approvers = given.approvers === undefined ? before.approvers : given.approvers
    return {
      provenance: given.provenance ?? before.provenance,
      ...(advisoriesFrom ? { advisoriesFrom } : {}),
      validators: [...new Set(given.validators ?? before.validators)],
      approvals: given.approvals ?? before.approvals,
      ...(approvers ? { approvers } : {}),
    }
  }
  return { after, repositories, conditions }
}

function noteOf(body: z.output<typeof changes>): Record<string, string> {
  return Object.fromEntries(Object.entries(body).map(([field, value]) => [field, String(value).slice(0, 500)]))
}

async function stageJson(
  { rights, history }: ReleaseContext,
  stage: StageRecord,
  principal: Principal,
): Promise<z.input<typeof stageShape>> {
  const { provenance, advisoriesFrom, validators, approvals, approvers } = stage.conditions
  const stays = await history.staysIn(stage.id)
  const last = stays.findLast(({ entry, endedBy }) => entry.id === 'promoted' && endedBy === undefined)
  const release = last && (await history.release(last.entry.release))
  return {
    name: stage.id,
    after: stage.after ?? null,
    repositories: rights.repositoriesSeen(principal, stage).map(({ key, format }) => ({ key, format })),
    provenance,
    advisories_from: advisoriesFrom ?? null,
    validators,
    approvals,
    approvers: approvers ?? null,
    release: release && rights.seesRelease(principal, release) ? release.name : null,
    created_at: stage.createdAt,
  }
}
