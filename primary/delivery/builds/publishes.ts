/**
 * Links a publish to its build at the moment of the commit, if its token comes from the exchange or it came through `cairn run`. The log
 * names only the account, which parallel builds share. Other publishes pass untouched, and no publish fails for its record.
 */

import type { Position, Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type BuildFileParts, buildFilesOf } from './build-file.js'
import type { BuildTable } from './build-table.js'
import { headOf, stepKeyOf } from './identity.js'

export interface PublishLinkParts extends BuildFileParts {
  metadata: Metadata
  ledger: Ledger
  table: BuildTable
  onError: (error: unknown) => void
}

export function linkingPublishes(parts: PublishLinkParts): Ledger {
  const { ledger, metadata } = parts
  return {
    commit: (proposal) => {
      const { buildStep, token } = proposal
      const isOfBuild = buildStep !== undefined || (token && metadata.access('token', token.id)?.workload)
      return isOfBuild ? commitAndLink(parts, proposal) : ledger.commit(proposal)
    },
    usage: (...scopes) => ledger.usage(...scopes),
    recount: async () => await ledger.recount?.(),
  }
}

async function commitAndLink(parts: PublishLinkParts, proposal: Proposal): Promise<Position> {
  const added: (RecordedFile & VersionKey)[] = []
  // A step may repeat the files that others have published.
  for (const file of proposal.steps.flatMap(filesIn))
    if ((await parts.metadata.file(proposal.scope, file.path))?.digest !== file.digest) added.push(file)
  const position = await parts.ledger.commit(proposal)
  await link(parts, proposal, added).catch(parts.onError)
  return position
}

async function link(parts: PublishLinkParts, proposal: Proposal, added: (RecordedFile & VersionKey)[]): Promise<void> {
  const { metadata, table } = parts
  const { buildStep, scope } = proposal
  const user = metadata.access('user', proposal.by)
  const token = proposal.token && metadata.access('token', proposal.token.id)
  const files = await buildFilesOf(parts, scope, added)
  if (!user || files.length === 0) return
  if (buildStep !== undefined) await table.keepForStep(stepKeyOf(user, buildStep), files)
  // If the token names no run, the step's report will name it later.
  if (buildStep === undefined || token?.workload?.run !== undefined)
    await table.addPublished(headOf({ user, token }), files)
}

function filesIn(step: Step): (RecordedFile & VersionKey)[] {
  if (step.kind !== 'publish' && step.kind !== 'add') return []
  const { package: name, version, files } = step.kind === 'publish' ? step.manifest : step
  return files.flatMap((file) => ('offered' in file ? [] : { ...file, package: name, version }))
}
