/** Lets nodes read remote repositories: they ask for an upstream's listing, and for files that are still arriving from there. */

import type { Position } from '../../protocol/contract/records/changes.js'
import { type FileRecord, isIndexSet } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { decodeArrivingAsk } from '../../protocol/contract/wire/arriving.js'
import { ageHeaders } from '../../protocol/format/age-headers.js'
import { isOfEarlierState } from '../../protocol/format/moving-paths.js'
import type { SingleRepository } from '../../protocol/format/repository.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import { UNANSWERED } from '../../protocol/registry/kinds/silence.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { isInterruption } from '../../protocol/stores/blobs/resumed.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Signer } from '../database/log/signer.js'
import { arrivingAnswer } from './arriving.js'
import type { ScopeFilter } from './blobs.js'
import { answerDraft, type FleetDraftsParts } from './drafts.js'

export interface FleetUpstreamsParts {
  metadata: Pick<Metadata, 'scope' | 'head' | 'file'>
  /** Opens a repository that is not virtual, as the primary itself serves it. */
  open: (repository: RepositoryRecord) => SingleRepository
  /** The same for guesses. undefined: the primary does not look ahead. */
  guessing: ({ open: (repository: RepositoryRecord) => SingleRepository } & FleetDraftsParts) | undefined
  /** Called with the number of bytes of each draft that is sent. */
  onBlobBytes: (bytes: number) => void
  signer: Pick<Signer, 'hurry'>
  /** Builds an index set of a virtual repository. False: no member has it. */
  buildIndexes: (repository: RepositoryRecord, set: string) => Promise<boolean>
}

/** Longest wait for an upstream. It is shorter than the time after which a node considers the primary unreachable. */
const UPSTREAM_MS = 20_000
const REMEMBERED_FAILURES = 1000

export class FleetUpstreams {
  readonly #parts: FleetUpstreamsParts
  /** The tag of each file whose last download failed. A node that tries to continue it must not start the download again. */
  readonly #failed = lru<string>(REMEMBERED_FAILURES)

  constructor(parts: FleetUpstreamsParts) {
    this.#parts = parts
  }

  /**
   * Asks the upstream about a package, and returns the position of the log at which the answer is recorded. For a virtual repository the
   * name is that of an index set.
   */
  async listing(query: URLSearchParams, sees: ScopeFilter): Promise<object> {
    const name = query.get('package') ?? ''
    const scope = query.get('scope') ?? ''
    const { metadata, buildIndexes } = this.#parts
    const record = metadata.scope(scope)
    if (record?.type === 'virtual' && isIndexSet(name) && sees(scope)) {
      const known = await withinUpstreamTimeout(buildIndexes(record, name))
      return { known, stale: false, ...this.#awaitedHead() }
    }
    const repository = this.#remote(query, sees)
    const check = await withinUpstreamTimeout(repository.upstream?.renew(name, query.get('reference') ?? undefined))
    const { known = false, stale = false, ageSeconds: age } = check ?? {}
    return { known, stale, age, ...this.#awaitedHead() }
  }

  /** Asks the upstream for dates that a node's rules depend on, and returns the position of the log at which they are recorded. */
  async dates(query: URLSearchParams, sees: ScopeFilter): Promise<Reply> {
    await this.#remote(query, sees).upstream?.askDates?.(query.get('package') ?? '', query.get('path') ?? undefined)
    return json(this.#awaitedHead())
  }

  async draft(query: URLSearchParams, sees: ScopeFilter): Promise<Reply> {
    const { guessing, onBlobBytes } = this.#parts
    if (!guessing || !query.has('guess')) throw notGuessed()
    return withinUpstreamTimeout(answerDraft(guessing, this.#remote(query, sees), query, onBlobBytes))
  }

  /** Tells a node that waits for an upstream's first index whether that upstream is silent. */
  async silence(query: URLSearchParams, sees: ScopeFilter): Promise<Reply> {
    return json({ silent: (await this.#remote(query, sees).upstream?.isSilent(query.get('package') ?? '')) === true })
  }

  /** The bytes of a file that is arriving from the upstream. A file that is recorded already is not sent. */
  async arriving(query: URLSearchParams, sees: ScopeFilter): Promise<Reply> {
    const repository = this.#remote(query, sees)
    const path = query.get('path') ?? ''
    const ask = decodeArrivingAsk(query)
    const key = `${query.get('scope')}\0${path}`
    if (ask.tag !== undefined && ask.tag === this.#failed.get(key))
      throw new RegistryError('upstream', `The download of ${path} from its upstream has failed`)
    const find = async (): Promise<Reply | FileRecord> => {
      const found = await repository.fileOrArrival(path)
      if (!found) throw new RegistryError('missing', `There is no ${path}`)
      this.#failed.delete(key)
      if ('digest' in found) return found
      found.done.then(
        () => ask.holds ?? this.#awaitedHead(),
        (error: unknown) => isInterruption(error) || this.#failed.set(key, found.tag),
      )
      return ask.holds === undefined ? arrivingAnswer(found, ask) : found.whole()
    }
    const answer = await withinUpstreamTimeout(find())
    if (!('digest' in answer)) return answer
    // The node waits for the record of the path, and then finds the last allowed state by its own rules.
    const recorded = isOfEarlierState(answer) ? await this.#parts.metadata.file(repository.record.scope, path) : answer
    return empty(204, { etag: `"${(recorded ?? answer).digest}"`, ...ageHeaders(repository.upstream?.freshness(path)) })
  }

  /** The node's client waits until the log has reached this position there. */
  #awaitedHead(): Position {
    const { metadata, signer } = this.#parts
    signer.hurry(metadata.head.number)
    return metadata.head
  }

  #remote(query: URLSearchParams, sees: ScopeFilter): SingleRepository {
    const scope = query.get('scope') ?? ''
    const record = this.#parts.metadata.scope(scope)
    if (record?.type === 'remote' && sees(scope)) {
      const repository = (query.has('guess') ? this.#parts.guessing : this.#parts)?.open(record)
      if (!repository) throw notGuessed()
      return (query.has('anew') ? repository.upstream?.revalidating() : undefined) ?? repository
    }
    throw new RegistryError('missing', 'There is no such remote repository, or this node may not hold it')
  }
}

/** Throws `unavailable` when the time is up. The work goes on, and a request that is repeated finds it further along. */
async function withinUpstreamTimeout<T>(answer: Promise<T> | T): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    const error = new RegistryError('unavailable', UNANSWERED, {
      retryAfter: 2,
      code: 'upstream_hangs',
    })
    timer = setTimeout(() => reject(error), UPSTREAM_MS)
  })
  try {
    return await Promise.race([answer, late])
  } finally {
    clearTimeout(timer)
  }
}
