/** What is recorded beside a file that has arrived from a download site (protocol/format/download-site.ts). */
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { DownloadSite, SiteReader, SiteRequest } from '../../../protocol/format/download-site.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamReply } from './client.js'
import { type StateRecords, stepsToKeep } from './earlier-states.js'

export interface SiteFilesParts {
  metadata: StateRecords & Pick<Metadata, 'file'>
  blobs: Pick<Blobs, 'open'>
  /** ISO 8601. */
  now: () => string
}

export interface SiteArrival {
  repository: RepositoryRecord
  site: DownloadSite
  path: string
  stored: StoredBlob
  reply: Pick<UpstreamReply, 'url' | 'redirects' | 'headers'>
  upstream: SiteReader
}

export interface SiteRecord {
  meta: string
  /** For new bytes, they follow the publish. For the recorded ones, they are all that changes. */
  steps: Step[]
}

/** Web servers redirect the name of a folder to its page, which is no file of that name. */
export function isFolderInstead({ url }: SiteRequest, reply: Pick<UpstreamReply, 'url'>): boolean {
  return reply.url.pathname === `${url.pathname}/`
}

/** Throws `upstream` if the site's checksums contradict the file. */
export async function describeSiteFile(
  { metadata, blobs, now }: SiteFilesParts,
  { repository, site, path, stored, reply, upstream }: SiteArrival,
): Promise<SiteRecord> {
  const { scope } = repository
  const held = await metadata.file(scope, path)
  const isSame = held?.digest === stored.digest
  const moves = isMutable(repository, { upstream: { site: () => site } }, path)
  const heldMeta = held && (await metadata.version(scope, path, ''))?.meta
  // Bytes that were evicted have been verified before.
  if (isSame && !moves) return { meta: '', steps: [] }
  const { url, redirects = [], headers } = reply
  const arrived = { ...stored, path, url, redirects, headers, open: () => blobs.open(stored, scope) }
  const meta = await site.inspect({ ...arrived, replacedMeta: isSame ? undefined : heldMeta }, upstream)
  if (!isSame) return { meta, steps: held && moves ? await stepsToKeep(metadata, repository, held, now()) : [] }
  const isOutdated = heldMeta !== undefined && heldMeta !== meta
  return { meta, steps: isOutdated ? [{ kind: 'amend', package: path, version: '', meta }] : [] }
}
