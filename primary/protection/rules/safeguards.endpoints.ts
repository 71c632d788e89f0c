/** REST endpoints for the rules of the whole registry. */
import { z } from 'zod'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { SafeguardsRecord } from '../../../protocol/contract/records/safeguards.js'
import { checkedExceptions, NO_SAFEGUARDS } from '../../../protocol/registry/rules/safeguards.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { safeguardsShape } from '../../../protocol/rest/shapes/safeguards.js'
import { readMoment } from '../../../protocol/runtime/moment.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface SafeguardParts {
  metadata: Pick<Metadata, 'access'>
  ledger: Pick<Ledger, 'commit'>
}

export function safeguardEndpoints({ metadata, ledger }: SafeguardParts) {
  const current = () => metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS
  const turn = new SerialQueue()
  return [
    endpoint({
      name: 'safeguards.get',
      method: 'GET',
      path: `${API}/safeguards`,
      summary: 'Returns the rules of the whole registry. They concern every user, so every user may read them',
      access: 'authenticated',
      reply: safeguardsShape,
      handle: async () => safeguardsJson(current()),
    }),
    endpoint({
      name: 'safeguards.update',
      method: 'PATCH',
      path: `${API}/safeguards`,
      summary: 'Changes the rules of the whole registry. They apply at every node',
      access: 'administrator',
      body: z.strictObject(safeguardsShape.partial().shape),
      reply: safeguardsShape,
      handle: ({ body, principal, request, note }) =>
        turn.run(async () => {
          await request.requireUnchanged?.()
          const before = current()
          const frozenAt = body.nothing_newer_than === undefined ? before.frozenAt : body.nothing_newer_than
          const record: SafeguardsRecord = {
            id: 'registry',
            minimumAgeDays: body.minimum_age_days ?? before.minimumAgeDays,
            exceptions: checkedExceptions(body.exceptions ?? before.exceptions),
            undated: body.undated ?? before.undated ?? 'wait',
            ...(typeof frozenAt === 'string' && { frozenAt: readMoment(frozenAt, 'nothing_newer_than') }),
            downloaderDays: body.downloader_days ?? before.downloaderDays,
          }
          const steps = [{ kind: 'access', subject: 'safeguards', id: record.id, record } as const]
          await ledger.commit({ scope: FLEET, steps, by: principal.name })
          Object.assign(note, safeguardsJson(record), { exceptions: record.exceptions.join(' ').slice(0, 1000) })
          return safeguardsJson(record)
        }),
    }),
  ]
}

function safeguardsJson({ minimumAgeDays, exceptions, undated = 'wait', frozenAt, downloaderDays }: SafeguardsRecord) {
  return {
    minimum_age_days: minimumAgeDays,
    exceptions,
    undated,
    nothing_newer_than: frozenAt ?? null,
    downloader_days: downloaderDays,
  }
}
