/** Checks what a build reports, and adds it to the build's record. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { BuildFact } from '../../../protocol/contract/records/workload.js'
import { cleanFacts } from '../../../protocol/contract/wire/build-step.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { hasScopes } from '../../../protocol/registry/access/ownership.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BuildFile } from './build-file.js'
import type { AddedToBuild, BuildStanding, BuildStep, BuildTable } from './build-table.js'
import { type BuildSender, headOf, separated, stepKeyOf } from './identity.js'
import {
  type ReportedFileParts,
  ReportedFiles,
  type ReportedInput,
  type ReportedOutput,
  scopesPublish,
} from './reported-files.js'

export interface BuildReport {
  facts: Partial<Record<BuildFact, string | undefined>>
  step: (Omit<BuildStep, 'key'> & { id: string }) | undefined
  inputs: readonly ReportedInput[]
  outputs: readonly ReportedOutput[]
  /** Entries that could not be read. */
  leftOut: number
}

/** Longer names do not fit into an index. */
const LONGEST_KEY_BYTES = 2000

/**
 * Throws `forbidden` for a version that the sender has not published, and `conflict` for one that is an output of another build. Such an
 * output that is named without its repository is left out instead, since build tools list files that they never publish.
 */
export async function recordBuild(
  parts: ReportedFileParts & { table: BuildTable },
  sender: Principal & BuildSender,
  report: BuildReport,
): Promise<AddedToBuild> {
  const files = new ReportedFiles(parts, sender)
  const { id, ...details } = report.step ?? {}
  const step = id === undefined ? undefined : { ...details, key: stepKeyOf(sender.user, id) }
  const [inputs, outputs]: [BuildFile[], BuildFile[]] = [[], []]
  let { leftOut } = report
  for (const named of report.inputs) {
    const found = await files.input(named)
    if (found?.every(({ key }) => Buffer.byteLength(key) <= LONGEST_KEY_BYTES)) inputs.push(...found)
    else leftOut++
  }
  const owned: (BuildFile[] | undefined)[] = []
  for (const named of report.outputs) owned.push(await files.output(named))
  const wanted = headOf(sender, cleanFacts(report.facts), id)
  const standing = await parts.table.standingOf(wanted, step?.key)
  const brought = owned.flatMap((own) => own ?? [])
  const head = !standing || mayAdd(parts, sender, standing, brought) ? wanted : separated(wanted)
  for (const [i, named] of report.outputs.entries()) {
    const own = owned[i]
    const taken = own && (await parts.table.outputsOfOtherBuilds(head, own))
    const free = own?.filter((file) => !taken?.has(file))
    if (free && (free.length > 0 || taken?.size === 0)) outputs.push(...free)
    else if (!('repository' in named)) leftOut++
    else if (own) throw new RegistryError('conflict', `${labelOf(named)} is an output of another build`)
    else throw new RegistryError('forbidden', `You have not published ${labelOf(named)} to ${named.repository}`)
  }
  return parts.table.add(head, { step, inputs, outputs, leftOut })
}

/**
 * A token adds to a record if its issuer says that it belongs to the run, if it has the scopes of the tokens that reported before, or if
 * the record has or gets outputs and the token's scopes permit publishing all of them.
 */
function mayAdd(
  { metadata }: ReportedFileParts,
  sender: Principal,
  { scopes, outputs, published }: BuildStanding,
  brought: readonly BuildFile[],
): boolean {
  if (sender.token?.workload?.run !== undefined || hasScopes(sender, scopes)) return true
  const all = [...outputs, ...published, ...brought]
  return all.length > 0 && all.every(({ scope, path }) => scopesPublish(sender, metadata.scope(scope), path ?? ''))
}
