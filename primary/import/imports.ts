/**
 * Imports, as REST and the jobs use them. An import has one job at a time, which plans or copies, so the limit of its plan holds for all
 * requests to its source.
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
import { mapRepositories } from './mapping.js'
import type { ImportParts } from './parts.js'
import type { SecretsRequest, SecretsSummary } from './people/secrets.js'
import { importSecrets, surveyPeople } from './people/step.js'
import { checkPlan, type ImportPlan, invalidPlan, wantedIn } from './plan.js'
import { parsePlan } from './plan.reader.js'
import { planText, saidIn, withAccepted } from './plan-text.js'
import { RoundProgress } from './progress.js'
import { countDifferences, type ListPage, type ReportParts, reportOf } from './report.js'
import { plannedJournals, runRound } from './round.js'
import { sourceKinds } from './source-kinds.js'
import { AgreedSettings } from './source-settings.js'
import { type ImportSummary, isBusy, repositoryStatus, summaryOf, whyIncomplete } from './status.js'
import { survey } from './survey.js'
import { validatorsNote } from './validators.js'
import { type VerifyRequest, verify } from './verify/verification.js'
import { ImportVisibility } from './visibility.js'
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
  readonly #turn = new SerialQueue()
  /** The progress of the jobs that run in this process, by import. */
  readonly #running = new Map<string, RoundProgress>()
  /** Jobs and verifications take turns at the source of each import. */
  readonly #sourceTurns = new Map<string, Slots>()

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
    const reported = await this.#reported(record)
    const { openIn, ...differences } = await countDifferences(reported)
    const statusOf = (journal: Journal) => repositoryStatus(this.#parts, journal, openIn.get(journal.head.source) ?? 0)
    return {
      ...summary,
      asked: planInput.safeParse((await this.#jobOf(record))?.input).data ?? null,
      plan: text ?? null,
      survey: record.survey ?? null,
      secrets: text === undefined ? [] : await wantedSecrets(this.#parts, await parsePlan(text)),
      repositories: await Promise.all(reported.journals.map(statusOf)),
      differences,
    }
  }

  /** Starts a job that writes a plan. An applied plan stays in force until the new one is applied. */
  plan(input: PlanInput, credential: UpstreamCredential | undefined, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { name, source } = input
      await checkSource(this.#parts, source)
      const [before] = await this.#table.list(name)
      if (before?.plan !== undefined && (await parsePlan(before.plan)).source.address !== source.address)
        throw new RegistryError('conflict', `The import ${name} has another source; choose another name`)
      await this.#requireIdle(before)
      await this.#table.ensure(name, boundTo(source.address, credential))
      await this.#table.setJob(name, (await this.#parts.jobs.add(PLAN_JOB, input, by)).id)
    })
  }

  /** Makes the repositories, and starts a round. */
  apply(name: string, { plan: given, credential, secrets = {} }: PlanApproval, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { metadata, nowMs } = this.#parts
      const [before] = await this.#table.list(name)
      const text = given ?? before?.draft ?? before?.plan
      if (text === undefined) throw new RegistryError('missing', `There is no plan for an import ${name}`)
      const plan = await parsePlan(text)
      if (plan.name !== name) throw invalidPlan(`is that of the import ${plan.name}, not of ${name}`)
      await checkSource(this.#parts, plan.source)
      checkApplicable(this.#parts, plan, secrets)
      await this.#requireIdle(before)
      await this.#table.ensure(name, boundTo(plan.source.address, credential))
      const applied = before?.plan === undefined ? undefined : await parsePlan(before.plan)
      await applyRepositories(this.#parts, plan, applied, secrets, by)
      await this.#table.setPlan(name, text, { at: new Date(nowMs()).toISOString(), number: metadata.head.number })
      await this.#startRound(name, {}, by)
    })
  }

  round(name: string, options: RoundOptions, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const record = await this.#existing(name)
      const { repository } = options.retry ?? {}
      if (
        !(await appliedPlan(record)).repositories.some(({ from }) => from === (repository ?? from)) &&
        repository !== undefined
      )
        throw new RegistryError('missing', `The plan of ${name} has no repository ${repository}`)
      if (options.last && options.quick) throw new RegistryError('invalid', 'The last round must list everything')
      await this.#requireIdle(record)
      await this.#startRound(name, options, by)
    })
  }

  /** Adds names to the list `accept`, or takes them out of it, in the applied plan and in one that waits for confirmation. */
  accept(name: string, names: readonly string[], isUndone: boolean): Promise<void> {
    return this.#turn.run(async () => {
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
      // The list may have grown too long.
      await parsePlan(text)
      await this.#table.setTexts(name, text, record.draft && withAccepted(record.draft, changed))
    })
  }

  /** Ends the present job. The next round goes on where it ended. */
  stop(name: string): Promise<void> {
    return this.#turn.run(async () => {
      const job = await this.#jobOf(await this.#existing(name))
      if (job) await this.#parts.jobs.cancel(job.id)
    })
  }

  /** Forgets plan, journal and credential. What was imported stays. */
  remove(name: string): Promise<void> {
    return this.#turn.run(async () => {
      await this.#requireIdle(await this.#existing(name))
      await this.#table.remove(name)
    })
  }

  /** Takes password hashes or tokens for the accounts that the import has created. */
  async secrets(name: string, request: SecretsRequest, by: string): Promise<SecretsSummary> {
    return importSecrets(this.#parts, await appliedPlan(await this.#existing(name)), request, by)
  }

  async report(name: string, page: ListPage): Promise<z.output<typeof importReport>> {
    const record = await this.#existing(name)
    const incomplete = whyIncomplete(record, await this.#jobOf(record))
    return { ...(await reportOf(await this.#reported(record), page)), incomplete }
  }

  async publishedSince(name: string, page: ListPage): ReturnType<typeof publishedHere> {
    const record = await this.#existing(name)
    return publishedHere(this.#parts, record, await this.#journals(record), page)
  }

  /** A replay continues an earlier request, so it waits for a round that has begun in between. */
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
      { plan, losses, credential: await this.#table.credential(name), turn: this.#sourceTurn(name) },
      request,
    )
  }

  async runPlan({ name, source: given, limits: asked }: PlanInput, job: RunningJob): Promise<JobData> {
    const { signal } = job
    const { plan: applied } = await this.#ownedBy(job, name)
    const earlier = checkPlan(
      applied === undefined
        ? { name, source: { ...given, kind: '' }, validate: true, repositories: [] }
        : await parsePlan(applied),
    )
    const { kind: named = earlier.source.kind || undefined } = given
    const options = given.options ? { ...earlier.source.options, ...given.options } : earlier.source.options
    const wanted = { ...given, kind: named, options }
    const limits = { ...earlier.limits, ...asked, requests: asked?.requests ?? earlier.limits.requests }
    const access = { source: wanted, limits, credential: await this.#table.credential(name), signal }
    const planning = this.#tracked(name, job, (progress) =>
      withSource(this.#parts, access, async (source, kind) => {
        const [offered, visibility] = [await source.repositories(), await ImportVisibility.of(this.#parts, name)]
        const agreed = await AgreedSettings.of(this.#parts, name, earlier.repositories)
        const mapped = mapRepositories(this.#parts, offered, earlier.repositories, visibility, agreed)
        await agreed.save()
        await visibility.notePlanned(offered, earlier.repositories)
        const product = source.product ?? kind.title
        const found = await survey(this.#parts, { source, product, limits, progress, signal }, mapped)
        // Rounds go on naming a repository that has vanished, until an administrator decides about it.
        const names = new Set(offered.map((one) => one.name))
        const vanished = wantedIn(earlier).filter(
          ({ from, key }) => !names.has(from) && this.#parts.metadata.repository(key),
        )
        found.notes.push(
          ...vanished.map(({ from, key }) => `The source no longer has ${from}, and ${key} is still here.`),
        )
        const repositories = [...mapped.map(({ planned }) => planned), ...vanished]
        const plan = checkPlan({ ...earlier, source: { ...wanted, kind: kind.name }, limits, repositories })
        const people = await surveyPeople(this.#parts, source, plan)
        found.notes.push(validatorsNote(this.#parts, plan), ...people.notes)
        // A temporary refusal must not stop an applied import from following the source's rights.
        const bringsPeople = applied === undefined ? people.canCome : plan.people
        await this.#table.setDraft(name, planText({ ...plan, people: bringsPeople }, found), found)
        return { files: found.files, bytes: found.bytes }
      }),
    )
    // Somebody waits for the plan, so the job is not postponed.
    return planning.catch((error: unknown) => {
      throw error instanceof RegistryError ? new RegistryError('upstream', error.message, { cause: error }) : error
    })
  }

  async runRound(input: RoundInput, job: RunningJob): Promise<JobData> {
    const { metadata, nowMs } = this.#parts
    const { name, round } = input
    const { signal, by } = job
    const record = await this.#ownedBy(job, name)
    const plan = await appliedPlan(record)
    const user = metadata.access('user', by)
    if (!user || user.disabled)
      throw new RegistryError('forbidden', `${by} may no longer import; start a round yourself`)
    const principal = { name: by, user, token: undefined }
    const access = { ...plan, credential: await this.#table.credential(name), signal }
    const isPlanned = saidIn(record.plan ?? '')
    const knownLosses = new Set(record.differences.flatMap((one) => (one.repository === PEOPLE ? one.reason : [])))
    const { notes, differences, ...counts } = await this.#tracked(name, job, (progress) =>
      withSource(this.#parts, access, (source) =>
        runRound(this.#parts, { source, input, plan, principal, progress, signal, job, isPlanned, knownLosses }),
      ),
    )
    // A retry completes the last round that it follows directly.
    const [previous] = record.rounds
    const isLast = input.retry ? previous?.is_last === true && previous.round >= round - 1 : input.last === true
    if (isLast) differences.push(...(await obstaclesToSwitch(this.#parts, plan)))
    const compared = { ...record, differences }
    const { open } = await countDifferences(await this.#reported(compared))
    const seconds = Math.round((nowMs() - Date.parse((await this.#jobOf(record))?.startedAt ?? '')) / 1000) || 0
    await this.#turn.run(async () => {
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

  async #tracked<T>(name: string, job: RunningJob, work: (progress: RoundProgress) => Promise<T>): Promise<T> {
    const progress: RoundProgress = new RoundProgress(this.#parts.nowMs, () => {
      const { done, total } = progress.status
      // A new position shows the job runner that this run has made progress, however often it is interrupted.
      job.progress(
        { done: done.files, total: total?.files, unit: 'files' },
        total ? { left: total.files - done.files } : undefined,
      )
    })
    await this.#sourceTurn(name).enter(job.signal)
    this.#running.set(name, progress)
    try {
      return await work(progress)
    } finally {
      this.#running.delete(name)
      this.#sourceTurn(name).leave()
    }
  }

  #sourceTurn(name: string): Slots {
    const turn = this.#sourceTurns.get(name) ?? new Slots(1, Number.POSITIVE_INFINITY)
    this.#sourceTurns.set(name, turn)
    return turn
  }

  async #startRound(name: string, options: RoundOptions, by: string, dueAt?: string): Promise<void> {
    const input = { ...options, name, round: await this.#table.nextRound(name) }
    await this.#table.setJob(name, (await this.#parts.jobs.add(ROUND_JOB, input, by, dueAt)).id)
  }

  /** Throws `conflict` for a job that a newer one has replaced, or that was started directly instead of through the import. */
  async #ownedBy({ id }: RunningJob, name: string): Promise<ImportRecord> {
    const record = await this.#turn.run(() => this.#existing(name))
    if (record.job === id) return record
    throw new RegistryError('conflict', `Job ${id} is not the present one of the import ${name}; use cairn import`)
  }

  /** Throws if a job is running. A round that is merely scheduled gives way. */
  async #requireIdle(record: ImportRecord | undefined): Promise<void> {
    const job = record && (await this.#jobOf(record))
    if (record && job?.state === 'running') throw busyError(record.name)
    if (job?.state === 'waiting') await this.#parts.jobs.cancel(job.id)
  }

  async #summary(before: ImportRecord): Promise<ImportSummary> {
    const job = await this.#jobOf(before)
    // A job that has just ended has changed the record.
    const [record = before] = isBusy(job) ? [] : await this.#table.list(before.name)
    const summary = await summaryOf(this.#parts, record, job, this.#running.get(record.name)?.status)
    // An acceptance can be taken back after the last round.
    const isReopened = summary.state === 'finished' && (await countDifferences(await this.#reported(record))).open > 0
    return isReopened ? { ...summary, state: 'copied' } : summary
  }

  async #reported(record: ImportRecord): Promise<ReportParts> {
    const plan = record.plan === undefined ? { name: record.name, accept: [] } : await parsePlan(record.plan)
    return { pool: this.#parts.pool, plan, journals: await this.#journals(record), differences: record.differences }
  }

  async #journals({ plan }: ImportRecord): Promise<Journal[]> {
    return plan === undefined ? [] : plannedJournals(this.#parts, await parsePlan(plan))
  }

  /** Jobs are forgotten some months after their end. */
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

function boundTo(address: string, credential: UpstreamCredential | undefined): OriginCredential | undefined {
  const url = urlOf(address)
  return url && credential && { origin: url.origin, credential }
}
