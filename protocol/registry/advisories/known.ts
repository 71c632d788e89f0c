/** The advisories that a machine knows, for its repositories. A format that no source names has no advisor, and pays nothing for them. */
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { ReasonSource } from '../../format/reason.js'
import { Advisor, type AdvisorParts } from './advisor.js'
import type { AdvisedFormat } from './affects.js'
import { type AdvisoryCoverage, type CoverageQuestion, coverageOf } from './coverage.js'
import type { AdvisoryLists } from './lists.js'
import { RepackagedMalware } from './repackaged.js'

export class KnownAdvisories {
  readonly lists: AdvisoryLists
  readonly #parts: AdvisorParts
  readonly #formats: readonly AdvisedFormat[]
  readonly #advisors = new WeakMap<RepositoryRecord, Advisor>()
  readonly #repackaged = new WeakMap<RepositoryRecord, ReasonSource>()
  /** The formats that the recorded lists name, at one revision of the configuration. */
  #named = { configured: -1, formats: new Set<string>() }

  constructor(parts: AdvisorParts, formats: readonly AdvisedFormat[]) {
    this.lists = parts.lists
    this.#parts = parts
    this.#formats = formats
  }

  /** undefined: no advisory names a package of the repository's format. The answer stays until the configuration changes. */
  advisor(record: RepositoryRecord): Advisor | undefined {
    if (!this.#namedFormats.has(record.format)) return undefined
    const known = this.#advisors.get(record)
    const format = known ? undefined : this.#formats.find(({ name }) => name === record.format)
    if (format) this.#advisors.set(record, new Advisor(record, format, this.#parts))
    return known ?? this.#advisors.get(record)
  }

  /** undefined: the repository's format packs nothing anew that an advisory names. */
  repackagedMalware(record: RepositoryRecord): ReasonSource | undefined {
    const { repackaging } = this.#formats.find(({ name }) => name === record.format)?.grammar ?? {}
    if (!repackaging || !this.#namedFormats.has(repackaging.format)) return undefined
    const known = this.#repackaged.get(record)
    const format = known ? undefined : this.#formats.find(({ name }) => name === repackaging.format)
    if (format)
      this.#repackaged.set(record, new RepackagedMalware(new Advisor(record, format, this.#parts), repackaging))
    return known ?? this.#repackaged.get(record)
  }

  /** Says which data the packages of a format are compared with, or why none of them may be called clean. */
  coverage(format: string, question?: CoverageQuestion): AdvisoryCoverage {
    return coverageOf(this.#parts, this.#formats.find(({ name }) => name === format) ?? { name: format }, question)
  }

  get #namedFormats(): ReadonlySet<string> {
    const { metadata } = this.#parts
    if (this.#named.configured === metadata.configured) return this.#named.formats
    const named = metadata
      .accessAll('advisorySource')
      .flatMap(({ list, declared }) => Object.keys({ ...list?.counts.named, ...declared }))
    this.#named = { configured: metadata.configured, formats: new Set(named) }
    return this.#named.formats
  }
}
