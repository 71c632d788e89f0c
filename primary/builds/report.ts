/** Checks what a build reports, and adds it to the build's record. */
import { type BuildFact, cleanFacts } from '../../protocol/builds.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Principal } from '../../protocol/ports.js'
import { labelOf } from '../../protocol/rules/reason.js'
import type { BuildFile } from './build-file.js'
import type { AddedToBuild, BuildStep, BuildTable } from './build-table.js'
import { type BuildSender, headOf, stepKeyOf } from './identity.js'
import { type ReportedFileParts, ReportedFiles, type ReportedInput, type ReportedOutput } from './reported-files.js'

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
 * Throws `forbidden` for a version that the sender has not published, and `conflict` for one that another build has given out. Such an
 * output that is named without its repository is left out instead, since build tools list files that they never publish.
 */
export async function recordBuild(
  parts: ReportedFileParts & { table: BuildTable },
  sender: Principal & BuildSender,
  report: BuildReport,
): Promise<AddedToBuild> {
  const files = new ReportedFiles(parts, sender)
  const head = headOf(sender, cleanFacts(report.facts), report.step?.id)
  const [inputs, outputs]: [BuildFile[], BuildFile[]] = [[], []]
  let { leftOut } = report
  for (const named of report.inputs) {
    const found = await files.input(named)
    if (found?.every(({ key }) => Buffer.byteLength(key) <= LONGEST_KEY_BYTES)) inputs.push(...found)
    else leftOut++
  }
  for (const named of report.outputs) {
    const own = await files.output(named)
    const taken = own && (await parts.table.takenFrom(head, own))
    const free = own?.filter((file) => !taken?.has(file))
    if (free && (free.length > 0 || taken?.size === 0)) outputs.push(...free)
    else if (!('repository' in named)) leftOut++
    else if (own) throw new RegistryError('conflict', `Another build has given out ${labelOf(named)}`)
    else throw new RegistryError('forbidden', `You have not published ${labelOf(named)} to ${named.repository}`)
  }
  const { id, ...details } = report.step ?? {}
  const step = id === undefined ? undefined : { ...details, key: stepKeyOf(sender.user, id) }
  return parts.table.add(head, { step, inputs, outputs, leftOut })
}
