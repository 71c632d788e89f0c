/** Files that are fetched before a client asks: those that sync policies want, and those of a lock file that the primary asks about. */

import { formats } from '../../formats/index.js'
import { shortageSentence } from '../../protocol/contract/wire/sync-policy.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { Publishing } from '../lease/publishing.js'
import type { PrimaryLink } from '../link/link.js'
import type { NewsParts } from '../news/feature.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import type { Pushes } from '../pushes/pushes.js'
import type { ReplicaParts } from '../replica/feature.js'
import { LockReporter } from './lock-reporter.js'
import { Prefetch } from './prefetch.js'

interface SyncNeeds extends NodeProcessParts, ReplicaParts, Pick<NewsParts, 'onNotice'> {
  link: PrimaryLink
  cache: Cache
  pushes: Pushes
  publishes: Publishing
  origin: PrimaryOrigin
  registry: Registry
}

export const lockReportsFeature = nodeFeature({
  open: ({ self, link, replica, state, registry, publishes, onNotice, log, life }: SyncNeeds) => {
    const reporter = new LockReporter({
      node: self.node,
      link,
      reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
      metadata: state,
      formats,
      open: (record, principal) => registry.repository(record, principal),
      blobs: publishes.blobs,
      onError: (error) => log.info(errorFields(error), 'the primary could not be told what of a lock file is here'),
    })
    onNotice((notice) => reporter.receive(notice))
    life.onClose(() => reporter.close())
    return {}
  },
})

export const syncFeature = nodeFeature({
  open: ({ replica, state, cache, pushes, publishes, origin, registry, log, life }: SyncNeeds) => {
    const prefetch = new Prefetch({
      metadata: state,
      blobs: publishes.blobs,
      openListing: (scope, name, blob) => origin.listings.open(scope, name, blob),
      passes: (scope, digest) => registry.passes(scope, digest),
      arrived: () => pushes.settled(),
      pins: cache,
      onLastPin: (pinned) => log.warn({ pinned }, 'sync policies pin too many files; further files can be evicted'),
      formats,
      room: cache,
      onShortage: (shortage) => log.warn(shortage, shortageSentence(shortage)),
      isPostponed: () => replica.isBorrowing,
      now: () => new Date(),
      onError: (error) => log.warn(errorFields(error), 'a blob could not be fetched ahead; it is tried again'),
    })
    state.onChange((change) => prefetch.apply(change))
    life.onClose(() => prefetch.close())
    return { prefetch }
  },
  health: ({ prefetch }) => ({
    sync_warning: prefetch.shortage ? shortageSentence(prefetch.shortage) : null,
    sync_failures: prefetch.failures,
    sync_incomplete: prefetch.incomplete,
  }),
  status: ({ prefetch }) => ({
    syncShortage: prefetch.shortage,
    syncFailures: prefetch.failures || undefined,
    syncIncomplete: prefetch.incomplete || undefined,
  }),
})
