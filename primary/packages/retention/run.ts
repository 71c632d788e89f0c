/** Applies the retention rules of all repositories, or of one. */
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord, RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { failpoint } from '../../../protocol/runtime/failpoint.js'
import { GivingWay } from '../../../protocol/runtime/giving-way.js'
import type { JobData, RunningJob } from '../../jobs/job.js'
import { CachedFiles, type CachedFilesParts } from './cached-files.js'
import { Removals } from './removals.js'
import { type PackageVictims, policiesOf, type Victim, Victims, type VictimsParts } from './victims.js'

export type RetentionRunParts = Omit<VictimsParts, 'removals' | 'pace'> & CachedFilesParts

/** Steps in one change of the log. Requests wait while a change is applied. */
const MAX_STEPS = 50
export const BY: Principal = { name: 'retention', user: undefined, token: undefined }

export class RetentionRun {
  readonly #parts: RetentionRunParts
  readonly #removals: Removals
  readonly #cached: CachedFiles

  constructor(parts: RetentionRunParts) {
    this.#parts = parts
    this.#removals = new Removals(parts.pool)
    this.#cached = new CachedFiles(parts)
  }

  /** `only`: the key of a repository; undefined: all. */
  async apply(only: string | undefined, job: RunningJob): Promise<JobData> {
    const { metadata } = this.#parts
    const records = only === undefined ? metadata.repositories() : [existing(only, metadata)]
    await this.#removals.dropUnfulfilled()
    const { removed, willFreeBytes } = await this.#removals.totalOf(job.id)
    const total = { removed, expired: 0, willFreeBytes, freedBytes: 0, failed: 0 }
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
    failpoint('task-proposal-noted')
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
}

export function existing(key: string, metadata: { repositories(): RepositoryRecord[] }): RepositoryRecord {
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
