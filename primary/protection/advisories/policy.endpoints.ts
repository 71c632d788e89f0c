/**
 * REST endpoints for the severity from which advisories block, and for exceptions. Both are records in the log, so that nodes apply them
 * offline.
 */
import { randomBytes } from 'node:crypto'
import { z } from 'zod'
import {
  type AdvisoryExceptionRecord,
  type AdvisoryPolicyRecord,
  DEFAULT_POLICY,
} from '../../../protocol/contract/records/advisories.js'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  advisoryExceptionList,
  advisoryExceptionShape,
  advisoryPolicyShape,
} from '../../../protocol/rest/shapes/advisories.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { typedMoment } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Advisories } from './advisories.js'

export interface AdvisoryPolicyParts {
  advisories: Advisories
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repository'>
  ledger: Pick<Ledger, 'commit'>
  nowMs: () => number
}

const POLICY = `${API}/advisory-policy` as const
const EXCEPTIONS = `${API}/advisory-exceptions` as const
const LONGEST_DAYS = 366
const MOST_EXCEPTIONS = 5000

const line = (most: number) =>
  z
    .string()
    .trim()
    .min(1)
    .max(most)
    .regex(/^\P{C}*$/u, 'must be one line of text')

const newException = z.strictObject({
  advisory: line(128).meta({ description: 'An id or an alias. The exception covers its aliases, too' }),
  package: line(256).optional().meta({ description: 'A glob. Default: every package' }),
  repository: line(128).optional().meta({ description: 'A local or remote one. Default: every repository' }),
  owner: line(128).optional().meta({ description: 'The user who answers for it. Default: you' }),
  reason: line(500),
  until: typedMoment,
})

export function advisoryPolicyEndpoints({ metadata, ledger }: AdvisoryPolicyParts) {
  const turn = new SerialQueue()
  const current = () => metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
  return [
    endpoint({
      name: 'advisory_policy.get',
      method: 'GET',
      path: POLICY,
      summary: 'Returns which advisories block versions',
      access: 'auditor',
      reply: advisoryPolicyShape,
      handle: async () => policyJson(current()),
    }),
    endpoint({
      name: 'advisory_policy.update',
      method: 'PATCH',
      path: POLICY,
      summary: 'Changes which advisories block versions',
      access: 'administrator',
      body: z.strictObject(advisoryPolicyShape.partial().shape),
      reply: advisoryPolicyShape,
      handle: ({ body, principal, request, note }) =>
        turn.run(async () => {
          await request.requireUnchanged?.()
          const before = current()
          for (const key of Object.keys(body.releases ?? {}))
            if (!Object.hasOwn(before.releases, key)) holdingScope(metadata, key)
          const { block_from = before.blockFrom, own_names = before.ownNames, releases = before.releases } = body
          const record: AdvisoryPolicyRecord = { id: 'policy', blockFrom: block_from, ownNames: own_names, releases }
          for (const [field, value] of Object.entries(body))
            note[field] = typeof value === 'string' ? value : JSON.stringify(value)
          const step: Step = { kind: 'access', subject: 'advisoryPolicy', id: record.id, record }
          await ledger.commit({ scope: FLEET, steps: [step], by: principal.name })
          return policyJson(record)
        }),
    }),
  ]
}

