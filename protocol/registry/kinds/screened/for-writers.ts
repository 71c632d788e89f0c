/**
 * A hosted repository whose versions have parts, as clients see it that change it. Refused versions still cannot be read, but they are
 * listed: a removal must keep the parts that they need, and a tag must be able to move away from one.
 */

import type { VersionRecord } from '../../../contract/records/packages.js'
import type { Grammar } from '../../../format/grammar.js'
import type { ReasonSource } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { ScreenedRepository } from './screened.js'

export class ComposedForWriters extends ScreenedRepository {
  readonly #inner: SingleRepository

  constructor(inner: SingleRepository, reasons: ReasonSource, grammar: Grammar, nowMs: () => number) {
    super(inner, reasons, grammar, nowMs)
    this.#inner = inner
  }

  override versions(name: string): AsyncIterable<VersionRecord> {
    return this.#inner.versions(name)
  }

  override tags(name: string): Promise<Record<string, string>> {
    return this.#inner.tags(name)
  }

  override tag(name: string, tag: string): Promise<string | undefined> {
    return this.#inner.tag(name, tag)
  }
}
