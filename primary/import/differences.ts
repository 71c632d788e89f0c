/**
 * Names the ways in which whole repositories differ from the source after a round. A round never creates a repository or widens access to
 * one, so these wait for an administrator. Files that differ are in the journals.
 */
import type { ImportReportLine } from '../../protocol/rest/shapes/imports.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { countUnderReview } from '../packages/admission/review-list.js'
import { wantedSecrets } from './apply.js'
import type { Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import { type ImportPlan, wantedIn } from './plan.js'
import { hiddenAtRoot } from './root-host.js'
import type { SourceRepository } from './source.js'
import { AgreedSettings } from './source-settings.js'

/** The path is empty, or a word such as `:public`, by which one aspect can be accepted without all files of the repository. */
export type RepositoryDifference = Pick<ImportReportLine, 'repository' | 'path' | 'outcome' | 'reason'>

/** Takes the place of a repository in the name of a difference that concerns users or rights. */
export const PEOPLE = ':people'

/** The name follows from the sentence, so accepting one loss accepts no other that is worded differently. */
export function lossAsDifference(reason: string): RepositoryDifference {
  return { repository: PEOPLE, path: sha256(reason).slice(0, 8), outcome: 'failed', reason }
}

/** `journals`: those of the plan's local repositories, which have their own problems. */
export async function compareRepositories(
  parts: ImportParts,
  plan: ImportPlan,
  offered: ReadonlyMap<string, SourceRepository>,
  journals: readonly Journal[],
): Promise<RepositoryDifference[]> {
  const found: RepositoryDifference[] = []
  const lacks = (repository: string, reason: string) => found.push({ repository, path: '', outcome: 'failed', reason })
  const keeps = (repository: string, path: string, reason: string) =>
    found.push({ repository, path, outcome: 'kept', reason })
  const planning = command`cairn import plan ${plan.source.address} --name ${plan.name}`
  const planned = new Set(plan.repositories.map(({ from }) => from))
  for (const { name, refusal } of offered.values()) {
    const advice = refusal ?? `To bring it, make and apply a new plan: ${planning}`
    if (!planned.has(name)) lacks(name, `The source has this repository, and the plan does not. ${advice}`)
  }
  const agreed = await AgreedSettings.of(parts, plan.name, plan.repositories)
  const journaled = new Set(journals.map(({ head }) => head.source))
  for (const { from, key, type, format } of wantedIn(plan)) {
    const source = offered.get(from)
    const isHere = type === 'local' ? journaled.has(from) : parts.metadata.repository(key) !== undefined
    if (!source) {
      agreed.noteVanished(from)
      if (isHere && type !== 'local')
        keeps(from, '', `The source no longer has this repository, and ${key} is still here`)
    } else if (!isHere) lacks(from, `${key} was deleted here. To bring it back, apply the plan again`)
    else if (source.type !== type || source.format !== format)
      keeps(from, ':type', `It is a ${source.type} ${source.format} repository at the source, and ${key} is not`)
    else
      for (const [field, value] of Object.entries(agreed.compare(source))) {
        const reason =
          field === 'public' && value
            ? `It has become public at the source. To open it here: ${command`cairn repo update ${key} --public`}`
            : `The source has changed ${field}. Change it in ${key}, or make and apply a new plan: ${planning}`
        keeps(from, `:${field}`, reason)
      }
  }
  await agreed.save()
  return found
}

/** Finds what is normal during the days of copying, and would make installs fail after the switch. */
export async function obstaclesToSwitch(parts: ImportParts, plan: ImportPlan): Promise<RepositoryDifference[]> {
  const found: RepositoryDifference[] = []
  const withoutSecret = new Set((await wantedSecrets(parts, plan)).map(({ key }) => key))
  for (const { from: repository, key, type } of wantedIn(plan)) {
    const add = (path: string, reason: string) => found.push({ repository, path, outcome: 'failed', reason })
    const record = parts.metadata.repository(key)
    if (!record) continue
    const { scope } = record
    for (const name of await hiddenAtRoot(parts, record)) {
      const [other] = name.split('/')
      const advice = command`cairn repo update ${key} --host NAME`
      add(
        `:hosts/${other}`,
        `The address of ${name} leads to the repository ${other}. Give ${key} its old host: ${advice}`,
      )
    }
    if (withoutSecret.has(key))
      add(':secret', `${key} lacks the secret for its upstream. Apply the plan again to give it`)
    if (type === 'local' && (await countUnderReview(parts.pool, { scope, state: 'held' })) > 0)
      add(':quarantine', `Clients cannot install the versions that wait in quarantine: cairn quarantine list ${key}`)
  }
  return found
}