export function advisoryExceptionEndpoints(parts: AdvisoryPolicyParts) {
  const { metadata, ledger, nowMs } = parts
  const commit = (id: string, record: AdvisoryExceptionRecord | null, by: string) =>
    ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'advisoryException', id, record }], by })
  return [
    endpoint({
      name: 'advisory_exceptions.list',
      method: 'GET',
      path: EXCEPTIONS,
      summary: 'Lists the exceptions from blocks by advisories, those that end first at the top',
      access: 'auditor',
      query: pageQuery,
      reply: advisoryExceptionList,
      handle: async ({ query }) => {
        const all = metadata.accessAll('advisoryException').map((record) => exceptionJson(record, nowMs()))
        const place = ({ is_ended, until, id }: (typeof all)[number]) => `${Number(is_ended)} ${until} ${id}`
        all.sort((a, b) => (place(a) < place(b) ? -1 : 1))
        return pageFrom(all, place, query)
      },
    }),
    endpoint({
      name: 'advisory_exceptions.create',
      method: 'POST',
      path: EXCEPTIONS,
      summary: 'Lets versions be used for some time although an advisory would block them',
      access: 'administrator',
      body: newException,
      reply: advisoryExceptionShape,
      status: 201,
      handle: async ({ body, principal, note }) => {
        const record = exceptionOf(body, principal.name, parts)
        Object.assign(note, body, { exception: record.id, owner: record.owner })
        await commit(record.id, record, principal.name)
        return exceptionJson(record, nowMs())
      },
    }),
    endpoint({
      name: 'advisory_exceptions.delete',
      method: 'DELETE',
      path: `${EXCEPTIONS}/{id}`,
      summary: 'Removes an exception, so that its advisory blocks again',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params: { id }, principal, note }) => {
        const record = metadata.access('advisoryException', id)
        if (!record) throw new RegistryError('missing', `There is no exception ${id}`)
        note.advisory = record.advisories[0] ?? ''
        await commit(id, null, principal.name)
      },
    }),
  ]
}

/** Throws `invalid` or `conflict`. */
function exceptionOf(
  body: z.output<typeof newException>,
  by: string,
  { advisories, metadata, nowMs }: AdvisoryPolicyParts,
): AdvisoryExceptionRecord {
  const { package: glob, repository, owner = by, reason, until } = body
  const found = advisories.withId(body.advisory)
  const leftMs = Date.parse(until) - nowMs()
  if (found.length === 0) throw new RegistryError('invalid', `No source has an advisory ${body.advisory}`)
  if (!metadata.access('user', owner))
    throw new RegistryError('invalid', `There is no user ${owner} to own the exception`)
  if (leftMs <= 0 || leftMs > LONGEST_DAYS * DAY_MS)
    throw new RegistryError('invalid', 'An exception must end in the future, and within a year')
  const scope = repository === undefined ? undefined : holdingScope(metadata, repository)
  if (metadata.accessAll('advisoryException').length >= MOST_EXCEPTIONS)
    throw new RegistryError(
      'conflict',
      `There can be at most ${MOST_EXCEPTIONS} exceptions; remove those that have ended`,
    )
  return {
    id: randomBytes(6).toString('hex'),
    advisories: [...new Set(found.flatMap(({ id, aliases }) => [id, ...aliases]))],
    ...(glob === undefined ? {} : { package: glob }),
    ...(repository === undefined || scope === undefined ? {} : { repository, scope }),
    owner,
    reason,
    until,
    createdAt: new Date(nowMs()).toISOString(),
    createdBy: by,
  }
}

/** Throws `invalid` unless the repository stores versions itself. */
function holdingScope(metadata: Pick<Metadata, 'repository'>, key: string): string {
  const record = metadata.repository(key)
  if (record?.key === key && record.type !== 'virtual') return record.scope
  throw new RegistryError('invalid', `${key} is no local or remote repository; name the one that holds the versions`)
}

function policyJson({ blockFrom, ownNames, releases }: AdvisoryPolicyRecord): z.input<typeof advisoryPolicyShape> {
  return { block_from: blockFrom, own_names: ownNames, releases }
}

function exceptionJson(record: AdvisoryExceptionRecord, nowMs: number): z.input<typeof advisoryExceptionShape> {
  const { id, owner, reason, until } = record
  return {
    id,
    advisory: record.advisories[0] ?? '',
    package: record.package ?? null,
    repository: record.repository ?? null,
    owner,
    reason,
    until,
    is_ended: Date.parse(until) <= nowMs,
    created_at: record.createdAt,
    created_by: record.createdBy,
  }
}
