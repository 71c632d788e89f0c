/**
 * The job that verifies all stored versions of a repository again. It can end a quarantine, but never withholds a version that is already
 * usable.
 */
import type pg from 'pg'
import { z } from 'zod'
import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type JobData, type JobKind, jobKind, type RunningJob } from '../../jobs/job.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { listUnderReview } from '../../packages/admission/review-list.js'
import { storedManifests } from '../../packages/admission/stored.js'
import { PackageReview } from './package-review.js'
import type { SignatureTables } from './tables.js'
import type { SignatureVerdicts } from './verdicts.js'

export interface VerifyJobParts {
  verdicts: SignatureVerdicts
  tables: SignatureTables
  admission: Pick<Admission, 'contextOf'>
  metadata: Pick<Metadata, 'repository' | 'repositories'>
  pool: Pick<pg.Pool, 'query'>
  /** ISO 8601. */
  now: () => string
}

export const VERIFY_JOB = 'verify-signatures'
const PAGE = 1000
const MOST_LOGGED = 100

export function verifyJob(parts: VerifyJobParts): JobKind {
  return jobKind({
    name: VERIFY_JOB,
    summary:
      'Verifies the signatures of the versions in a repository again, and approves the quarantined ones that pass',
    input: z.strictObject({ repository: z.string().max(200) }),
    run: async ({ repository: key }, job) => {
      const repository = parts.metadata.repository(key)
      if (!repository || repository.type === 'virtual')
        throw new RegistryError('invalid', `There is no local or remote repository ${key}`)
      return verifyAll(repository, parts, job)
    },
  })
}

async function verifyAll(repository: RepositoryRecord, parts: VerifyJobParts, job: RunningJob): Promise<JobData> {
  const { verdicts, tables, admission, metadata, now } = parts
  const context = admission.contextOf(repository)
  const counts = { verified: 0, missing: 0, failed: 0, unchecked: 0, unreadable: 0 }
  const startedAt = now()
  let review: PackageReview | undefined
  let done = 0
  for await (const { package: name, version, files } of versionsOf(context, parts.pool)) {
    job.signal.throwIfAborted()
    // The policy has changed, and that change has queued another job.
    if (JSON.stringify(metadata.repository(repository.key)?.signatures) !== JSON.stringify(repository.signatures))
      return counts
    if (review?.name !== name) review = new PackageReview(verdicts, context, name)
    try {
      await review.withVouched({ version, tags: [], paths: files.map(({ path }) => path) }, 'again')
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (counts.unreadable++ < MOST_LOGGED) job.log(`${labelOf({ package: name, version })}: ${error.message}`)
    }
    for (const state of review.states.splice(0)) counts[state]++
    job.progress({ done: ++done, unit: 'versions' })
  }
  await tables.forgetVerdicts(repository.scope, startedAt)
  await tables.keepOnly(metadata.repositories().map(({ scope }) => scope))
  return counts
}

/**
 * Without a policy, only the quarantined versions matter. Quarantined files of an upstream have no records, so they are listed separately.
 */
async function* versionsOf(context: AdmissionContext, pool: VerifyJobParts['pool']): AsyncGenerator<Manifest> {
  const { scope, signatures, type } = context.repository
  if (signatures) yield* storedManifests(context)
  if (signatures && (type === 'local' || context.format.upstream?.lookup)) return
  for (let after: VersionKey | undefined; ;) {
    const held = await listUnderReview(pool, { scope, state: 'held' }, { after, limit: PAGE })
    yield* held
    if (held.length < PAGE) return
    after = held.at(-1)
  }
}
