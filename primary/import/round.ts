/**
 * One round: the records of all repositories first, then the bytes of what is new or changed, then the deletions. Before a file is copied,
 * access here is narrowed to what the source allowed after that file was listed. The journal holds all of the round's state, so an
 * interrupted round continues with the repository that was being listed, or with the files that had not come.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { ImportRound } from '../../protocol/rest/shapes/imports.js'
import type { RunningJob } from '../jobs/job.js'
import { tagsChangedHere } from './changed-tags.js'
import { Copy } from './copy.js'
import { Destination, type ImportWriter } from './destination.js'
import { compareRepositories, lossAsDifference, type RepositoryDifference } from './differences.js'
import { rebuildStore } from './fetch.js'
import type { RoundInput } from './job-inputs.js'
import { type ItemState, Journal } from './journal.js'
import { listRepository, listVanished } from './listing.js'
import type { ImportParts } from './parts.js'
import { hasImportedPeople, importPeople } from './people/step.js'
import { type ImportPlan, wantedIn } from './plan.js'
import type { RoundProgress } from './progress.js'
import { removeGone } from './removal.js'
import { commitRevisions } from './revisions.js'
import { advanceSeries, seriesFault } from './series.js'
import type { Source, SourceItem, SourceRepository } from './source.js'
import { keepServed } from './still-served.js'
import { ImportVisibility } from './visibility.js'

export interface RoundParts extends ImportWriter {
  source: Source
  input: RoundInput
  progress: RoundProgress
  job: Pick<RunningJob, 'log'>
  /** Whether the applied plan has told the administrator this already. */
  isPlanned: (sentence: string) => boolean
  /** The losses of users and rights that the previous round has named. They stay differences even if a newer plan lists them. */
  knownLosses: ReadonlySet<string>
}

interface Transfer {
  repository: SourceRepository
  journal: Journal
  destination: Destination
}

interface RoundResult extends Pick<ImportRound, 'files' | 'bytes' | 'removed' | 'failed' | 'notes'> {
  differences: RepositoryDifference[]
}

export async function runRound(parts: ImportParts, round: RoundParts): Promise<RoundResult> {
  const { source, input, plan, progress, signal, job } = round
  const isComplete = !input.quick && !input.retry
  const notes = new Map<string, string>()
  const offered = await offeredBy(source)
  // A listing may take hours or fail, so closing does not wait for it.
  await closePrivate(parts, round, offered, notes)
  const listed = await transfersOf(parts, round, offered)
  await sideBySide(
    listed,
    source.hasSerialListings ? plan.limits.requests : 1,
    async ({ repository, journal, destination }) => {
      progress.repository = repository.name
      await journal.distrustBefore(parts.metadata.head.epoch)
      const fault = await seriesFault(parts.pool, journal.head.scope, repository)
      if (fault !== undefined) await journal.setListed(input.round, undefined, fault)
      else if (await reopenFor(journal, input)) {
        const { support } = destination
        await listRepository(
          { source, repository, journal, support, progress, deletions: plan.deletions, signal },
          input,
        )
      }
    },
  )
  const mayTurnPrivate = listed.some(({ repository }) => repository.settings?.public)
  const latest = mayTurnPrivate || input.last ? await offeredBy(source) : offered
  const withheld = await closePrivate(parts, round, latest, notes)
  const hasPeople = await hasImportedPeople(parts, plan)
  let people = hasPeople
    ? await followPeople(parts, round, 'before copying')
    : { notes: [], losses: [...round.knownLosses], isOutdated: false }
  for (const { repository } of people.isOutdated ? listed : []) withheld.set(repository.name, OUTDATED_RIGHTS)
  const transfers = listed.filter(({ repository }) => !withheld.has(repository.name))
  for (const { repository, journal } of listed)
    if (withheld.has(repository.name)) await journal.setListed(input.round, undefined, withheld.get(repository.name))
  if (progress.done.files > 1000) await transfers[0]?.journal.analyse()
  progress.beginCopying(await sumOf(transfers, ['pending', 'early']))
  const heldBack = await rebuildAll(round, transfers)
  let files = 0
  let removed = await followVanished(parts, round, offered)
  for (const { repository, journal, destination } of transfers) {
    progress.repository = repository.name
    const read = (item: SourceItem) => source.read(repository, item)
    const copy = new Copy({
      destination,
      journal,
      progress,
      read,
      heldBack: heldBack.get(repository.name),
      requests: plan.limits.requests,
      isQuick: input.quick === true,
      onUnexpected: (error) => parts.log.warn(errorFields(error), 'a file was not imported'),
    })
    await copy.run()
    if (!input.force_deletions) await keepServed(destination, journal, read)
    const gone = await finishCopy(parts, destination, journal)
    const reopened = (await copy.reopenCollided(gone > 0)) + (isComplete ? await journal.reopenRemoved() : 0)
    if (reopened > 0) await copy.run()
    if (reopened > 0 && destination.support.revisions) removed += await finishCopy(parts, destination, journal)
    removed += gone
    files += copy.files
    await advanceSeries(parts.pool, journal, repository)
    job.log(`${repository.name} was copied to ${destination.record.key}`)
  }
  // Waits for the indexes, so that clients find the imported files once the round has ended.
  await Promise.race([parts.indexer.settled(), delay(INDEXES_MS, undefined, { ref: false })])
  const failed = (await sumOf(transfers, FAILED)).files
  if (!hasPeople && isComplete) people = await followPeople(parts, round, 'after copying')
  const differences = await compareRepositories(parts, plan, latest, await plannedJournals(parts, plan))
  for (const loss of people.losses) differences.push(lossAsDifference(loss))
  for (const { destination, journal } of input.last ? transfers : [])
    for (const tag of await tagsChangedHere(destination, journal)) differences.push(tag)
  return {
    files,
    bytes: progress.done.bytes,
    removed,
    failed,
    notes: [...notes.values(), ...people.notes],
    differences,
  }
}

