/** What a node needs to look ahead (protocol/registry/ahead/): the primary's memory of builds, and its ways of guessing lists and bytes. */

import { archiveReader } from '../../formats/contents.js'
import { LARGEST_GUESS } from '../../protocol/registry/ahead/running-build.js'
import { FileLicences } from '../../protocol/registry/kinds/file-facts.js'
import { notGuessed } from '../../protocol/registry/kinds/not-guessed.js'
import type { ReadableBlobs } from '../../protocol/registry/kinds/recorded.js'
import { unopened } from '../../protocol/registry/kinds/remote/guessing.js'
import type { AheadOptions } from '../../protocol/registry/serving/open.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { Replica } from '../replica/replica.js'
import { PrimaryBuilds } from './primary-builds.js'

interface AheadNeeds extends NodeProcessParts {
  link: PrimaryLink
  replica: Replica
  blobs: NodeBlobs
  guard: OutdatedGuard
  origin: PrimaryOrigin
}

export const aheadFeature = nodeFeature({
  open: (parts: AheadNeeds) => ({ ahead: parts.settings.lookAhead ? nodeAhead(parts) : undefined }),
})

function nodeAhead({ link, replica, blobs, guard, origin: { listings, drafts }, life }: AheadNeeds): AheadOptions {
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
    isPossible: () => link.reachable && memory.isOffered && !guard.hasGaps && !replica.isBorrowing,
    check: ({ scope }, name, mustRevalidate) => listings.check({ scope, name, mustRevalidate, isGuess: true }),
    drafts,
    openListing: (scope, _, blob) => listings.peek(scope, blob),
    blobs: { has: (digest) => blobs.has(digest), open },
    licences: new FileLicences(archiveReader()),
    life,
  }
}
