/** What a node needs to look ahead (protocol/registry/ahead/): the primary's memory of builds, and its ways of guessing lists and bytes. */

import { archiveReader } from '../../formats/contents.js'
import { decodePaths, encodePaths } from '../../protocol/contract/wire/builds.js'
import type { BuildMemory } from '../../protocol/registry/ahead/past-builds.js'
import { LARGEST_GUESS } from '../../protocol/registry/ahead/running-build.js'
import { FileLicences } from '../../protocol/registry/kinds/file-facts.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import type { ReadableBlobs } from '../../protocol/registry/kinds/recorded.js'
import { unopened } from '../../protocol/registry/kinds/remote/guessing.js'
import type { AheadOptions } from '../../protocol/registry/serving/open.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { PrimaryLink } from '../link/link.js'
import type { LinkDrafts } from '../origin/drafts.js'
import type { LinkListings } from '../origin/listings.js'

export interface NodeAheadParts {
  link: PrimaryLink
  listings: LinkListings
  drafts: LinkDrafts
  blobs: NodeBlobs
  /** False while the node's records may be outdated or incomplete. */
  isCurrent: () => boolean
  life: Lifetime
}

const DEADLINE_MS = 10_000
/** A primary that does not look ahead is asked again after this time, since it may have been upgraded or configured. */
const UNSUPPORTED_MS = 600_000

export function nodeAhead({ link, listings, drafts, blobs, isCurrent, life }: NodeAheadParts): AheadOptions {
  const memory = new PrimaryBuilds(link)
  const fail = (error: unknown) => Promise.reject(notGuessed(error))
  const open: ReadableBlobs['open'] = async (file, scope) => {
    if (file.size === 0 || (await blobs.has(file.digest)))
      return unopened(file, 'cache', () => blobs.open(file, scope).catch(fail))
    return unopened(file, 'primary', async () => {
      // A client may be fetching the file.
      if ('path' in file) await blobs.arrivals.settled(scope, file.path)
      await blobs.settled(file.digest)
      if (await blobs.has(file.digest)) return blobs.open(file, scope).catch(fail)
      return file.size > LARGEST_GUESS ? fail(undefined) : blobs.guess(file, scope).catch(fail)
    })
  }
  return {
    memory,
    isPossible: () => link.reachable && memory.isOffered && isCurrent(),
    check: ({ scope }, name, mustRevalidate) => listings.check({ scope, name, mustRevalidate, isGuess: true }),
    drafts,
    openListing: (scope, _, blob) => listings.peek(scope, blob),
    blobs: { has: (digest) => blobs.has(digest), open },
    licences: new FileLicences(archiveReader()),
    life,
  }
}

class PrimaryBuilds implements BuildMemory {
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
