/** Applies the retention rules of all repositories, shows in advance what they would remove, and brings back what they removed. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord, RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { GivingWay, WITHOUT_RESTS } from '../../../protocol/runtime/giving-way.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import { type RestoreParts, restoreVersion } from '../repositories/restore.js'
import { CachedFiles, type CachedFilesParts } from './cached-files.js'
import { type Removal, type RemovalFilter, Removals } from './removals.js'
import type { SilentNode } from './uses.js'
import { type PackageVictims, policiesOf, type Victim, Victims, type VictimsParts } from './victims.js'

export type RetentionsParts = Omit<VictimsParts, 'removals' | 'pace'> &
  CachedFilesParts &
  RestoreParts & { metadata: VictimsParts['metadata'] & CachedFilesParts['metadata'] & RestoreParts['metadata'] }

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
}

export interface Preview {
  items: Foreseen[]
  next: string | null
  /** Nodes that have to report their downloads first. Until then, everything that they may serve counts as used. */
  silentNodes: SilentNode[]
}

const DAY_S = 86_400
const AT_MINUTE = 180
/** Steps in one change of the log. Requests wait while a change is applied. */
const MAX_STEPS = 50
const PREVIEW_MS = 5_000
const PREVIEWED_AT_ONCE = 16
const RESTORE_PAGE = 500
const BY: Principal = { name: 'retention', user: undefined, token: undefined }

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
    const { policy, projectPolicy, after, limit } = options
    const own = policy ? { ...record, retention: policy } : record
    const policies = projectPolicy
      ? [...policiesOf({ ...own, project: undefined }, this.#parts.metadata), projectPolicy]
      : policiesOf(own, this.#parts.metadata)
    const silentNodes = await this.#parts.uses.silentNodes(record)
    const endMs = performance.now() + PREVIEW_MS
    const items: Foreseen[] = []
    const found =
      record.type === 'remote'
        ? this.#foreseenFiles(record, policies, after)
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
        run: ({ repository }, job) => this.#run(repository, job),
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

  async #run(only: string | undefined, job: RunningJob): Promise<JobData> {
    const { metadata } = this.#parts
    const records = only === undefined ? metadata.repositories() : [existing(only, metadata)]
    const total = { removed: 0, expired: 0, willFreeBytes: 0, freedBytes: 0, failed: 0 }
    const pace = new GivingWay(job.signal)
    const beganMs = this.#parts.nowMs()
    for (const [done, record] of records.entries()) {
      job.progress({ done, total: records.length, unit: 'repositories' })
      const policies = policiesOf(record, metadata)
      if (policies.length === 0 || record.type === 'virtual') continue
      const asksForUse = policies.some(({ rules }) => rules.some(({ unusedDays }) => unusedDays !== undefined))
      if (asksForUse) await this.#parts.uses.awaitReports(record, beganMs, job.signal)
      const silent = asksForUse ? await this.#parts.uses.silentNodes(record) : []
      if (silent.length > 0)
        job.log(
          `${record.key}: everything counts as used, because of nodes that do not report: ${silent.map(({ name }) => name).join(', ')}`,
        )
      try {
        if (record.type === 'remote') await this.#expire(record, policies, job, total)
        else await this.#remove(record, policies, job, total, pace)
      } catch (error) {
        if (!(error instanceof RegistryError) || job.signal.aborted) throw error
        total.failed++
        job.log(`${record.key}: ${error.message}`)
      }
    }
    return total
  }

  async #remove(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    job: RunningJob,
    total: { removed: number; willFreeBytes: number },
    pace: GivingWay,
  ): Promise<void> {
    const search = await Victims.in({ ...this.#parts, removals: this.#removals, pace }, record, policies)
    if (!search) return
    for await (const first of search.all()) {
      if (pace.isDue) await pace.pause()
      for (let found = first; found.victims.length > 0;) {
        job.signal.throwIfAborted()
        const some = upTo(MAX_STEPS, found.victims)
        const number = await this.#commit(record, { ...found, victims: some }, job)
        if (number === undefined) break
        total.removed += some.length
        total.willFreeBytes += some.reduce((sum, { bytes }) => sum + bytes, 0)
        if (some.length === found.victims.length) break
        await pace.pause()
        found = await search.left(found, some.length, number)
      }
    }
  }

  /** Returns the number of the last change. undefined: the package has changed meanwhile, or a node has it on lease, and stays until the next run. */
  async #commit(
    record: RepositoryRecord,
    { package: name, last, victims }: PackageVictims,
    job: RunningJob,
  ): Promise<number | undefined> {
    const at = new Date(this.#parts.nowMs()).toISOString()
    // Written first, so that nothing disappears without a note.
    const going = [...(await this.#takenAlong(record, victims)), ...victims]
    const ids = await this.#removals.add(
      record.scope,
      going.map(({ steps: _, tags: __, publishedAt: ___, ...victim }) => ({ ...victim, job: job.id, at })),
    )
    try {
      const { target } = this.#parts.open(record)
      const position = await target?.commit(
        victims.flatMap(({ steps }) => steps),
        BY,
        { package: name, last },
      )
      for (const { label, rule, bytes } of victims)
        job.log(`${record.key}: removed ${name} ${label} by ${rule}, ${bytes} bytes`)
      return position?.number
    } catch (error) {
      await this.#removals.drop(ids)
      if (!(error instanceof RegistryError && error.kind === 'conflict')) throw error
      job.log(`${record.key}: ${name} stays for now. ${error.message}`)
      return undefined
    }
  }

  /** Versions of the same package that go with the victims, such as the binaries of a recipe. A restore brings them back one by one. */
  async #takenAlong({ scope }: RepositoryRecord, victims: readonly Victim[]): Promise<Victim[]> {
    const found = victims.flatMap((victim) =>
      victim.steps.map(async (step): Promise<Victim[]> => {
        if (step.kind !== 'remove' || step.package !== victim.package || step.version === victim.version) return []
        const version = await this.#parts.metadata.version(scope, step.package, step.version)
        const path = version?.files[0]?.path
        return path === undefined ? [] : [{ ...victim, version: step.version, label: step.version, bytes: 0, path }]
      }),
    )
    return (await Promise.all(found)).flat()
  }

  async #expire(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    job: RunningJob,
    total: { expired: number; freedBytes: number },
  ): Promise<void> {
    for await (const page of this.#cached.unused(record, policies)) {
      job.signal.throwIfAborted()
      const { expired, freedBytes } = await this.#cached.expire(record, page)
      total.expired += expired
      total.freedBytes += freedBytes
    }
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
    { after, seen }: PreviewOptions,
  ): AsyncGenerator<{ cursor: string; some: Omit<Victim, 'steps'>[] }> {
    // Somebody waits for a preview, so it lets other requests in, but does not rest.
    const pace = new GivingWay(undefined, WITHOUT_RESTS)
    const search = await Victims.in({ ...this.#parts, removals: this.#removals, seen, pace }, record, policies)
    if (!search) return
    for await (const { package: cursor, victims } of search.all(after, PREVIEWED_AT_ONCE))
      yield { cursor, some: victims.map(({ steps: _, ...victim }) => victim) }
  }

  async *#foreseenFiles(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    after: string | undefined,
  ): AsyncGenerator<{ cursor: string; some: Omit<Victim, 'steps'>[] }> {
    for await (const { to: cursor, unused } of this.#cached.unused(record, policies, after)) {
      const some = (await this.#cached.stillStored(record, unused)).map(({ rule, file }) => {
        const { package: name, version, publishedAt, path, size } = file
        return { package: name, version, label: version, tags: [], publishedAt, rule, bytes: size, path }
      })
      yield { cursor, some }
    }
  }
}

function existing(key: string, metadata: { repositories(): RepositoryRecord[] }): RepositoryRecord {
  const record = metadata.repositories().find((one) => one.key === key)
  if (record) return record
  throw new RegistryError('missing', `There is no repository ${key}`)
}

/** At least one victim, and no more than fit into one change. */
function upTo(most: number, victims: readonly Victim[]): Victim[] {
  let steps = 0
  const fitting = victims.findIndex((victim, i) => {
    steps += victim.steps.length
    return i > 0 && steps > most
  })
  return fitting < 0 ? [...victims] : victims.slice(0, fitting)
}
