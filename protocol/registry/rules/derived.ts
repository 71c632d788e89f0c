/**
 * Sources of reasons that are made from other sources. They are classes because their digest is read for each request, and V8 does not
 * inline the getters of object literals.
 */
import { firstOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'

/** Asks the sources in turn. The first refusal counts. */
export function joinReasons(sources: readonly ReasonSource[]): ReasonSource {
  const [first, ...others] = sources
  return first && others.length === 0 ? first : new JoinedReasons(sources)
}

class JoinedReasons implements ReasonSource {
  readonly #sources: readonly ReasonSource[]
  #digests: string[] = []
  #joined = ''

  constructor(sources: readonly ReasonSource[]) {
    this.#sources = sources
  }

  /** The same string is returned while nothing changes, so that comparing it costs nothing. */
  get digest(): string {
    if (this.#sources.every(({ digest }, at) => digest === this.#digests[at])) return this.#joined
    this.#digests = this.#sources.map(({ digest }) => digest)
    this.#joined = this.#digests.join('~')
    return this.#joined
  }

  about(name: string, ageMs?: number): VersionJudge | undefined {
    return firstOf(this.#sources.flatMap((source) => source.about(name, ageMs) ?? []))
  }

  blockedDigests(name: string): string[] {
    return this.#sources.flatMap((source) => source.blockedDigests?.(name) ?? [])
  }

  reserves(name: string): boolean {
    return this.#sources.some((source) => source.reserves?.(name))
  }
}

/** A source with other judges. They must depend on nothing but that source, since it keeps its digest. */
export class RejudgedReasons implements ReasonSource {
  readonly about: ReasonSource['about']
  readonly #source: ReasonSource

  constructor(source: ReasonSource, about: ReasonSource['about']) {
    this.#source = source
    this.about = about
  }

  get digest(): string {
    return this.#source.digest
  }

  blockedDigests(name: string): readonly string[] {
    return this.#source.blockedDigests?.(name) ?? []
  }

  reserves(name: string): boolean {
    return this.#source.reserves?.(name) === true
  }
}
