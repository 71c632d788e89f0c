/**
 * The operations on imports from other registries, for the REST endpoints and the job runner. An import goes through these steps:
 *
 * 1. `plan` starts a job (`runPlan`) that surveys the source and writes a draft of the plan, which an administrator may edit.
 * 2. `apply` puts the plan in force, creates its repositories, and starts the first round.
 * 3. A round (`runRound`) is a job that copies what has changed at the source. Each repository's journal records what became of its files.
 * 4. `report` lists what still differs from the source, and `accept` marks differences as intended. The import is finished once a round
 *    with `last` has run and every difference is accepted.
 *
 * An import has one job at a time, so the limits in its plan hold for all requests to its source.
 */
import type { z } from 'zod'
import type { ImportStatus, importReport } from '../../protocol/rest/shapes/imports.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Slots } from '../../protocol/runtime/slots.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { JobData, RunningJob } from '../jobs/job.js'
import type { JobRecord } from '../jobs/job-table.js'
import type { OriginCredential, UpstreamCredential } from '../packages/upstream/credentials.js'
import { applyRepositories, checkApplicable, type UpstreamSecrets, wantedSecrets } from './apply.js'
import { checkSource, urlOf, withSource } from './connect.js'
import { obstaclesToSwitch, PEOPLE } from './differences.js'
import { type ImportRecord, ImportTable } from './import-table.js'
import { PLAN_JOB, type PlanInput, planInput, ROUND_JOB, type RoundInput, type RoundOptions } from './job-inputs.js'
import type { Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import type { SecretsRequest, SecretsSummary } from './people/secrets.js'
import { importSecrets } from './people/step.js'
import { type ImportPlan, invalidPlan } from './plan.js'
import { parsePlan } from './plan.reader.js'
import { saidIn, withAccepted } from './plan-text.js'
import { draftBasis, draftPlan } from './planning.js'
import { RoundProgress } from './progress.js'
import { countDifferences, type ListPage, type ReportParts, reportOf } from './report.js'
import { plannedJournals, runRound } from './round.js'
import { sourceKinds } from './source-kinds.js'
import { type ImportSummary, isBusy, repositoryStatus, summaryOf, whyIncomplete } from './status.js'
import { type VerifyRequest, verify } from './verify/verification.js'
import { publishedHere } from './way-back.js'

export interface PlanApproval {
  /** YAML. Default: the plan that waits for confirmation, or the one that was applied. */
  plan?: string | undefined
  credential?: UpstreamCredential | undefined
  secrets?: UpstreamSecrets | undefined
}

export class Imports {
  readonly kinds = sourceKinds.map(({ name, title }) => ({ name, title }))
  readonly #parts: ImportParts
  readonly #table: ImportTable
  /** Changes to imports are made one at a time. */
  readonly #changes = new SerialQueue()
  /** The progress of the jobs that run in this process, by import. */
  readonly #running = new Map<string, RoundProgress>()
  /** One lock for each import, so that only one job or verification reads its source at a time. */
  readonly #sourceLocks = new Map<string, Slots>()

  constructor(parts: ImportParts) {
    this.#parts = parts
    this.#table = new ImportTable(parts)
  }

  async list(): Promise<ImportSummary[]> {
    return Promise.all((await this.#table.list()).map((record) => this.#summary(record)))
  }

  async summary(name: string): Promise<ImportSummary> {
    return this.#summary(await this.#existing(name))
  }

  async status(name: string): Promise<ImportStatus> {
    const summary = await this.summary(name)
    const record = await this.#existing(name)
    const text = record.draft ?? record.plan
    const reportParts = await this.#reportParts(record)
    const { openIn, ...differences } = await countDifferences(reportParts)
    const statusOf = (journal: Journal) => repositoryStatus(this.#parts, journal, openIn.get(journal.head.source) ?? 0)
    return {
      ...summary,
      asked: planInput.safeParse((await this.#jobOf(record))?.input).data ?? null,
      plan: text ?? null,
      survey: record.survey ?? null,
      secrets: text === undefined ? [] : await wantedSecrets(this.#parts, await parsePlan(text)),
      repositories: await Promise.all(reportParts.journals.map(statusOf)),
      differences,
    }
  }

  /** Starts a job that writes a plan. An applied plan stays in force until the new one is applied, but its scheduled round is cancelled. */
  plan(input: PlanInput, credential: UpstreamCredential | undefined, by: string): Promise<void> {
    return this.#changes.run(async () => {
      const { name, source } = input
      await checkSource(this.#parts, source)
      const [before] = await this.#table.list(name)
      if (before?.plan !== undefined && (await parsePlan(before.plan)).source.address !== source.address)
        throw new RegistryError('conflict', `The import ${name} has another source; choose another name`)
      await this.#requireIdle(before)
      await this.#table.ensure(name, credentialForOrigin(source.address, credential))
      await this.#table.setJob(name, (await this.#parts.jobs.add(PLAN_JOB, input, by)).id)
    })
  }

  /** Puts a plan in force, creates its repositories, and starts a round. */
  apply(name: string, { plan: given, credential, secrets = {} }: PlanApproval, by: string): Promise<void> {
    return this.#changes.run(async () => {
      const { metadata, nowMs } = this.#parts
      const [before] = await this.#table.list(name)
      const text = given ?? before?.draft ?? before?.plan
      if (text === undefined) throw new RegistryError('missing', `There is no plan for an import ${name}`)
      const plan = await parsePlan(text)
      if (plan.name !== name) throw invalidPlan(`is that of the import ${plan.name}, not of ${name}`)
      await checkSource(this.#parts, plan.source)
      checkApplicable(this.#parts, plan, secrets)
      await this.#requireIdle(before)
      await this.#table.ensure(name, credentialForOrigin(plan.source.address, credential))
      const applied = before?.plan === undefined ? undefined : await parsePlan(before.plan)
      await applyRepositories(this.#parts, plan, applied, secrets, by)
      await this.#table.setPlan(name, text, { at: new Date(nowMs()).toISOString(), number: metadata.head.number })
      await this.#startRound(name, {}, by)
    })
  }

  /** Starts a round of the applied plan. */
  round(name: string, options: RoundOptions, by: string): Promise<void> {
    return this.#changes.run(async () => {
      const record = await this.#existing(name)
      const { repositories } = await appliedPlan(record)
      const { repository } = options.retry ?? {}
      if (repository !== undefined && !repositories.some(({ from }) => from === repository))
        throw new RegistryError('missing', `The plan of ${name} has no repository ${repository}`)
      if (options.last && options.quick) throw new RegistryError('invalid', 'The last round must list everything')
      await this.#requireIdle(record)
      await this.#startRound(name, options, by)
    })
  }

  /**
   * Accepts differences from the source by adding their names to the plan's list `accept`. With `isUndone`, it takes the names out again.
   * Both the applied plan and a draft are changed.
   */
  accept(name: string, names: readonly string[], isUndone: boolean): Promise<void> {
    return this.#changes.run(async () => {
      const record = await this.#existing(name)
      const { accept, repositories } = await appliedPlan(record)
      if (isBusy(await this.#jobOf(record))) throw busyError(name)
      const known = [...repositories.map(({ from }) => from), ...record.differences.map((one) => one.repository)]
      for (const one of names) {
        if (isUndone && !accept.includes(one))
          throw new RegistryError(
            'missing',
            `${one} is not in the list \`accept\` of the plan. A folder or its repository may be`,
          )
        if (!isUndone && !known.some((repository) => `${one}/`.startsWith(`${repository}/`)))
          throw new RegistryError('missing', `${one} does not begin with the name of a repository at the source`)
      }
      const changed = isUndone ? accept.filter((one) => !names.includes(one)) : [...new Set([...accept, ...names])]
      const text = withAccepted(record.plan ?? '', changed)
      // Parsing throws if the list has grown too long.
      await parsePlan(text)
      await this.#table.setTexts(name, text, record.draft && withAccepted(record.draft, changed))
    })
  }

  /** Ends the present job. The next round goes on where it ended. */
  stop(name: string): Promise<void> {
    return this.#changes.run(async () => {
      const job = await this.#jobOf(await this.#existing(name))
      if (job) await this.#parts.jobs.cancel(job.id)
    })
  }

  /** Forgets plan, journal and credential. What was imported stays. */
  remove(name: string): Promise<void> {
    return this.#changes.run(async () => {
      await this.#requireIdle(await this.#existing(name))
      await this.#table.remove(name)
    })
  }

  /** Imports password hashes or tokens for the accounts that the import has created. */
  async secrets(name: string, request: SecretsRequest, by: string): Promise<SecretsSummary> {
    return importSecrets(this.#parts, await appliedPlan(await this.#existing(name)), request, by)
  }

  /** Lists how the repositories here differ from the source. */
  async report(name: string, page: ListPage): Promise<z.output<typeof importReport>> {
    const record = await this.#existing(name)
    const incomplete = whyIncomplete(record, await this.#jobOf(record))
    return { ...(await reportOf(await this.#reportParts(record), page)), incomplete }
  }

  /** Lists what has been published here since the import began. */
  async publishedSince(name: string, page: ListPage): ReturnType<typeof publishedHere> {
    const record = await this.#existing(name)
    return publishedHere(this.#parts, record, await this.#journals(record), page)
  }

  /**
   * Compares what clients get here with what they get from the source. This is refused while a job runs, except for a replay of logged reads
   * (`options.reads`): a log arrives in many requests, so a later one waits for a round that has begun in between.
   */
  async verify(name: string, request: VerifyRequest): Promise<void> {
    const record = await this.#existing(name)
    const plan = await appliedPlan(record)
    if (!request.options.reads && (await this.#jobOf(record))?.state === 'running')
      throw new RegistryError('conflict', `The import ${name} is at work; verify it afterwards`, {
        code: 'import_busy',
      })
    const losses = record.differences.filter(({ repository }) => repository === PEOPLE)
    await verify(
      this.#parts,
      { plan, losses, credential: await this.#table.credential(name), turn: this.#sourceLock(name) },
      request,
    )
  }

  /** The work of the job that `plan` starts. */
  async runPlan(input: PlanInput, job: RunningJob): Promise<JobData> {
    const { name } = input
    const { signal } = job
    const record = await this.#recordOfCurrentJob(job, name)
    const basis = await draftBasis(input, record.plan)
    const credential = await this.#table.credential(name)
    const access = { source: basis.source, limits: basis.limits, credential, signal }
    const planning = this.#runAtSource(name, job, (progress) =>
      withSource(this.#parts, access, async (source, kind) => {
        const { text, surveyed } = await draftPlan(this.#parts, basis, { source, kind, progress, signal })
        await this.#table.setDraft(name, text, surveyed)
        return { files: surveyed.files, bytes: surveyed.bytes }
      }),
    )
    // Somebody waits for the plan, so every failure gets a kind that ends the job instead of postponing it.
    return planning.catch((error: unknown) => {
      throw error instanceof RegistryError ? new RegistryError('upstream', error.message, { cause: error }) : error
    })
  }

  /** The work of a round's job. It records the result, and schedules the next round if the plan asks for regular ones. */
  async runRound(input: RoundInput, job: RunningJob): Promise<JobData> {
    const { metadata, nowMs } = this.#parts
    const { name, round } = input
    const { signal, by } = job
    const record = await this.#recordOfCurrentJob(job, name)
    const plan = await appliedPlan(record)
    const user = metadata.access('user', by)
    if (!user || user.disabled)
      throw new RegistryError('forbidden', `${by} may no longer import; start a round yourself`)
    const principal = { name: by, user, token: undefined }
    const access = { ...plan, credential: await this.#table.credential(name), signal }
    const isPlanned = saidIn(record.plan ?? '')
    const knownLosses = new Set(record.differences.flatMap((one) => (one.repository === PEOPLE ? one.reason : [])))
    const { notes, differences, ...counts } = await this.#runAtSource(name, job, (progress) =>
      withSource(this.#parts, access, (source) =>
        runRound(this.#parts, { source, input, plan, principal, progress, signal, job, isPlanned, knownLosses }),
      ),
    )
    // A retry counts as the last round if it directly follows a round that was marked as the last one.
    const [previous] = record.rounds
    const isLast = input.retry ? previous?.is_last === true && previous.round >= round - 1 : input.last === true
    if (isLast) differences.push(...(await obstaclesToSwitch(this.#parts, plan)))
    const compared = { ...record, differences }
    const { open } = await countDifferences(await this.#reportParts(compared))
    const seconds = Math.round((nowMs() - Date.parse((await this.#jobOf(record))?.startedAt ?? '')) / 1000) || 0
    await this.#changes.run(async () => {
      signal.throwIfAborted()
      await this.#table.addRound(compared, {
        round,
        ended_at: new Date(nowMs()).toISOString(),
        seconds,
        is_last: isLast,
        ...counts,
        differences: open,
        notes,
      })
      const dueAt = new Date(nowMs() + plan.every_minutes * 60_000).toISOString()
      if (plan.every_minutes > 0 && !isLast) await this.#startRound(name, { quick: true }, by, dueAt)
    })
    return counts
  }

  /** Runs a job's work while holding the lock of the source, and shows its progress in the job and in the import's summary. */
  async #runAtSource<T>(name: string, job: RunningJob, work: (progress: RoundProgress) => Promise<T>): Promise<T> {
    const progress: RoundProgress = new RoundProgress(this.#parts.nowMs, () => {
      const { done, total } = progress.status
      // A new position shows the job runner that this run has made progress, however often it is interrupted.
      job.progress(
        { done: done.files, total: total?.files, unit: 'files' },
        total ? { left: total.files - done.files } : undefined,
      )
    })
    await this.#sourceLock(name).enter(job.signal)
    this.#running.set(name, progress)
    try {
      return await work(progress)
    } finally {
      this.#running.delete(name)
      this.#sourceLock(name).leave()
    }
  }

  #sourceLock(name: string): Slots {
    const lock = this.#sourceLocks.get(name) ?? new Slots(1, Number.POSITIVE_INFINITY)
    this.#sourceLocks.set(name, lock)
    return lock
  }

  async #startRound(name: string, options: RoundOptions, by: string, dueAt?: string): Promise<void> {
    const input = { ...options, name, round: await this.#table.nextRound(name) }
    await this.#table.setJob(name, (await this.#parts.jobs.add(ROUND_JOB, input, by, dueAt)).id)
  }

  /** Throws `conflict` for a job that a newer one has replaced, or that was started directly instead of through the import. */
  async #recordOfCurrentJob({ id }: RunningJob, name: string): Promise<ImportRecord> {
    const record = await this.#changes.run(() => this.#existing(name))
    if (record.job === id) return record
    throw new RegistryError('conflict', `Job ${id} is not the present one of the import ${name}; use cairn import`)
  }

  /** Throws `conflict` if a job is running. A job that has not started, such as a scheduled round, is cancelled. */
  async #requireIdle(record: ImportRecord | undefined): Promise<void> {
    const job = record && (await this.#jobOf(record))
    if (record && job?.state === 'running') throw busyError(record.name)
    if (job?.state === 'waiting') await this.#parts.jobs.cancel(job.id)
  }

  async #summary(before: ImportRecord): Promise<ImportSummary> {
    const job = await this.#jobOf(before)
    // The job may have ended and changed the record since `before` was read, so the record is read again.
    const [record = before] = isBusy(job) ? [] : await this.#table.list(before.name)
    const summary = await summaryOf(this.#parts, record, job, this.#running.get(record.name)?.status)
    // A finished import has open differences again if an acceptance was taken back after the last round.
    const isReopened =
      summary.state === 'finished' && (await countDifferences(await this.#reportParts(record))).open > 0
    return isReopened ? { ...summary, state: 'copied' } : summary
  }

  async #reportParts(record: ImportRecord): Promise<ReportParts> {
    const plan = record.plan === undefined ? { name: record.name, accept: [] } : await parsePlan(record.plan)
    return { pool: this.#parts.pool, plan, journals: await this.#journals(record), differences: record.differences }
  }

  async #journals({ plan }: ImportRecord): Promise<Journal[]> {
    return plan === undefined ? [] : plannedJournals(this.#parts, await parsePlan(plan))
  }

  /** undefined: the import has no job, or its job ended months ago and has been forgotten. */
  async #jobOf({ job }: ImportRecord): Promise<JobRecord | undefined> {
    return this.#parts.jobs.get(job ?? '').catch((error: unknown) => {
      if (error instanceof RegistryError && error.kind === 'missing') return undefined
      throw error
    })
  }

  async #existing(name: string): Promise<ImportRecord> {
    const [record] = name.includes('\0') ? [] : await this.#table.list(name)
    if (record) return record
    throw new RegistryError('missing', `There is no import ${name}`)
  }
}

async function appliedPlan({ name, plan }: ImportRecord): Promise<ImportPlan> {
  if (plan !== undefined) return parsePlan(plan)
  throw new RegistryError('conflict', `The plan of ${name} has not been applied`)
}

function busyError(name: string): RegistryError {
  return new RegistryError('conflict', `The import ${name} is at work; wait for it, or stop it`, {
    code: 'import_busy',
  })
}

/** Binds a credential to the origin of the source's URL. undefined: there is no credential, or the source is a folder. */
function credentialForOrigin(
  address: string,
  credential: UpstreamCredential | undefined,
): OriginCredential | undefined {
  const url = urlOf(address)
  return url && credential && { origin: url.origin, credential }
}
