/** The sources of advisories: archives at URLs, which a job keeps up to date, and uploaded files. */
import { z } from 'zod'
import { type AdvisorySourceRecord, COVERED_TOPICS } from '../../../protocol/contract/records/advisories.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  advisoryImportShape,
  advisorySourceList,
  advisorySourceShape,
  savedAdvisorySourceShape,
} from '../../../protocol/rest/shapes/advisories.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Advisories } from './advisories.js'
import { coverageJson, sourceWarning } from './source-state.js'
import { type SourceCheck, UPDATE_JOB, UPDATE_SECONDS } from './updates.js'

const PATH = `${API}/advisory-sources` as const
const UPLOAD_MS = 3_600_000
const UNREADABLE = 'The primary cannot read the list, and does not block by it'

export const sourceUrl = z
  .string()
  .max(2048)
  .refine((text) => /^https?:\/\//.test(text) && URL.canParse(text), {
    error: 'must be an http or https URL',
    abort: true,
  })
  .transform((text) => new URL(text))
  .refine(
    ({ username, password }) => username + password === '',
    'must not contain credentials, since nodes can read it',
  )

export function advisorySourceEndpoints({ advisories, jobs }: { advisories: Advisories; jobs: Jobs }) {
  return [
    endpoint({
      name: 'advisory_sources.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists the sources of advisories',
      access: 'auditor',
      reply: advisorySourceList,
      handle: async () => {
        const checks = await advisories.updates.checks()
        const { failing } = advisories.known.lists
        const items = advisories.sources.all().map((source) => sourceJson(source, checks.get(source.id)))
        return { items: items.map((item) => (failing.includes(item.name) ? { ...item, problem: UNREADABLE } : item)) }
      },
    }),
    endpoint({
      name: 'advisory_sources.put',
      method: 'PUT',
      path: `${PATH}/{name}`,
      summary: 'Follows an OSV archive or document at a URL. The job "advisories" reads it now, and then every hour',
      access: 'administrator',
      body: z.strictObject({ url: sourceUrl }),
      reply: savedAdvisorySourceShape,
      handle: async ({ params, body, principal, note }) => {
        note.url = withoutQuery(body.url.href)
        await advisories.sources.save(checkedName(params.name), body.url.href, principal.name)
        const job = await updateSources(jobs, principal.name)
        return { ...sourceJson(advisories.sources.get(params.name), undefined), job: job.id }
      },
    }),
    endpoint({
      name: 'advisory_sources.import',
      method: 'POST',
      path: `${PATH}/{name}/files`,
      summary:
        'Adds a zip archive of OSV documents, one document or an array of them to a source, which is created if need be',
      access: 'administrator',
      body: 'stream',
      reply: advisoryImportShape,
      handle: async ({ params, principal, request, note }) => {
        const signal = deadline(UPLOAD_MS, request.signal)
        const report = await advisories.sources.upload(checkedName(params.name), request.body, principal.name, signal)
        const { read, added, changed, unreadable, problems, affected, blocked } = report
        const counts = { read, added, changed, unreadable, affected, blocked }
        Object.assign(note, counts)
        return {
          ...counts,
          unrated: report.unrated,
          problems: [...problems, ...report.remarks],
          coverage: coverageJson(advisories.sources.get(params.name)),
          other_ecosystems: report.foreign,
          blocked_local: report.blockedLocal,
          match_ms: report.matchMs,
        }
      },
    }),
    endpoint({
      name: 'advisory_sources.declare',
      method: 'PUT',
      path: `${PATH}/{name}/coverage`,
      summary:
        "Declares what a source covers, where Cairn's own judgement is wrong. It replaces the earlier declaration",
      access: 'administrator',
      body: z.strictObject({
        declared: z
          .record(z.string().max(64), z.enum(COVERED_TOPICS))
          .meta({ description: 'By format, or by distribution such as AlmaLinux' }),
      }),
      reply: advisorySourceShape,
      handle: async ({ params, body, principal, note }) => {
        await advisories.sources.declare(params.name, body.declared, principal.name)
        note.declared = Object.entries(body.declared)
          .map((entry) => entry.join('='))
          .join(', ')
        return sourceJson(advisories.sources.get(params.name), (await advisories.updates.checks()).get(params.name))
      },
    }),
    endpoint({
      name: 'advisory_sources.delete',
      method: 'DELETE',
      path: `${PATH}/{name}`,
      summary: 'Removes a source with its advisories. The versions that they blocked can be used again',
      access: 'administrator',
      reply: 'empty',
      handle: ({ params, principal }) => advisories.sources.remove(params.name, principal.name),
    }),
  ]
}

/** Starts the job that reads the sources, and sees to it that the job is repeated. */
export async function updateSources(jobs: Jobs, by: string): ReturnType<Jobs['add']> {
  const isScheduled = (await jobs.schedules()).some(({ kind }) => kind === UPDATE_JOB)
  if (!isScheduled) await jobs.reschedule(UPDATE_JOB, { everySeconds: UPDATE_SECONDS })
  return jobs.add(UPDATE_JOB, {}, by)
}

function checkedName(name: string): string {
  if (/^[a-z0-9][a-z0-9_-]{0,63}$/.test(name)) return name
  throw new RegistryError('invalid', 'The name of a source has up to 64 lowercase letters, digits, "-" and "_"')
}

function sourceJson(source: AdvisorySourceRecord, check: SourceCheck | undefined): z.input<typeof advisorySourceShape> {
  const { id, url, list } = source
  const { advisories = 0, malware = 0, withdrawn = 0, partial = 0, exclusive = {} } = list?.counts ?? {}
  return {
    name: id,
    url: url === undefined ? null : withoutQuery(url),
    formats: Object.keys(exclusive).sort(),
    coverage: coverageJson(source),
    advisories,
    malware,
    withdrawn,
    partial,
    size_bytes: list?.blob.size ?? 0,
    changed_at: list?.at ?? null,
    checked_at: check?.checked_at.toISOString() ?? null,
    problem: check?.problem ?? null,
    warning: sourceWarning(source, Date.now()) ?? null,
  }
}

/** The query of a signed URL is a credential. */
function withoutQuery(url: string): string {
  return url.replace(/[?#].*/s, '')
}
