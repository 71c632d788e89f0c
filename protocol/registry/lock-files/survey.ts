/** Counts how much of a lock file this machine holds, or fetches it, and reports the progress. */

import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type LockQuestion, type LockReport, MAX_NAMED } from '../../contract/wire/lock-survey.js'
import type { Format } from '../../format/format.js'
import { parsePlatform } from '../../format/lock-file.js'
import type { Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { withPauses } from '../../runtime/pauses.js'
import type { Blobs } from '../../stores/blobs/store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { eachLocked, lockSupportOf } from './batch.js'
import { fetchLockedFiles, findHeldFiles, type LockedVersionState } from './holding.js'
import { isWhole, sentenceOf, verdictOf } from './verdict.js'

export interface LockSurveyParts {
  metadata: Pick<Metadata, 'repository' | 'access'>
  formats: readonly Format[]
  open: (record: RepositoryRecord, principal: Principal) => Repository
  blobs: Pick<Blobs, 'has' | 'settled'>
}

const REPORT_MS = 1_000
const REASON_CHARACTERS = 300

/** Yields a report every second or two, even during a large file, and a complete one at the end. Throws a `RegistryError` if it cannot look. */
export async function* surveyLocks(
  { metadata, formats, open, blobs }: LockSurveyParts,
  { repository: key, user: name, platform, isFetching, withStates, locked }: LockQuestion,
  signal: AbortSignal,
): AsyncGenerator<LockReport, void, undefined> {
  const record = metadata.repository(key)
  if (!record) throw new RegistryError('missing', `There is no repository ${key} here`)
  const lock = lockSupportOf(formats, record)
  const repository = open(record, { name, user: metadata.access('user', name), token: undefined })
  const context = {
    lock,
    blobs,
    signal,
    platform: platform === undefined ? undefined : parsePlatform(platform),
    repository: isFetching ? repository : repository.held(),
  }
  const report: LockReport = { done: 0, held: 0, fetchedBytes: 0, missing: [], isComplete: false }
  const states: LockedVersionState[] = []
  const progress = (): LockReport => (withStates ? { ...report, states: states.splice(0) } : report)
  let reportedMs = performance.now()
  for await (const found of withPauses(
    eachLocked(context, locked, isFetching ? fetchLockedFiles : findHeldFiles),
    REPORT_MS,
  )) {
    if (found) add(report, found)
    if (found && withStates) states.push(found)
    if (performance.now() - reportedMs < REPORT_MS) continue
    reportedMs = performance.now()
    yield progress()
  }
  yield { ...progress(), isComplete: true }
}

function add(report: LockReport, found: LockedVersionState): void {
  report.done++
  for (const { state, size = 0 } of found.files) if (state === 'fetched') report.fetchedBytes += size
  if (isWhole(found, false)) report.held++
  else if (report.missing.length < MAX_NAMED) {
    const [first] = verdictOf([found], false).missing
    const { package: name, version } = found
    const reason = first ? sentenceOf(first).slice(0, REASON_CHARACTERS) : ''
    report.missing.push({ package: name, version, reason })
  }
}
