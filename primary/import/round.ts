/**
 * One round: the records of all repositories first, then the bytes of what is new or changed, then the deletions. The journal holds all of
 * its state, so an interrupted round continues with the repository that was being listed, or with the files that had not come.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type { ImportRound } from '../../protocol/api/shapes/imports.js'
import { errorFields } from '../../protocol/observe/log.js'
import type { RunningJob } from '../jobs/job.js'
import { Copy } from './copy.js'
import { Destination, type ImportWriter } from './destination.js'
import type { RoundInput } from './job-inputs.js'
import { type ItemState, Journal } from './journal.js'
import { listRepository } from './listing.js'
import type { ImportParts } from './parts.js'
import { type ImportPlan, wantedIn } from './plan.js'
import type { RoundProgress } from './progress.js'
import { removeGone } from './removal.js'
import { advanceSeries, seriesFault } from './series.js'
import type { Source, SourceRepository } from './source.js'

export interface RoundParts extends ImportWriter {
  source: Source
  input: RoundInput
  progress: RoundProgress
  job: Pick<RunningJob, 'log'>
}

interface Transfer {
  repository: SourceRepository
  journal: Journal
  destination: Destination
}

export async function runRound(
  parts: ImportParts,
  round: RoundParts,
): Promise<Pick<ImportRound, 'files' | 'bytes' | 'removed' | 'failed'>> {
  const { source, input, plan, progress, signal, job } = round
  const transfers = await transfersOf(parts, round)
  for (const { repository, journal, destination } of transfers) {
    progress.repository = repository.name
    await journal.distrustBefore(parts.metadata.head.epoch)
    const fault = await seriesFault(parts.pool, journal.head.scope, repository)
    if (fault !== undefined) await journal.setListed(input.round, undefined, fault)
    else if (input.retry) await journal.reopen(['failed', 'refused'], input.retry.path)
    else if (journal.head.listed < input.round) {
      await journal.reopen(['failed'])
      const { support } = destination
      await listRepository({ source, repository, journal, support, progress, deletions: plan.deletions, signal }, input)
    }
  }
  if (progress.done.files > 1000) await transfers[0]?.journal.analyse()
  progress.beginCopying(await sumOf(transfers, ['pending', 'early']))
  const failedBefore = (await sumOf(transfers, FAILED)).files
  let removed = 0
  for (const { repository, journal, destination } of transfers) {
    progress.repository = repository.name
    await new Copy({
      destination,
      journal,
      progress,
      read: (item) => source.read(repository, item),
      requests: plan.limits.requests,
      isQuick: input.quick === true,
      onUnexpected: (error) => parts.log.warn(errorFields(error), 'a file was not imported'),
    }).run()
    removed += await removeGone(destination, journal)
    await advanceSeries(parts.pool, journal, repository)
    job.log(`${repository.name} was copied to ${destination.record.key}`)
  }
  // Clients find what has come once the round has ended.
  await Promise.race([parts.repositories.indexer.settled(), delay(INDEXES_MS, undefined, { ref: false })])
  const failed = (await sumOf(transfers, FAILED)).files
  const files = Math.max(0, progress.done.files - (failed - failedBefore))
  return { files, bytes: progress.done.bytes, removed, failed }
}

/** Indexes may never come to rest in a registry that is in use. */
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

async function transfersOf(parts: ImportParts, round: RoundParts): Promise<Transfer[]> {
  const { source, plan, input } = round
  const offered = new Map((await source.repositories()).map((one) => [one.name, one]))
  const transfers: Transfer[] = []
  for (const journal of await plannedJournals(parts, plan)) {
    const { source: name, scope } = journal.head
    if (name !== (input.retry?.repository ?? name)) continue
    const [repository, record] = [offered.get(name), parts.metadata.scope(scope)]
    if (repository && record)
      transfers.push({ repository, journal, destination: await Destination.open(parts, record, round) })
    else await journal.setListed(input.round, undefined, 'The source no longer has this repository')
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
