/** Opens local and remote repositories in a worker. A remote one has only what is stored, since only the primary asks upstreams. */

import { archiveReader } from '../../../formats/contents.js'
import { formats } from '../../../formats/index.js'
import { FileLicences } from '../../../protocol/registry/kinds/file-facts.js'
import { HostedRepository } from '../../../protocol/registry/kinds/hosted.js'
import { RecordedRepository } from '../../../protocol/registry/kinds/recorded.js'
import { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { NOWHERE, RemoteRepository } from '../../../protocol/registry/kinds/remote/remote.js'
import type { WorkerParts } from '../../jobs/workers/task.js'

const LISTINGS_BYTES = 16 * 1024 * 1024

export function openForWorker({
  metadata,
  blobs,
  nowMs,
}: Pick<WorkerParts, 'metadata' | 'blobs' | 'nowMs'>): WorkerParts['open'] {
  const listings = new ListingCache(LISTINGS_BYTES)
  const licences = new FileLicences(archiveReader())
  const now = (): string => new Date(nowMs()).toISOString()
  return (record, writing) => {
    const format = formats.find(({ name }) => name === record.format)
    const { upstream, grammar } = format ?? {}
    if (record.type === 'remote') {
      const source = upstream && { origin: NOWHERE, upstream, listings, licences, nowMs }
      return new RemoteRepository(record, metadata, blobs, source)
    }
    const [nameOf, readLicence] = [grammar?.name, licences.ofPublished(format)]
    if (record.snapshot || !writing) return new RecordedRepository(record, metadata, blobs, nameOf, readLicence)
    const maxUploadBytes = Number.MAX_SAFE_INTEGER
    return new HostedRepository(record, metadata, { ...writing, blobs, now, nameOf, readLicence, maxUploadBytes })
  }
}
