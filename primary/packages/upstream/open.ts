/**
 * Everything about upstreams that remote repositories need: credentials, the HTTP client, what the upstreams listed, and the
 * files that came from them.
 */

import { join } from 'node:path'
import { formats } from '../../../formats/index.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { type Absences, openAbsences } from '../../../protocol/registry/kinds/remote/absences.js'
import { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { cacheShares } from '../../../protocol/runtime/cache-memory.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { Admission } from '../admission/admission.js'
import { SharedDocuments } from '../snapshots/documents.js'
import { UpstreamClient, type UpstreamClientOptions } from './client.js'
import { PostgresCredentials } from './credentials.js'
import { type Documents, PostgresDocuments } from './documents.js'
import { FutureSightings } from './future-sightings.js'
import { hasNodeBefore } from './older-nodes.js'
import { UpstreamOrigin } from './origin.js'
import { findRecorded, UpstreamQueries } from './queries.js'
import { RemoteBlobs } from './remote-blobs.js'

export interface PrimaryUpstreams {
  client: Pick<UpstreamClient, 'status' | 'get' | 'hosts'>
  credentials: PostgresCredentials
  documents: Documents
  listings: ListingCache
  absences: Absences
  /** The blobs of all repositories. Those of remote ones may be evicted, and are fetched again when they are needed. */
  blobs: RemoteBlobs
  origin: UpstreamOrigin
  gateway: UpstreamQueries
}

export interface PrimaryUpstreamsParts {
  declared: DeclaredState
  storage: PrimaryStorage
  admission: Admission
  outside: UpstreamClientOptions
  now: () => string
  log: Logger
  life: Lifetime
}

const SIGHTINGS_MS = 2_000

export async function openUpstreams(
  { data, remoteCacheBytes, maxUploadBytes, cacheMemory }: PrimarySettings,
  { storage, declared, admission, outside, now, log, life }: PrimaryUpstreamsParts,
): Promise<PrimaryUpstreams> {
  const { pool, state, blobs: store, sealingKey } = storage
  const client = new UpstreamClient(outside)
  life.onClose(() => client.close())
  const credentials = new PostgresCredentials(pool, sealingKey)
  const documents = new SharedDocuments(new PostgresDocuments(pool), state)
  const listings = new ListingCache(cacheShares(cacheMemory).listings)
  const blobs = new RemoteBlobs({
    store,
    pool,
    declared,
    metadata: state,
    formats,
    limit: remoteCacheBytes,
    nowMs: storage.clock.nowMs,
    onFault: (error) => log.warn(errorFields(error), 'bytes of remote repositories were not evicted'),
  })
  await blobs.start()
  state.onChange((change) => blobs.observe(change))
  life.onClose(() => blobs.close())
  const origin = new UpstreamOrigin({
    client,
    guard: outside.guard,
    documents,
    credentials,
    metadata: state,
    ledger: admission,
    unjudgedLedger: storage.ledger,
    isJudged: (repository, name) => admission.judges(repository, name),
    hasNodeBefore: (capability) => hasNodeBefore(pool, capability, storage.clock.nowMs()),
    blobs,
    listings,
    formats,
    now,
    maxFileBytes: maxUploadBytes,
  })
  blobs.fetchFrom(origin)
  const { ledger } = storage
  const sightings = new FutureSightings({
    pool,
    metadata: state,
    ledger,
    blobs,
    listings,
    formats,
    now,
    ending: life.ending,
  })
  life.regularly(() => sightings.mend(), SIGHTINGS_MS, 'dates from a clock that was ahead were not set back')
  const gateway = new UpstreamQueries({
    client,
    formats,
    credentials,
    recorded: findRecorded(pool),
    announced: origin.announced,
  })
  const absences = openAbsences(join(data, 'absences'), log, life)
  return { client, credentials, documents, listings, absences, blobs, origin, gateway }
}
