/** REST endpoints for stages. Everybody who sees a repository of a stage sees the stage, and only administrators change it. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { StageRecord } from '../../../protocol/contract/records/releases.js'
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import { type ShownStage, stageResource, storedConditions } from '../../../protocol/rest/resources/stage.js'
import { replyFrom } from '../../../protocol/rest/resources/stored.js'
import type { ReleaseContext } from './context.js'
import type { OpenReleases } from './open.js'
import type { StageChanges } from './stages.js'

export function stageEndpoints({ releases }: { releases: OpenReleases }) {
  const load = async () => (await releases.load()).context
  return endpointsOf(stageResource, {
    list: async ({ principal }) => {
      const context = await load()
      const seen = context.stages.all().filter((stage) => context.rights.seesStage(principal, stage))
      return { items: await Promise.all(seen.map((stage) => stageJson(context, stage, principal))), next: null }
    },
    get: async ({ params, principal }) => {
      const context = await load()
      return stageJson(context, context.stage(params.name, principal), principal)
    },
    create: async ({ body: { name, ...body }, principal, note }) => {
      Object.assign(note, noteOf(body))
      const context = await load()
      return stageJson(context, await context.stages.create(name, body, principal.name), principal)
    },
    update: async ({ params, body, principal, note }) => {
      Object.assign(note, noteOf(body))
      const context = await load()
      return stageJson(context, await context.stages.update(params.name, body, principal.name), principal)
    },
    delete: async ({ params, principal }) => (await load()).stages.remove(params.name, principal.name),
  })
}

function noteOf(body: StageChanges): Record<string, string> {
  return Object.fromEntries(Object.entries(body).map(([field, value]) => [field, String(value).slice(0, 500)]))
}

async function stageJson(context: ReleaseContext, stage: StageRecord, principal: Principal): Promise<ShownStage> {
  const { rights, history } = context
  const stays = await history.staysIn(stage.id)
  const last = stays.findLast(({ entry, endedBy }) => entry.id === 'promoted' && endedBy === undefined)
  const release = last && (await history.release(last.entry.release))
  return replyFrom(stageResource.shape, {
    ...stage,
    ...storedConditions(stage),
    name: stage.id,
    sealed: stage.sealed === true,
    gaps: context.gapsOf(stage, principal),
    repositories: rights.repositoriesSeen(principal, stage).map(({ key, format }) => ({ key, format })),
    release: release && rights.seesRelease(principal, release) ? release.name : undefined,
  })
}
