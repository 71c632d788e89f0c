/**
 * Notifies validators of what a proposal has changed (`Validator.afterCommit`). The client is told of a quarantine only if the version is
 * still quarantined afterwards.
 */

import type { Position, Step } from '../../../protocol/contract/records/changes.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { isReviewRefusal } from '../../../protocol/registry/rules/review.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'
import { tagsIn, versionOf } from './tags.js'
import type { CommittedVersion } from './validator.js'
import { isAdmitted } from './versions.js'

export async function withFollowers(
  context: AdmissionContext,
  proposal: Proposal,
  admit: (proposal: Proposal) => Promise<Position>,
  onError: (error: unknown) => void,
): Promise<Position> {
  const { repository, panel, metadata } = context
  const followers = panel.of(repository).filter((one) => one.afterCommit !== undefined)
  const versions = followers.length === 0 ? [] : committedIn(context, proposal.steps)
  if (versions.length === 0) return admit(proposal)
  const follow = () => Promise.all(followers.map((one) => one.afterCommit?.(repository, versions).catch(onError)))
  const notices: string[] = []
  const position = await admit({ ...proposal, onQuarantined: (notice) => notices.push(notice) }).catch(
    async (error: unknown) => {
      // A file of an upstream that is quarantined fails its request, although its review was committed.
      if (isReviewRefusal(error)) await follow()
      throw error
    },
  )
  await follow()
  for (const notice of notices) {
    const now = await Promise.all(versions.map((key) => metadata.version(repository.scope, key.package, key.version)))
    if (now.some((version) => withholds(version?.review))) proposal.onQuarantined?.(notice)
  }
  return position
}

function committedIn({ format }: AdmissionContext, steps: readonly Step[]): CommittedVersion[] {
  const found = new Map<string, VersionKey & { paths: string[] }>()
  for (const step of steps) {
    const key = step.kind === 'hold' || step.kind === 'withdraw' || step.kind === 'restore' ? step : versionOf(step)
    if (!key || !isAdmitted(format, key)) continue
    const id = `${key.package}\0${key.version}`
    const known = found.get(id) ?? { package: key.package, version: key.version, paths: [] }
    if (step.kind === 'hold') known.paths.push(step.file.path)
    found.set(id, known)
  }
  return [...found.values()].map((version) => ({ ...version, tags: tagsIn(steps, version) }))
}
