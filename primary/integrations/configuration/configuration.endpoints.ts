/** REST endpoints that export, rehearse and apply the configuration. The code behind them is loaded when it is first needed. */
import { z } from 'zod'
import { readJson } from '../../../protocol/http/body.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { endpoint, type UntypedCall } from '../../../protocol/rest/api/endpoint.js'
import { jsonLinesReply } from '../../../protocol/rest/api/locks.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  type ConfigurationRequest,
  type ConfigurationResult,
  configurationRequest,
  configurationResult,
  MOST_CONFIGURATION_BYTES,
  type OwnedResource,
  ownedResourceList,
} from '../../../protocol/rest/shapes/configuration.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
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
  const targetFor = async (applicant: Applicant) => (await import('./target.js')).liveTarget(parts, applicant)
  const requestOf = (call: ConfigurationCall) => readJson(call.request, configurationRequest, MOST_CONFIGURATION_BYTES)
  const run = async (call: ConfigurationCall, isDryRun: boolean): Promise<ConfigurationResult> => {
    const request = await requestOf(call)
    const { apply, dryRun } = await import('./apply.js')
    const isConfined = !parts.gate.mayAdminister(call.principal)
    const result = await parts.applying.run(() =>
      isDryRun ? dryRun({ ...parts, isConfined }, request, readerOf(call)) : apply(parts, request, applicantOf(call)),
    )
    Object.assign(call.note, auditNoteOf(request, result))
    if (result.problems.length > 0) call.response.status = 422
    return result
  }
  const runWithProgress = async (call: ConfigurationCall): Promise<Reply> => {
    const request = await requestOf(call)
    const [{ apply }, { progressOf }] = await Promise.all([import('./apply.js'), import('./progress.js')])
    const { id: requestId, remote, signal } = call.request
    const entry = {
      who: call.principal.name,
      action: 'configuration.apply',
      subject: `${PATH}/apply`,
      requestId,
      remote,
    }
    call.note.source = request.source
    const lines = progressOf(
      async (report) => {
        const result = await parts.applying.run(() => apply(parts, request, applicantOf(call), report))
        // The request's own entry in the audit trail is written when the reply begins.
        await parts.audit.record({ ...entry, outcome: 'ok', detail: auditNoteOf(request, result) })
        return result
      },
      (error) => {
        if (error instanceof RegistryError) return error.message
        if (parts.life.ending.aborted) return 'The primary is stopping'
        if (error !== signal.reason)
          parts.log.error({ ...errorFields(error), requestId }, 'applying a configuration failed')
        return `Something went wrong at the primary. Its log has more under request ${requestId}`
      },
    )
    return jsonLinesReply(lines)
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
      name: 'configuration.run',
      path: `${PATH}/runs`,
      summary:
        'Applies the same body, and answers with lines of JSON. Their kinds are checking, planned, changed (for each change), and at last ended (with the result) or failed',
      reply: 'raw',
      handle: runWithProgress,
    }),
    endpoint({
      ...sending,
      access: 'configuration_reader',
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
      access: 'configuration_reader',
      reply: anyDocument,
      handle: async (call) => {
        const { exportConfiguration } = await import('./export.js')
        return parts.applying.run(async () => {
          const owners = new Set(
            (await parts.claims.all()).values().flatMap(({ owner, wantedBy = [] }) => [owner, ...wantedBy]),
          )
          return exportConfiguration(await targetFor(readerOf(call)), owners)
        })
      },
    }),
    endpoint({
      name: 'configuration.schema',
      method: 'GET',
      path: `${PATH}/schema`,
      summary: 'Returns the JSON schema of configuration files',
      access: 'auditor',
      reply: anyDocument,
      handle: async (call) =>
        (await import('./schema.js')).configurationSchema((await targetFor(applicantOf(call))).sections),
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
        const owned = claims.length === 0 ? [] : await existing(claims, await targetFor(applicantOf(call)))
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

function auditNoteOf(
  { source }: ConfigurationRequest,
  { changes, problems }: ConfigurationResult,
): UntypedCall['note'] {
  return { source, changes: changes.length, problems: problems.length }
}

/** For an export and a rehearsal, which change nothing. They have the rights of the administrator, whatever the token's scopes. */
function readerOf(call: ConfigurationCall): Applicant {
  return { ...applicantOf(call), principal: { ...call.principal, token: undefined } }
}

function applicantOf({ principal, request: { id, remote, origin, prefix, signal } }: ConfigurationCall): Applicant {
  return { principal, id, remote, origin, prefix, signal }
}
