/** The registry that answers package clients from this node's repositories, with its caches and its catalogue for searches. */

import { join } from 'node:path'
import { formats, isBuiltIn } from '../../formats/index.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import type { DownloadTally } from '../../protocol/process/observe/tally.js'
import type { KnownAdvisories } from '../../protocol/registry/advisories/known.js'
import { openCatalogue } from '../../protocol/registry/catalogue/open.js'
import { type Absences, openAbsences } from '../../protocol/registry/kinds/remote/absences.js'
import { ListingCache } from '../../protocol/registry/kinds/remote/listings.js'
import type { RefusalTally } from '../../protocol/registry/rules/refusal-tally.js'
import { type OpenCaches, openCaches } from '../../protocol/registry/serving/caches.js'
import { type AheadOptions, openRegistry } from '../../protocol/registry/serving/open.js'
import type { Registry } from '../../protocol/registry/serving/registry.js'
import type { RegistryOptions } from '../../protocol/registry/serving/registry-options.js'
import { artifactoryWrites } from '../../protocol/rest/foreign/artifactory/dialect.js'
import type { NodeAccessParts } from '../access/feature.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { Pending } from '../lease/pending.js'
import type { Publishing } from '../lease/publishing.js'
import type { PrimaryLink } from '../link/link.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import { LinkIndexProgress } from '../origin/index-progress.js'
import type { OutdatedGuard } from '../outdated/guard.js'
import type { PushesParts } from '../pushes/feature.js'
import type { ReplicaParts } from '../replica/feature.js'
import { incompleteRecordsError } from './incomplete-records.js'
import { openRepositories } from './kinds.js'
import { witnessOf } from './log-witness.js'

interface ReadCacheParts {
  absences: Absences
  caches: OpenCaches
  listings: ListingCache
}

interface RepositoriesNeeds extends NodeProcessParts, ReplicaParts, NodeAccessParts, PushesParts, ReadCacheParts {
  link: PrimaryLink
  pending: Pending
  blobs: NodeBlobs
  downloads: DownloadTally
  refusals: RefusalTally
  publishes: Publishing
  advisories: KnownAdvisories
  guard: OutdatedGuard
  origin: PrimaryOrigin
  ahead: AheadOptions | undefined
}

export const readCachesFeature = nodeFeature({
  open: async ({ settings, replica, log, life }: NodeProcessParts & ReplicaParts): Promise<ReadCacheParts> => {
    const absences = openAbsences(join(settings.data, 'absences'), log, life)
    const caches = await openCaches(settings, life, witnessOf(replica), settings.cacheBytes / 5)
    return { absences, caches, listings: new ListingCache(caches.memory.listings) }
  },
})

export const repositoriesFeature = nodeFeature({
  open: (parts: RepositoriesNeeds) => ({ registry: nodeRegistry(parts) }),
})

export const catalogueFeature = nodeFeature({
  open: async (parts: NodeProcessParts & ReplicaParts & { registry: Registry }) => {
    const { settings, replica, state, registry, log, life } = parts
    const folder = join(settings.data, 'catalogue')
    const isPostponed = () => replica.isBorrowing
    const generation = () => replica.generation
    return { catalogue: await openCatalogue({ folder, state, registry, formats, isPostponed, generation, log, life }) }
  },
})

function nodeRegistry(parts: RepositoriesNeeds): Registry {
  const { settings, link, replica, state, pending, publishes, forwarding, accounts, listings, log, later } = parts
  const options: RegistryOptions = {
    advisories: parts.advisories,
    publicUrls: settings.publicUrls,
    metadata: state,
    access: parts.gate,
    accounts: () => accounts,
    urlKeys: urlKeysOf(parts),
    nowMs: () => replica.earliestNowMs,
    formats,
    isBuiltIn,
    ...openRepositories({
      replica,
      primary: parts.origin,
      blobs: parts.blobs,
      hosted: publishes.hosted,
      absences: parts.absences,
      listings,
      onListingRead: (scope, name) => later('prefetch').noteListingRead(scope, name),
    }),
    indexProgress: new LinkIndexProgress({
      state,
      formats,
      link,
      pending: {
        get entries() {
          return pending.moving
        },
      },
      reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
    }),
    holds: parts.holds,
    primary: {
      get reachable() {
        return link.reachable
      },
      forward: async (request, about) => (about && (await publishes.pass(request, about))) ?? forwarding(request),
      ...publishes.own,
    },
    outdated: parts.guard,
    refusals: parts.refusals,
    dialect: artifactoryWrites,
    count: downloadCounter(parts, (record) => registry.members(record)),
    holders: async (digest) => [...pending.holders(digest), ...(await replica.holders(digest))],
    onError: (error, request) => log.error({ id: request.id, ...errorFields(error) }, 'request failed'),
    doubted: (error) => incompleteRecordsError(error, replica.isComplete),
    ...parts.caches,
    listings,
  }
  const registry: Registry = openRegistry(options, parts.ahead).registry
  return registry
}

/** The keys with which this node signs URLs, and verifies those that others have signed. */
function urlKeysOf({ own, self, replica, logTime }: RepositoriesNeeds): NonNullable<RegistryOptions['urlKeys']> {
  return {
    fleet: self.fleet,
    own: () => ({ key: self.key, node: self.node, certificate: self.ephemeral ? own.current.certificate : undefined }),
    primary: () => replica.keys.at(logTime()),
    logTime,
    nowMs: () => replica.nowMs,
  }
}

/** Notes a download for the primary's statistics, for the record of a build, and so that the indexes in use are kept up to date. */
function downloadCounter(
  { program: { buildStep }, replica, state, downloads, later }: RepositoriesNeeds,
  membersOf: Registry['members'],
): NonNullable<RegistryOptions['count']> {
  const indexed = new Set(formats.filter((one) => one.indexSets || one.upstream?.indexSets).map(({ name }) => name))
  return (record, path, times, by) => {
    const { scope, format } = record
    const atMs = by && replica.isTimeKnown ? Math.ceil(replica.nowMs) : undefined
    downloads.add(scope, path, times, by && { user: by.user, address: by.address, atMs })
    buildStep?.note(state, record, path, membersOf(record))
    if (indexed.has(format)) later('prefetch').noteIndexRead(scope, path)
  }
}
