/**
 * Looks up one reference of a package (a version or a tag) at an upstream. The document behind it is stored byte for byte, checked by its
 * format, and published in the remote repository together with the tag. A document that is stored already is requested conditionally; if it
 * is unchanged, there is no entry in the log.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import type { LookupResult, LookupSource, ReferenceProtocol } from '../../../protocol/format/upstream.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamReply } from './client.js'
import { readDocument } from './document.js'
import { type Documents, documentOf } from './documents.js'
import { blamingUpstream, conditionalHeaders, GONE, lastModifiedOf, requireFound, validators } from './reply.js'

export interface LookupParts {
  documents: Documents
  metadata: Metadata
  ledger: Ledger
  blobs: Blobs
  /** ISO 8601. */
  now: () => string
  maxDocumentBytes: number
  /** Author of the changes in the log. */
  by: string
}

export interface ReferenceLookup {
  repository: RepositoryRecord
  lookup: ReferenceProtocol
  name: string
  reference: string
  get: (path: string, headers: Record<string, string>, method?: 'HEAD') => Promise<UpstreamReply>
  /** Describes the upstream to the format's parser. */
  contextOf: (reply: UpstreamReply, headers: Record<string, string>) => Omit<LookupSource, 'repository' | 'isRecorded'>
}

export async function lookUp(looking: ReferenceLookup, parts: LookupParts): Promise<OriginCheck> {
  const { repository, lookup, name, reference, get, contextOf } = looking
  const { metadata, documents, maxDocumentBytes } = parts
  const { scope } = repository
  const key = `${name}@${reference}`
  const tagged = await metadata.tag(scope, name, reference)
  if (tagged !== undefined && (await isUnchanged(looking, tagged))) return { known: true, stale: false, ageSeconds: 0 }
  const held = (await metadata.version(scope, name, reference)) ?? tagged
  const before = held === undefined ? undefined : await documentOf(documents, repository, key)
  const named = tagged === undefined ? undefined : await metadata.version(scope, name, tagged)
  const isRecorded = async (path: string) => (await metadata.file(scope, path)) !== undefined
  for (const { path, headers = {}, optional = false } of lookup.ask(name, reference, named)) {
    const reply = await get(path, { 'accept-encoding': 'identity', ...headers, ...conditionalHeaders(before) })
    if (GONE.has(reply.status) || reply.status === 304 || (optional && reply.status >= 400)) {
      reply.cancel()
      if (reply.status === 304) return { known: true, stale: false, ageSeconds: 0 }
      continue
    }
    requireFound(reply)
    const bytes = await readDocument(reply, maxDocumentBytes)
    const found = await blamingUpstream(reply.url, () =>
      lookup.parse({ name, reference }, bytes, { ...contextOf(reply, headers), repository, isRecorded }),
    )
    if (!found) continue
    await publish(repository, name, { ...found, upstreamAt: lastModifiedOf(reply, parts.now()) ?? '' }, parts)
    await documents.put(scope, key, { ...validators(repository, reply), urls: {} })
    return { known: true, stale: false, ageSeconds: 0 }
  }
  // A version that disappeared from the upstream stays available here, for builds that depend on it.
  return { known: held !== undefined, stale: false, ageSeconds: 0 }
}

/** Asks by HEAD whether a tag still leads to the version that is stored. False as well for an upstream that does not say. */
async function isUnchanged({ lookup, name, reference, get }: ReferenceLookup, held: string): Promise<boolean> {
  const [question] = lookup.versionIn ? lookup.ask(name, reference) : []
  if (!question) return false
  const reply = await get(question.path, { 'accept-encoding': 'identity', ...question.headers }, 'HEAD')
  reply.cancel()
  return reply.status === 200 && lookup.versionIn?.(reply.headers) === held
}

async function publish(
  { scope }: RepositoryRecord,
  name: string,
  { version, path, bytes, meta = '', tag, upstreamAt }: LookupResult & { upstreamAt: string },
  { blobs, metadata, ledger, now, by }: LookupParts,
): Promise<void> {
  const stored = bytes && (await blobs.write(singleChunk(bytes), { limit: bytes.length }))
  const steps: Step[] = []
  if (stored && (await metadata.file(scope, path))?.digest !== stored.digest) {
    const files = [{ path, ...stored, upstreamAt }]
    steps.push({ kind: 'publish', manifest: { package: name, version, files, meta, publishedAt: now() } })
  }
  if (tag !== undefined && (await metadata.tag(scope, name, tag)) !== version)
    steps.push({ kind: 'tag', package: name, tag, version })
  // `redeploy`: another reference may have led to the same version at the same time.
  if (steps.length > 0) await ledger.commit({ scope, steps, by, redeploy: true })
}
