/**
 * Refuses malware that was packed anew for another ecosystem, as conda does with Python packages. A name alone proves nothing, since
 * attackers take names in one ecosystem that are harmless in another. So the name only says which files to read, and their contents decide.
 * Indexes still list such a version.
 */

import { labelOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'
import type { Repackaging } from '../../format/repackaging.js'
import type { Advisor } from './advisor.js'

export class RepackagedMalware implements ReasonSource {
  readonly #originals: Advisor
  readonly #repackaging: Repackaging

  /** `originals`: an advisor for the repository, with the format of the original packages. */
  constructor(originals: Advisor, repackaging: Repackaging) {
    this.#originals = originals
    this.#repackaging = repackaging
  }

  get digest(): string {
    return this.#originals.digest
  }

  about(name: string): VersionJudge | undefined {
    const hasNotice = (one: string) => this.#originals.advisories(one).some(({ severity }) => severity === 'malware')
    return this.#repackaging.namesOf(name).some(hasNotice) ? this.#judge : undefined
  }

  readonly #judge: VersionJudge = (judged) => {
    const inside = judged.packagesInFile?.() ?? []
    if (inside === 'unreadable') {
      const reason = `${labelOf(judged)} has the name of known malware, and its file cannot be read to tell whether it is that`
      return { rule: 'malware', reason }
    }
    const [refusal] = inside.flatMap((one) => this.#originals.malwareRefusal(one) ?? [])
    const whose = `${labelOf(judged)} installs a ${this.#repackaging.format} package`
    return refusal && { ...refusal, reason: `${whose}, and ${refusal.reason}` }
  }
}
