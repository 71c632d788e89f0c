/**
 * The two cases in which a build tool's request waits a moment for news of the primary. A build sends thousands of requests, so after one has
 * waited in vain, the next ones do not wait.
 */

import { setTimeout } from 'node:timers/promises'
import type { HttpRequest } from '../../protocol/http/request.js'
import { parseCredentials } from '../../protocol/registry/access/credentials.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import { isTokenText, tokenHash, tokenId } from '../../protocol/registry/access/token.js'
import { lru } from '../../protocol/runtime/lru.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { PrimaryLink } from '../link/link.js'
import { type RecordGaps, RIGHTS_ONLY } from '../outdated/gaps.js'
import type { OutdatedGuard } from '../outdated/guard.js'

export interface NewsWaitParts {
  gaps: Pick<RecordGaps, 'isInLog'>
  guard: Pick<OutdatedGuard, 'require' | 'refuse'>
  gate: Pick<Gate, 'known'>
  link: Pick<PrimaryLink, 'reachable'>
  state: Pick<Metadata, 'access'>
}

const FUTILE_MS = 30_000
const [TOKEN_WAIT_MS, LOOK_MS] = [2_000, 20]
const UNKNOWN_TOKENS = 1000

export class NewsWait {
  readonly #parts: NewsWaitParts
  readonly #unknownTokens = lru<true>(UNKNOWN_TOKENS)
  #futileUntilMs = 0

  constructor(parts: NewsWaitParts) {
    this.#parts = parts
  }

  /** Throws `unavailable` if the records may lack a restriction. */
  async before(request: HttpRequest): Promise<void> {
    const { gaps, gate } = this.#parts
    const sent = request.headers.get('authorization')
    if (sent !== undefined && !gate.known(sent)) await this.#forToken(sent)
    if (gaps.isInLog) await this.#forGap(request.signal)
  }

  /** A job's first request can overtake its new token, and Gradle does without its cache after one refusal. */
  async #forToken(authorization: string): Promise<void> {
    const { link, state } = this.#parts
    const id = idIn(authorization)
    if (id === undefined || this.#unknownTokens.has(id)) return
    for (let waitedMs = 0; link.reachable && !state.access('token', id); waitedMs += LOOK_MS) {
      if (waitedMs >= TOKEN_WAIT_MS) return void this.#unknownTokens.set(id, true)
      await setTimeout(LOOK_MS)
    }
  }

  async #forGap(signal: AbortSignal): Promise<void> {
    const { guard } = this.#parts
    if (performance.now() < this.#futileUntilMs) guard.refuse(RIGHTS_ONLY)
    await guard.require(RIGHTS_ONLY, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#futileUntilMs = performance.now() + FUTILE_MS
      throw error
    })
  }
}

/** undefined: the credentials are no token of Cairn. The gate says what is wrong with them. */
function idIn(authorization: string): string | undefined {
  try {
    const credentials = parseCredentials(authorization)
    const isToken = credentials.kind === 'token' && isTokenText(credentials.value)
    return isToken ? tokenId(tokenHash(credentials.value)) : undefined
  } catch {
    return undefined
  }
}
