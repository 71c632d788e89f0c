/**
 * The doctor's check for guards that are on, but cannot look. It repeats gaps of the overview, and says nothing where nobody has chosen a
 * guard. A guard that sees nothing at all, or has lost its data, is a warning. One that lacks only a part is advice.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { advice, type Diagnosis, orOk, warning } from '../../../protocol/process/doctor/examine.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type AdvisoryGuardParts, unreadGaps } from './advisory-guards.js'
import { signatureGaps } from './signature-gaps.js'
import { coverageIn, noSourceFor, SOURCES_PAGE } from './topic-coverage.js'

export type ProtectionCheckParts = AdvisoryGuardParts & { metadata: Pick<Metadata, 'repositories'> }

const ADD_SOURCES =
  'Run `cairn protection start`, with --distribution for those in your images. `cairn advisory sources` shows why a source gives nothing'
const SEE_UNREAD = 'Cairn calls none of these versions clean. The area Protection of the console says why'
const RENEW_TRUST = 'Supply the trust root or a newer key, or take the signer out of the policy'

export async function checkProtection(parts: ProtectionCheckParts): Promise<Diagnosis[]> {
  const repositories = parts.metadata.repositories()
  const unverifiable = signatureGaps(parts, repositories).map(({ reason, page }) =>
    warning(withoutStop(reason), RENEW_TRUST, page),
  )
  if (!reliesOnAdvisories(parts)) return unverifiable
  const stores = repositories.filter(({ type }) => type !== 'virtual')
  const unread = (await unreadGaps(parts, stores)).map(({ reason, page }) =>
    advice(withoutStop(reason), SEE_UNREAD, page),
  )
  return orOk([...unverifiable, ...uncovered(parts, stores), ...unread], 'The guards that are on have their data')
}

function reliesOnAdvisories({ metadata }: ProtectionCheckParts): boolean {
  return (
    metadata.accessAll('advisorySource').length > 0 ||
    (metadata.access('advisoryPolicy', 'policy')?.blockFrom ?? 'malware') !== 'malware' ||
    metadata.accessAll('stage').some((stage) => storedConditions(stage).advisoriesFrom !== undefined)
  )
}

function uncovered(parts: ProtectionCheckParts, stores: readonly RepositoryRecord[]): Diagnosis[] {
  const topics = [coverageIn(parts, stores, 'malware'), coverageIn(parts, stores, 'vulnerabilities')]
  const isBlind = topics.every(({ isAnyCovered }) => !isAnyCovered)
  const withoutSource = [...new Set(topics.flatMap((one) => one.formatsWithoutSource))].sort()
  const gaps = new Map(topics.flatMap(({ otherGaps }) => otherGaps).map(({ reason, isFault }) => [reason, isFault]))
  if (withoutSource.length > 0) gaps.set(noSourceFor(withoutSource.join(', ')), false)
  return [...gaps].map(([reason, isFault]) =>
    (isBlind || isFault ? warning : advice)(reason, ADD_SOURCES, SOURCES_PAGE),
  )
}

/** The doctor's findings end without a full stop. */
function withoutStop(sentence: string): string {
  return sentence.replace(/\.$/, '')
}
