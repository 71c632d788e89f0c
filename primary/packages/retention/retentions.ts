/** The jobs of retention. Also shows in advance what the rules would remove, and brings back what they removed. */
import { z } from 'zod'
import type { RepositoryRecord, RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { GivingWay, WITHOUT_RESTS } from '../../../protocol/runtime/giving-way.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import { type RestoreParts, restoreVersion } from '../repositories/restore.js'
import { CachedFiles, type CachedFilesParts } from './cached-files.js'
import { type Removal, type RemovalFilter, Removals } from './removals.js'
import { BY, existing, type RetentionRun } from './run.js'
import type { PreviewProgress } from './running-previews.js'
import type { SilentNode } from './uses.js'
import { policiesOf, type Victim, Victims, type VictimsParts } from './victims.js'

export type RetentionsParts = Omit<VictimsParts, 'removals' | 'pace'> &
  CachedFilesParts &
  RestoreParts & {
    metadata: VictimsParts['metadata'] & CachedFilesParts['metadata'] & RestoreParts['metadata']
    /** See `RetentionRun.apply`. */
    applyRules: RetentionRun['apply']
  }

/** What retention would remove: versions of a local repository, or files that a remote one holds of its upstream. */
export interface Foreseen extends Omit<Victim, 'steps'> {
  /** Where the search continues. */
  cursor: string
}

export interface PreviewOptions {
  /** Rules to preview in place of the repository's own ones. */
  policy?: RetentionPolicy | undefined
  /** Rules to preview in place of those of its project. */
  projectPolicy?: RetentionPolicy | undefined
  after?: string | undefined
  limit: number
  /** Repositories that the reader may see. undefined: all. */
  seen?: readonly RepositoryRecord[] | undefined
  progress?: PreviewProgress
}

export interface Preview {
  items: Foreseen[]
  next: string | null
  /** Nodes that have to report their downloads first. Until then, everything that they may serve counts as used. */
  silentNodes: SilentNode[]
}

const DAY_S = 86_400
const AT_MINUTE = 180
const PREVIEW_MS = 5_000
const PREVIEWED_AT_ONCE = 16
const RESTORE_PAGE = 500

export class Retentions {
  readonly #parts: RetentionsParts
  readonly #removals: Removals
  readonly #cached: CachedFiles

  constructor(parts: RetentionsParts) {
    this.#parts = parts
    this.#removals = new Removals(parts.pool)
    this.#cached = new CachedFiles(parts)
  }

  /** What the rules would remove now, without removing anything. */
  async preview(record: RepositoryRecord, options: PreviewOptions): Promise<Preview> {
    const { policy, projectPolicy, limit } = options
    const own = policy ? { ...record, retention: policy } : record
    const policies = projectPolicy
      ? [...policiesOf({ ...own, project: undefined }, this.#parts.metadata), projectPolicy]
      : policiesOf(own, this.#parts.metadata)
    const silentNodes = await this.#parts.uses.silentNodes(record)
    const endMs = performance.now() + PREVIEW_MS
    const items: Foreseen[] = []
    const found =
      record.type === 'remote'
        ? this.#foreseenFiles(record, policies, options)
        : this.#foreseen(record, policies, options)
    for await (const { cursor, some } of found) {
      items.push(...some.map((one) => ({ ...one, cursor })))
      // A package is never divided, since it has to be judged as a whole.
      if (items.length >= limit || performance.now() > endMs) return { items, next: cursor, silentNodes }
    }
    return { items, next: null, silentNodes }
  }

  removals(record: RepositoryRecord, filter: RemovalFilter): Promise<Removal[]> {
    return this.#removals.list(record.scope, filter)
  }

  jobs(): JobKind[] {
    return [
      jobKind({
        name: 'retention',
        summary: 'Removes what the retention rules of repositories and projects do not keep',
        input: z.strictObject({ repository: z.string().optional() }),
        schedule: { everySeconds: DAY_S, atMinute: AT_MINUTE },
        deletesByAge: true,
        run: ({ repository }, job) => this.#parts.applyRules(repository, job),
      }),
      jobKind({
        name: 'restore',
        summary: 'Brings back versions that retention rules removed',
        input: z.strictObject({
          repository: z.string(),
          job: z.string().optional(),
          package: z.string().optional(),
        }),
        run: (input, job) => this.#restore(input, job),
      }),
    ]
  }

  async #restore(
    input: { repository: string; job?: string | undefined; package?: string | undefined },
    job: RunningJob,
  ): Promise<JobData> {
    const record = existing(input.repository, this.#parts.metadata)
    const repository = this.#parts.open(record)
    const total = { restored: 0, failed: 0 }
    let firstRefusal: string | undefined
    for (let after = job.position?.after as string | undefined; ;) {
      const page = await this.#removals.list(record.scope, { ...input, after, limit: RESTORE_PAGE })
      for (const { id, package: name, label, path } of page) {
        job.signal.throwIfAborted()
        after = id
        try {
          await restoreVersion(this.#parts, repository, path, BY)
          total.restored++
        } catch (error) {
          if (!(error instanceof RegistryError)) throw error
          // It is there again already.
          if (error.code === 'artifact_missing') continue
          total.failed++
          const refusal = `${name} ${label}: ${error.message}`
          firstRefusal ??= refusal
          job.log(refusal)
        }
        job.progress({ done: total.restored, unit: 'versions' }, { after })
      }
      if (page.length === RESTORE_PAGE) continue
      if (total.failed === 0) return total
      const sentence = `${total.failed} of ${total.failed + total.restored} versions were not restored. The first is ${firstRefusal}`
      throw new RegistryError('conflict', sentence)
    }
  }

  async *#foreseen(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    { after, seen, progress = { count: 0 } }: PreviewOptions,
  ): AsyncGenerator<{ cursor: string; some: Omit<Victim, 'steps'>[] }> {
    // Somebody waits for a preview, so it lets other requests in, but does not rest.
    const pace = new GivingWay(undefined, WITHOUT_RESTS)
    const search = await Victims.in({ ...this.#parts, removals: this.#removals, seen, pace }, record, policies)
    if (!search) return
    const onBegun = (versions: number) => {
      progress.count += versions
    }
    for await (const { package: cursor, victims } of search.all(after, PREVIEWED_AT_ONCE, onBegun))
      yield { cursor, some: victims.map(({ steps: _, ...victim }) => victim) }
  }

  async *#foreseenFiles(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    { after, progress = { count: 0 } }: PreviewOptions,
  ): AsyncGenerator<{ cursor: string; some: Omit<Victim, 'steps'>[] }> {
    for await (const { to: cursor, read, unused } of this.#cached.unused(record, policies, after)) {
      progress.count += read
      const some = (await this.#cached.stillStored(record, unused)).map(({ rule, file }) => {
        const { package: name, version, publishedAt, path, size } = file
        return { package: name, version, label: version, tags: [], publishedAt, rule, bytes: size, path }
      })
      yield { cursor, some }
    }
  }
}