/** Applies the patches of an export. Returns the packages that must wait, for each repository. */
async function rebuildAll(
  { source, progress }: RoundParts,
  transfers: readonly Transfer[],
): Promise<Map<string, ReadonlyMap<string, string>>> {
  const heldBack = new Map<string, ReadonlyMap<string, string>>()
  for (const { repository, journal, destination } of transfers) {
    if (!source.rebuild || (await journal.counts()).every(({ state }) => state === 'done')) continue
    progress.repository = repository.name
    heldBack.set(repository.name, await source.rebuild(repository, rebuildStore(destination)))
  }
  return heldBack
}

/** Removes the files that the source has deleted, and returns their number. A revision gets its new files in the same commit. */
function finishCopy({ pool }: ImportParts, destination: Destination, journal: Journal): Promise<number> {
  const { revisions } = destination.support
  return revisions ? commitRevisions({ pool, destination, journal, revisions }) : removeGone(destination, journal)
}

/** Makes the files pending that the round tries again. Returns whether the round has yet to list the repository. */
async function reopenFor(journal: Journal, { round, retry, quick, last }: RoundInput): Promise<boolean> {
  if (journal.head.listed >= round) return false
  if (!retry) {
    await journal.reopen(quick ? ['failed'] : ['failed', 'diverged'])
    if (last) await journal.reopenOverwritten()
    return true
  }
  await journal.reopen(FAILED, retry.path)
  if (retry.path !== undefined) await journal.bringBack(retry.path)
  return journal.isPartlyListed(retry.path)
}

/** Returns the number of files that were removed because the source no longer has their repositories. */
async function followVanished(
  parts: ImportParts,
  round: RoundParts,
  offered: ReadonlyMap<string, SourceRepository>,
): Promise<number> {
  let removed = 0
  for (const journal of await plannedJournals(parts, round.plan)) {
    const record = parts.metadata.scope(journal.head.scope)
    if (!record || offered.has(journal.head.source)) continue
    await listVanished(journal, round.plan.deletions, round.input)
    removed += await finishCopy(parts, await Destination.open(parts, record, round), journal)
  }
  return removed
}

