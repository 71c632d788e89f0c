/** The memory of past builds, which the primary keeps for all nodes. */

import { decodePaths, encodePaths } from '../../protocol/contract/wire/builds.js'
import type { BuildMemory } from '../../protocol/registry/ahead/past-builds.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import type { PrimaryLink } from '../link/link.js'

const DEADLINE_MS = 10_000
/** A primary that does not look ahead is asked again after this time, since it may have been upgraded or configured. */
const UNSUPPORTED_MS = 600_000

export class PrimaryBuilds implements BuildMemory {
  readonly #link: PrimaryLink
  #askAgainMs = 0

  constructor(link: PrimaryLink) {
    this.#link = link
  }

  get isOffered(): boolean {
    return performance.now() >= this.#askAgainMs
  }

  recall(scope: string, recent: readonly string[]): Promise<readonly string[]> {
    this.#link.warmUp()
    return this.#send('POST', scope, recent)
  }

  async learn(scope: string, paths: readonly string[]): Promise<void> {
    await this.#send('PUT', scope, paths)
  }

  async #send(method: string, scope: string, paths: readonly string[]): Promise<string[]> {
    if (!this.#link.reachable || !this.isOffered) return []
    const options = { body: await encodePaths(paths), signal: deadline(DEADLINE_MS) }
    const reply = await this.#link.request(method, `/fleet/v1/builds?${new URLSearchParams({ scope })}`, options)
    if (reply.status === 200) return decodePaths(reply.body)
    await reply.body.dump()
    if (reply.status === 404) this.#askAgainMs = performance.now() + UNSUPPORTED_MS
    return []
  }
}
