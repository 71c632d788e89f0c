/**
 * The versions that retention rules must leave in the repository of a stage: for each package, those of the newest release that has it,
 * and those that a rollback of that release would bring back into use.
 */

import { keyText } from '../../../protocol/contract/records/packages.js'
import { recordsOf } from '../../../protocol/contract/records/releases.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { rowKey } from '../../../protocol/contract/records/rows.js'
import type { ReleaseContext } from './context.js'
import type { ReleaseHistory } from './history.js'
import { readPromotion } from './rollback-plan.js'

/** Releases for each package: the current one, and the one before. */
const RELEASES_KEPT = 2

export class KeptVersions {
  readonly #context: ReleaseContext
  /** Retention asks for one package after another, so the answer for a repository stays until the configuration changes. */
  #last: { scope: string; configured: number; versions: ReadonlySet<string> } | undefined

  constructor(context: ReleaseContext) {
    this.#context = context
  }

  /** Returns the versions by `keyText`. */
  async in({ key, scope }: RepositoryRecord): Promise<ReadonlySet<string>> {
    const {
      stages,
      history,
      metadata: { configured },
    } = this.#context
    const stage = stages.of(key)
    if (!stage) return new Set()
    const known = this.#last?.scope === scope && this.#last.configured === configured ? this.#last.versions : undefined
    const versions = known ?? (await keptVersions(history, stage.id, scope))
    this.#last = { scope, configured, versions }
    return versions
  }
}

/** Returns the versions by `keyText`. */
async function keptVersions(history: ReleaseHistory, stage: string, scope: string): Promise<Set<string>> {
  const kept = new Set<string>()
  const releasesOf = new Map<string, number>()
  for (const { entry, endedBy } of (await history.staysIn(stage)).toReversed()) {
    const format = Object.keys(entry.scopes).find((one) => entry.scopes[one] === scope)
    if (format === undefined || endedBy !== undefined) continue
    const versions = (await history.release(entry.release))?.versions.filter((one) => one.format === format) ?? []
    const earlierOf = (name: string) => releasesOf.get(name) ?? 0
    for (const version of versions)
      if (earlierOf(version.shown.package) < RELEASES_KEPT)
        for (const record of recordsOf(version)) kept.add(keyText(record))
    const names = new Set(versions.map(({ shown }) => shown.package))
    if (entry.id === 'promoted' && [...names].some((name) => earlierOf(name) === 0)) {
      const { rows, before } = await readPromotion(history, entry)
      for (const { table, scope: own, name, sub } of rows) {
        const tagged = table === 'tag' && own === scope ? before(rowKey(table, scope, name, sub)) : undefined
        if (tagged) kept.add(keyText({ package: name, version: tagged.version }))
      }
    }
    for (const name of names) releasesOf.set(name, earlierOf(name) + 1)
  }
  return kept
}
