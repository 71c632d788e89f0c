/** REST endpoints that export, rehearse and apply the configuration. The code behind them is loaded when it is first needed. */
import { z } from 'zod'
import { readJson } from '../../../protocol/http/body.js'
import { endpoint, type UntypedCall } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  type ConfigurationResult,
  configurationRequest,
  configurationResult,
  MOST_CONFIGURATION_BYTES,
  type OwnedResource,
  ownedResourceList,
} from '../../../protocol/rest/shapes/configuration.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import type { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { ApplyParts } from './apply.js'
import { claimKey, claimOn, type ResourceClaim } from './claims.js'
import type { Applicant } from './operations.js'
import type { ApplyTarget } from './target.js'

type ConfigurationCall = Pick<UntypedCall, 'principal' | 'request' | 'response' | 'note'>

const PATH = `${API}/configuration` as const
const anyDocument = z.record(z.string(), z.unknown())

export function configurationEndpoints({
  configuring: parts,
}: {
  configuring: ApplyParts & { applying: SerialQueue }
}) {
  const targetFor = async (call: ConfigurationCall) =>
    (await import('./target.js')).liveTarget(parts, applicantOf(call))
  const run = async (call: ConfigurationCall, isDryRun: boolean): Promise<ConfigurationResult> => {
    const request = await readJson(call.request, configurationRequest, MOST_CONFIGURATION_BYTES)
    const { apply } = await import('./apply.js')
    const result = await parts.applying.run(() => apply(parts, request, applicantOf(call), isDryRun))
    const { changes, problems } = result
    Object.assign(call.note, { source: request.source, changes: changes.length, problems: problems.length })
    if (problems.length > 0) call.response.status = 422
    return result
  }
  const sending = { method: 'POST', access: 'administrator', body: 'stream', reply: configurationResult } as const
  return [
    endpoint({
      ...sending,
      name: 'configuration.apply',
      path: `${PATH}/apply`,
      summary:
        'Checks and applies configuration files. The body is JSON: source, documents (each with file and content), references, prune, take_over and lift. Problems get 422',
      handle: (call) => run(call, false),
    }),
    endpoint({
      ...sending,
      name: 'configuration.plan',
      path: `${PATH}/plan`,
      summary: 'Tells what applying the same body would change, and changes nothing',
      handle: (call) => run(call, true),
    }),
    endpoint({
      name: 'configuration.export',
      method: 'GET',
      path: PATH,
      summary: 'Returns the configuration of the registry, with references in place of its secrets',
      access: 'administrator',
      reply: anyDocument,
      handle: async (call) => {
        const { exportConfiguration } = await import('./export.js')
        return parts.applying.run(async () => exportConfiguration(await targetFor(call)))
      },
    }),
    endpoint({
      name: 'configuration.schema',
      method: 'GET',
      path: `${PATH}/schema`,
      summary: 'Returns the JSON schema of configuration files',
      access: 'auditor',
      reply: anyDocument,
      handle: async (call) => (await import('./schema.js')).configurationSchema((await targetFor(call)).sections),
    }),
    endpoint({
      name: 'configuration.resources',
      method: 'GET',
      path: `${PATH}/resources`,
      summary: 'Lists the resources that configuration files own',
      access: 'auditor',
      query: pageQuery.extend({
        page: z.string().max(4096).optional().meta({ description: 'Only those on this page of the console' }),
      }),
      reply: ownedResourceList,
      handle: async (call) => {
        const { query } = call
        const claims = await parts.claims.where(({ page }) => query.page === undefined || page === query.page)
        const owned = claims.length === 0 ? [] : await existing(claims, await targetFor(call))
        const sorted = owned.sort((a, b) => (a.place < b.place ? -1 : 1))
        const { items, next } = pageFrom(sorted, ({ place }) => place, query)
        return { items: items.map(({ resource }) => resource), next }
      },
    }),
  ]
}

async function existing(
  claims: readonly ResourceClaim[],
  { sections }: ApplyTarget,
): Promise<{ place: string; resource: OwnedResource }[]> {
  const byKey = new Map(claims.map((claim) => [claimKey(claim), claim]))
  const found = []
  for (const bound of sections.filter(({ declared }) => claims.some(({ section }) => section === declared.name)))
    for (const stored of await bound.read()) {
      const claim = claimOn(byKey, bound.declared.name, stored)
      if (!claim) continue
      const { section, name, owner, file, isMade, page } = claim
      const resource = { section, noun: bound.declared.noun, name, owner, file, is_made: isMade, page }
      found.push({ place: claimKey(claim), resource })
    }
  return found
}

function applicantOf({ principal, request: { id, remote, origin, prefix, signal } }: ConfigurationCall): Applicant {
  return { principal, id, remote, origin, prefix, signal }
}
