/** Counts the requests that guards refuse, in memory and up to a maximum number of versions. A request that is served never gets here. */

import type { VersionKey } from '../../contract/records/packages.js'
import { REFUSING } from '../../format/reason.js'
import { RegistryError } from '../../runtime/errors.js'

/** The guards that refuse a download, followed by those that refuse a publish, and by stages, which refuse a release. */
export const STOPPING = [...REFUSING, 'freeze', 'unsigned', 'plugin', 'stage'] as const

export interface RefusalCount {
  /** The scope of the repository that the client asked. */
  scope: string
  rule: (typeof STOPPING)[number]
  /** For a stage, the name of the release. */
  package: string
  /** '' if all versions were refused. */
  version: string
  count: number
}

export const LONGEST_REFUSED_NAME = 300
const MOST = 5000

export class RefusalTally {
  readonly #counts = new Map<string, RefusalCount>()

  /** Counts an error if it is the refusal of a guard. */
  note(scope: string, error: unknown): void {
    if (!(error instanceof RegistryError) || !error.about) return
    const { package: name, version, isFrozen } = error.about
    const rule = isFrozen ? 'freeze' : STOPPING.find((one) => one === error.code)
    if (rule) this.count(scope, rule, { package: name, version })
  }

  count(scope: string, rule: RefusalCount['rule'], { package: name, version }: VersionKey): void {
    this.add({ scope, rule, package: shortened(name), version: shortened(version), count: 1 })
  }

  /** Versions beyond the maximum are not counted. */
  add(refusal: RefusalCount): void {
    const key = JSON.stringify([refusal.scope, refusal.rule, refusal.package, refusal.version])
    const known = this.#counts.get(key)
    if (known) known.count += refusal.count
    else if (this.#counts.size < MOST) this.#counts.set(key, { ...refusal })
  }

  /** Removes and returns at most `most` of the counts. */
  take(most = MOST): RefusalCount[] {
    const taken = [...this.#counts].slice(0, most)
    for (const [key] of taken) this.#counts.delete(key)
    return taken.map(([, refusal]) => refusal)
  }
}

function shortened(text: string): string {
  return text.slice(0, LONGEST_REFUSED_NAME)
}
