/**
 * The job that updates sources from their URLs. Its requests are conditional, and pass the address guard and the proxy like requests to
 * upstreams. A source that fails keeps its advisories, and does not keep the others from being updated.
 */
import type pg from 'pg'
import { z } from 'zod'
import { type AdvisorySourceRecord, LIST_REVISION } from '../../../protocol/contract/records/advisories.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { UpstreamClient } from '../../packages/upstream/client.js'
import { getArchive } from './osv-folder.js'
import type { AdvisorySources, ImportReport } from './sources.js'

export const UPDATE_JOB = 'advisories'
export const UPDATE_SECONDS = 3600

export interface SourceUpdatesParts {
  pool: Pick<pg.Pool, 'query'>
  client: Pick<UpstreamClient, 'get'>
  sources: AdvisorySources
  lists: AdvisoryLists
  now: () => string
}

/** The last attempt to update a source. */
export interface SourceCheck {
  source: string
  url: string
  checked_at: Date
  etag: string | null
  modified: string | null
  list: string | null
  problem: string | null
}

const UPDATE_MS = 3_600_000

export class SourceUpdates {
  readonly #parts: SourceUpdatesParts
  #hasAskedForLost = false

  constructor(parts: SourceUpdatesParts) {
    this.#parts = parts
  }

  /** The job is scheduled when the first source with a URL is added, or at startup if its schedule was lost. */
  get job(): JobKind {
    const hasUrls = this.#parts.sources.all().some(({ url }) => url !== undefined)
    return jobKind({
      name: UPDATE_JOB,
      summary: 'Updates the sources of advisories that have a URL',
      input: z.strictObject({}),
      ...(hasUrls && { schedule: { everySeconds: UPDATE_SECONDS, firstSeconds: 0 } }),
      run: (_, job) => this.#updateAll(job),
    })
  }

  /** Runs the job at once if the primary starts without the list of a source that has a URL. A paused schedule stays paused. */
  async replaceLostLists(jobs: Pick<Jobs, 'add' | 'schedules'>): Promise<void> {
    if (this.#hasAskedForLost) return
    const { lists, sources } = this.#parts
    if (lists.failing.some((name) => sources.get(name).url !== undefined)) {
      const isPaused = (await jobs.schedules()).some((one) => one.kind === UPDATE_JOB && one.isPaused)
      if (!isPaused) await jobs.add(UPDATE_JOB, {}, 'schedule')
    }
    this.#hasAskedForLost = true
  }

  /** Returns the last attempt at each source's present URL, by the name of the source. */
  async checks(): Promise<Map<string, SourceCheck>> {
    const urls = new Map(this.#parts.sources.all().flatMap(({ id, url }) => (url ? [[id, url] as const] : [])))
    if (urls.size === 0) return new Map()
    const { rows } = await this.#parts.pool.query<SourceCheck>('select * from advisory_check')
    return new Map(rows.filter(({ source, url }) => urls.get(source) === url).map((row) => [row.source, row]))
  }

  async #updateAll(job: RunningJob): Promise<JobData> {
    const { sources, pool } = this.#parts
    const all = sources.all().flatMap((source) => (source.url === undefined ? [] : { ...source, url: source.url }))
    await pool.query('delete from advisory_check where source <> all($1)', [all.map(({ id }) => id)])
    const checks = await this.checks()
    const total = { sources: all.length, added: 0, changed: 0, removed: 0, affected: 0, blocked: 0 }
    const failures: string[] = []
    for (const [done, source] of all.entries()) {
      job.progress({ done, total: all.length, unit: 'sources' })
      try {
        const report = await this.#update(source, checks.get(source.id), job)
        for (const line of report ? linesOf(report) : ['It has not changed']) job.log(`${source.id}: ${line}`)
        for (const field of ['added', 'changed', 'removed', 'affected', 'blocked'] as const)
          total[field] += report?.[field] ?? 0
      } catch (error) {
        if (job.signal.aborted || !(error instanceof RegistryError || isTimeout(error))) throw error
        failures.push(`${source.id}: ${error.message}`)
        await this.#note(source, { etag: null, modified: null, list: null, problem: error.message })
      }
    }
    if (failures.length > 0) throw new RegistryError('upstream', `Not updated: ${failures.join('; ')}`)
    return total
  }

  /** undefined: the document at the URL is the one that was imported last. */
  async #update(
    source: AdvisorySourceRecord & { url: string },
    last: SourceCheck | undefined,
    job: RunningJob,
  ): Promise<ImportReport | undefined> {
    const { client, sources, lists } = this.#parts
    const { id, list } = source
    const url = new URL(source.url)
    const signal = deadline(UPDATE_MS, job.signal)
    const isCurrent = list?.revision === LIST_REVISION && lists.table(id, list.blob.digest) !== undefined
    const held = isCurrent && last?.list === list.blob.digest ? last : undefined
    const reply = await getArchive(client, url, { headers: conditionsOf(held), signal })
    try {
      if (reply.status === 304 && held) {
        await sources.confirm(id, job.by)
        return void (await this.#note(source, held))
      }
      if (reply.status !== 200)
        throw new RegistryError('upstream', `${url.host} answered with the status ${reply.status}`)
      const report = await sources.import(reply.body, job.by, signal, () => {
        if (sources.get(id).url === source.url) return sources.get(id)
        throw new RegistryError('conflict', 'Its URL was changed meanwhile')
      })
      if (report.isWhole) await sources.confirm(id, job.by)
      await this.#note(source, {
        etag: reply.headers.get('etag') ?? null,
        modified: reply.headers.get('last-modified') ?? null,
        // A delivery that seems incomplete must not be confirmed by a 304.
        list: (report.isWhole && sources.get(id).list?.blob.digest) || null,
        problem: report.problems.length === 0 ? null : problemsOf(report).join('. '),
      })
      return report
    } finally {
      reply.cancel()
    }
  }

  async #note(
    { id, url }: AdvisorySourceRecord,
    { etag, modified, list, problem }: Pick<SourceCheck, 'etag' | 'modified' | 'list' | 'problem'>,
  ): Promise<void> {
    await this.#parts.pool.query(
      `insert into advisory_check (source, url, checked_at, etag, modified, list, problem) values ($1, $2, $3, $4, $5, $6, $7)
       on conflict (source) do update set url = $2, checked_at = $3, etag = $4, modified = $5, list = $6, problem = $7`,
      [id, url, this.#parts.now(), etag, modified, list, problem],
    )
  }
}

function conditionsOf(held: SourceCheck | undefined): Record<string, string> {
  if (held?.etag) return { 'if-none-match': held.etag }
  return held?.modified ? { 'if-modified-since': held.modified } : {}
}

function linesOf(report: ImportReport): string[] {
  const { added, changed, removed, affected, blocked, blockedLocal } = report
  return [
    `Advisories added: ${added}, changed: ${changed}, removed: ${removed}. Versions here newly affected: ${affected}, blocked: ${blocked}`,
    ...blockedLocal.map((one) => `${one.package} is blocked in the local repository ${one.repository}`),
    ...problemsOf(report),
    ...report.remarks,
  ]
}

function problemsOf({ unreadable, problems }: ImportReport): string[] {
  return unreadable === 0 ? problems : [`Documents that could not be read: ${unreadable}`, ...problems]
}

function isTimeout(error: unknown): error is Error {
  return error instanceof Error && (error.name === 'TimeoutError' || error.name === 'AbortError')
}
