/**
 * Picks the stored versions that clients take for a dependency with a range: in each repository, the newest one that the range admits and
 * that is offered. Clients differ in whether they take a prerelease, and in whether they prefer the tag `latest`, so all of these count.
 */

import type { Format } from '../../../protocol/format/format.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import { admits } from '../../../protocol/registry/rules/requirement.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { Occurrence } from '../who-uses/dependency-table.js'
import type { AdvisedComponent, AssessedVersion } from './assessment.js'
import { type BlockJudgeParts, ComponentBlocks } from './blocks.js'

export type RangeResolverParts = BlockJudgeParts & { metadata: Pick<Metadata, 'version' | 'tag'> }

/** Returns the copies at a place that the reader may see. A package of a distribution has one for each architecture. */
type CopyReader = (place: Occurrence) => Promise<AssessedVersion[]>

/** The versions of one package in one repository. */
interface OrderedVersions {
  newestFirst: Occurrence[]
  tagged: Occurrence[]
}

/** One instance serves one look-up, in which many ranges may name the same package. */
export class RangeResolver {
  readonly #parts: RangeResolverParts
  readonly #copiesAt: CopyReader
  readonly #blocks: ComponentBlocks
  readonly #ordered = new Map<readonly Occurrence[], OrderedVersions[]>()
  readonly #offered = new Map<Occurrence, AssessedVersion[]>()

  constructor(parts: RangeResolverParts, copiesAt: CopyReader) {
    this.#parts = parts
    this.#copiesAt = copiesAt
    this.#blocks = new ComponentBlocks(parts, undefined)
  }

  /** `stored`: all versions of the package that the range names. */
  async copiesFor(range: AdvisedComponent, stored: readonly Occurrence[]): Promise<AssessedVersion[]> {
    const { grammar } = range.ecosystem
    if (!grammar?.compare) return []
    const repositories = this.#ordered.get(stored) ?? (await this.#inOrder(range, stored, grammar))
    this.#ordered.set(stored, repositories)
    const taken: AssessedVersion[][] = []
    for (const { newestFirst, tagged } of repositories)
      taken.push(
        await this.#firstOffered(range, newestFirst, () => true),
        await this.#firstOffered(range, newestFirst, (version) => !isPrerelease(version, grammar)),
        await this.#firstOffered(range, tagged, () => true),
      )
    return [...new Set(taken.flat())]
  }

  async #inOrder(range: AdvisedComponent, stored: readonly Occurrence[], grammar: Grammar): Promise<OrderedVersions[]> {
    const all: OrderedVersions[] = []
    for (const scope of new Set(stored.map((one) => one.scope))) {
      if (pace.isDue) await pace.rest()
      const here = stored.filter((one) => one.scope === scope)
      const tagged = grammar.newest && (await this.#parts.metadata.tag(scope, range.package, grammar.newest.tag))
      const newestFirst = here.sort((a, b) => grammar.compare?.(b.wanted, a.wanted) ?? 0)
      all.push({ newestFirst, tagged: here.filter(({ wanted }) => wanted === tagged) })
    }
    return all
  }

  async #firstOffered(
    range: AdvisedComponent,
    places: readonly Occurrence[],
    isWanted: (version: string) => boolean,
  ): Promise<AssessedVersion[]> {
    for (const place of places) {
      if (pace.isDue) await pace.rest()
      if (!mayAdmit(range, place.wanted) || !isWanted(place.wanted)) continue
      const offered = this.#offered.get(place) ?? (await this.#offeredAt(place, range.ecosystem))
      this.#offered.set(place, offered)
      if (offered.length > 0) return offered
    }
    return []
  }

  /** Clients pass over a version that is quarantined, rejected, yanked or blocked. */
  async #offeredAt(place: Occurrence, format: Format): Promise<AssessedVersion[]> {
    const offered: AssessedVersion[] = []
    for (const copy of await this.#copiesAt(place)) {
      const record = await this.#parts.metadata.version(place.scope, copy.record.package, copy.record.version)
      if (!record || withholds(record.review) || format.facts?.(record, undefined).withdrawn !== undefined) continue
      if (!this.#blocks.ofRecord(copy, format, { ...record, ...copy.shown })) offered.push(copy)
    }
    return offered
  }
}

/** A range that is not understood, such as the name of a tag, may admit every version. */
export function mayAdmit({ version: range, ecosystem }: AdvisedComponent, version: string): boolean {
  return admits(range, version, ecosystem.grammar) !== false
}

/** A prerelease comes before the version that its first numbers name. */
function isPrerelease(version: string, grammar: Grammar): boolean {
  const [numbers = version] = /^v?\d+(?:\.\d+)*/.exec(version) ?? []
  return (grammar.compare?.(version, numbers) ?? 0) < 0
}