/** Throws only after all work has ended, so that nothing writes to a journal once the round has failed. */
async function sideBySide(
  transfers: readonly Transfer[],
  width: number,
  work: (one: Transfer) => Promise<void>,
): Promise<void> {
  const waiting = transfers.values()
  const workers = Array.from({ length: width }, async () => {
    for (const one of waiting) await work(one)
  })
  await Promise.allSettled(workers)
  await Promise.all(workers)
}

async function offeredBy(source: Source): Promise<Map<string, SourceRepository>> {
  return new Map((await source.repositories()).map((one) => [one.name, one]))
}

/** Adds a note for each repository that has none yet. Returns why repositories must not be copied, by their names at the source. */
async function closePrivate(
  parts: ImportParts,
  { plan, principal, job }: RoundParts,
  offered: ReadonlyMap<string, SourceRepository>,
  notes: Map<string, string>,
): Promise<Map<string, string>> {
  const visibility = await ImportVisibility.of(parts, plan.name)
  const closed = await visibility.follow(parts, plan, offered, principal.name)
  for (const [from, note] of closed.notes) {
    if (notes.has(from)) continue
    notes.set(from, `${from}: ${note}`)
    job.log(`${from}: ${note}`)
  }
  return closed.withheld
}

/** Returns what the plan did not say: the users and rights that cannot come, and notes such as those about withdrawn rights. */
async function followPeople(
  parts: ImportParts,
  { source, plan, principal, job, isPlanned, knownLosses }: RoundParts,
  when: Parameters<typeof importPeople>[4],
): Promise<Record<'notes' | 'losses', string[]> & { isOutdated: boolean }> {
  const { log, withdrawn, losses, isOutdated = false } = await importPeople(parts, source, plan, principal.name, when)
  for (const line of [...log, ...withdrawn]) job.log(line)
  const news = log.filter((line) => !isPlanned(line) && !losses.includes(line))
  const more = news.length > PEOPLE_NOTES ? ["The log of the round's job says more about people and rights"] : []
  return {
    notes: [...withdrawn, ...news.slice(0, PEOPLE_NOTES), ...more],
    losses: losses.filter((loss) => knownLosses.has(loss) || !isPlanned(loss)),
    isOutdated,
  }
}

const PEOPLE_NOTES = 20
const OUTDATED_RIGHTS =
  'Nothing was copied, and no user or right was changed, because the source lacks a file with users or rights that an earlier round has read'
/** The wait for indexes is limited, because in a busy registry they may never settle. */
const INDEXES_MS = 30_000
const FAILED: readonly ItemState[] = ['failed', 'refused']

/** The journals of the plan's local repositories, in its order. */
export async function plannedJournals(parts: ImportParts, plan: ImportPlan): Promise<Journal[]> {
  const journals = await Journal.of(parts, plan.name)
  return wantedIn(plan).flatMap(({ from, key, type }) => {
    const scope = parts.metadata.repository(key)?.scope
    return journals.filter(({ head }) => type === 'local' && head.source === from && head.scope === scope)
  })
}

async function transfersOf(
  parts: ImportParts,
  round: RoundParts,
  offered: ReadonlyMap<string, SourceRepository>,
): Promise<Transfer[]> {
  const { plan, input } = round
  const transfers: Transfer[] = []
  for (const journal of await plannedJournals(parts, plan)) {
    const { source: name, scope } = journal.head
    if (name !== (input.retry?.repository ?? name)) continue
    const [repository, record] = [offered.get(name), parts.metadata.scope(scope)]
    if (repository && record)
      transfers.push({ repository, journal, destination: await Destination.open(parts, record, round) })
  }
  return transfers
}

async function sumOf(transfers: readonly Transfer[], states: readonly ItemState[]) {
  const sum = { files: 0, bytes: 0, unsized: 0 }
  for (const { journal } of transfers)
    for (const { state, files, bytes, unsized } of await journal.counts()) {
      if (!states.includes(state)) continue
      sum.files += files
      sum.bytes += bytes
      sum.unsized += unsized
    }
  return sum
}
