/** The validators of the registry. Those that apply to a repository run concurrently, and their verdicts are combined. */

import { LRUCache } from 'lru-cache'
import type { ReviewReason } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { type CandidateDraft, type CandidateParts, candidateOf } from './candidate.js'
import type { Validator } from './validator.js'

/** Both are empty if the version passes. */
export interface PanelVerdict {
  refusals: ReviewReason[]
  holds: ReviewReason[]
}

const MAX_REASON_CHARACTERS = 800
/** A publish that loses against another writer of its package is proposed again when its turn comes. */
const RETRY = { max: 1000, ttl: 30_000 }

export class ValidatorPanel {
  readonly #validators: readonly Validator[]
  readonly #parts: CandidateParts
  readonly #signal: AbortSignal
  readonly #applying = new WeakMap<RepositoryRecord, Validator[]>()
  readonly #retried = new LRUCache<string, PanelVerdict>(RETRY)

  /** `signal`: aborted when the primary ends. */
  constructor(validators: readonly Validator[], parts: CandidateParts, signal: AbortSignal) {
    this.#validators = validators
    this.#parts = parts
    this.#signal = signal
  }

  of(repository: RepositoryRecord): readonly Validator[] {
    if (this.#validators.length === 0 || repository.type === 'virtual') return []
    // Files that a snapshot fetches from an upstream are judged like those of its source.
    const judged = repository.snapshot ? { ...repository, key: repository.snapshot.source.key } : repository
    const applying = this.#applying.get(repository) ?? this.#validators.filter((one) => one.appliesTo(judged))
    this.#applying.set(repository, applying)
    return applying
  }

  /** A panel of one validator, which is asked strictly and about all repositories. undefined: there is none with this name. */
  only(name: string): ValidatorPanel | undefined {
    const found = this.#validators.find((one) => one.name === name)
    const strict = found && { ...found, appliesTo: () => true, validate: found.validateStrictly ?? found.validate }
    return strict && new ValidatorPanel([strict], this.#parts, this.#signal)
  }

  async ask(draft: CandidateDraft): Promise<PanelVerdict> {
    const validators = this.of(draft.repository)
    if (validators.length === 0) return { refusals: [], holds: [] }
    const known = this.#retried.size > 0 && this.#retried.get(fingerprintOf(draft))
    if (known) return known
    const candidate = await candidateOf(draft, this.#parts)
    const answers = await Promise.all(
      validators.map(async (one) => ({ validator: one.name, ...(await one.validate(candidate, this.#signal)) })),
    )
    const reasons = (verdict: 'refuse' | 'hold' | 'wait') =>
      answers.flatMap((answer) =>
        answer.verdict === verdict ? [{ validator: answer.validator, reason: oneLine(answer.reason) }] : [],
      )
    const waits = reasons('wait').map((one): ReviewReason => ({ ...one, waits: true }))
    return { refusals: reasons('refuse'), holds: [...reasons('hold'), ...waits] }
  }

  /** Why a version that is admitted already may not get more tags. */
  async askAboutTags(draft: CandidateDraft): Promise<ReviewReason[]> {
    const refusals: ReviewReason[] = []
    for (const one of this.of(draft.repository)) {
      const reason = await one.refusesTags?.(await candidateOf(draft, this.#parts))
      if (reason !== undefined) refusals.push({ validator: one.name, reason: oneLine(reason) })
    }
    return refusals
  }

  /** Whether the validator of this name ends its own quarantines. */
  reconsiders(name: string | undefined): boolean {
    return this.#validators.some((one) => one.name === name && one.afterCommit !== undefined)
  }

  /** Keeps a verdict for the next attempt of a publish that met a conflict. */
  keepForRetry(draft: CandidateDraft, verdict: PanelVerdict): void {
    this.#retried.set(fingerprintOf(draft), verdict)
  }
}

function fingerprintOf({
  repository,
  manifest: { publishedAt: _, ...manifest },
  tags,
  publisher,
}: CandidateDraft): string {
  return sha256(JSON.stringify([repository.scope, manifest, tags, publisher]))
}

/** Reduces a validator's reason to one line, because it is shown in terminals and HTTP status lines. */
export function oneLine(reason: string): string {
  const line = reason.replace(/[\p{Cc}\p{Cs}\s]+/gu, ' ').trim()
  return [...line].slice(0, MAX_REASON_CHARACTERS).join('') || 'no reason was given'
}
