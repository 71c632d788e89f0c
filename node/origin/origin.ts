/**
 * The primary as the origin of a node's remote repositories. The primary asks the upstream and records the result, and the node waits until
 * its own replica has that record. Clients of the node receive a file while it is still arriving at the primary.
 */
import type { Position } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { ArrivingAsk } from '../../protocol/contract/wire/arriving.js'
import type { OriginCheck, UpstreamFreshness } from '../../protocol/format/freshness.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import type { OriginFileRequest, RepositoryOrigin } from '../../protocol/registry/kinds/origin.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ARRIVAL_WINDOW, Arrival } from '../../protocol/stores/arrival.js'
import type { WriteOptions } from '../../protocol/stores/blobs/store.js'
import { type LinkReply, limited, type PrimaryLink, refusal } from '../link/link.js'
import { ArrivingFile, type ArrivingFileParts } from './arriving-file.js'
import type { LinkDrafts } from './drafts.js'
import type { LinkListings } from './listings.js'
import type { UnrecordedFiles } from './unrecorded-files.js'

export interface LinkOriginParts
  extends Pick<ArrivingFileParts, 'site' | 'received' | 'crossedLine' | 'now' | 'ending'> {
  link: Pick<PrimaryLink, 'request' | 'reachable'>
  listings: Pick<LinkListings, 'check'>
  /** Default: there are none. */
  drafts?: Pick<LinkDrafts, 'keepListing' | 'keepFile'>
  unrecorded?: Pick<UnrecordedFiles, 'add'>
  reached: (position: Position, timeoutMs: number) => Promise<boolean>
  /**
   * Resolves with the record of a path once this node has it, with the given digest if any. After the timeout, resolves with whatever
   * record there is.
   */
  recorded: (scope: string, path: string, timeoutMs: number, digest?: Digest) => Promise<FileRecord | undefined>
  open: (file: FileRecord | StoredBlob, scope: string) => Promise<Bytes>
  /** Reads a body to its end, stores it if possible, and returns its digest. */
  take: (
    body: AsyncIterable<Uint8Array>,
    size: number | undefined,
    onWriting: WriteOptions['onWriting'],
  ) => Promise<Digest>
  /** Called with a new file once further readers can get all of it: from memory, or because `take` has begun to store it. */
  onReadable?: (scope: string, path: string, arrival: Arrival) => void
  /** Describes the line if it is thin and this file should be recorded before it crosses. */
  thinLine: (scope: string, path: string) => Promise<ArrivingFileParts['thinLine']>
}

const RECORD_MS = 10_000
const MAX_ANSWER = 64 * 1024

export class LinkOrigin implements RepositoryOrigin {
  readonly #parts: LinkOriginParts

  constructor(parts: LinkOriginParts) {
    this.#parts = parts
  }

  /** While the node is cut off, readers are served at once, and a check in the background finds out when the primary is back. */
  get isUnreachable(): boolean {
    return !this.#parts.link.reachable
  }

  /** A primary of the previous version does not know the question, so its upstreams are waited for. */
  async isSilent({ scope }: RepositoryRecord, name: string): Promise<boolean> {
    try {
      const reply = await this.#get(`silence?${new URLSearchParams({ scope, package: name })}`)
      return JSON.parse(await limited(reply.body, MAX_ANSWER)).silent === true
    } catch {
      // The request for the index itself reports what is wrong with the link.
      return false
    }
  }

  async check(
    repository: RepositoryRecord,
    name: string,
    reference?: string,
    mustRevalidate?: boolean,
  ): Promise<OriginCheck> {
    const { listings, drafts } = this.#parts
    const holds = await drafts?.keepListing(repository, name)
    return listings.check({ scope: repository.scope, name, reference, mustRevalidate, holds })
  }

  /** A primary of the previous version does not know the question, and answers 404. */
  async askDates({ scope }: RepositoryRecord, name: string, path?: string): Promise<void> {
    const reply = await this.#get(`dates?${new URLSearchParams({ scope, package: name, ...(path && { path }) })}`)
    const text = await limited(reply.body, MAX_ANSWER)
    const { epoch, number }: Record<string, unknown> = reply.status === 200 ? JSON.parse(text) : {}
    if (typeof epoch === 'number' && typeof number === 'number') await this.#reached({ epoch, number })
  }

  async fetch(
    repository: RepositoryRecord,
    { path, held, mustRevalidate }: OriginFileRequest,
  ): Promise<Arrival | UpstreamFreshness | undefined> {
    const { scope } = repository
    const drafted = !held && (await this.#parts.drafts?.keepFile(repository, path))
    const file = new ArrivingFile({
      ...this.#parts,
      scope,
      path,
      isReplacement: held !== undefined,
      thinLine: await this.#parts.thinLine(scope, path),
      request: (ask, signal) => {
        const asked = {
          scope,
          path,
          ...demand(mustRevalidate && ask.tag === undefined),
          ...textsOf({ ...ask, ...(drafted && { holds: 1 }) }),
        }
        return this.#get(`arriving?${new URLSearchParams(asked)}`, signal)
      },
      record: async (reply) => {
        if (reply) return reply.body.dump().then(() => this.#recorded(scope, path, digestIn(reply)))
        return held ? undefined : this.#parts.recorded(scope, path, 0)
      },
      // With its path, the file would be read from this very arrival.
      open: ({ digest, size, root, hashes }) => this.#parts.open({ digest, size, root, hashes }, scope),
    })
    const reply = await file.begin().catch(async (error: unknown) => {
      if (drafted && isOutage(error)) await this.#parts.unrecorded?.add({ scope, path })
      throw error
    })
    if (reply.status === 404) {
      await reply.body.dump()
      return undefined
    }
    if (reply.status === 204) {
      await reply.body.dump()
      const digest = digestIn(reply)
      if (!held || (digest !== undefined && digest !== held.digest)) await this.#recorded(scope, path, digest)
      const age = Number(reply.headers.age ?? Number.NaN)
      return { stale: reply.headers.warning !== undefined, ...(Number.isSafeInteger(age) ? { ageSeconds: age } : {}) }
    }
    const { size, tag } = file
    const modifiedMs = Date.parse(String(reply.headers['last-modified']))
    const isInMemory = size !== undefined && size <= ARRIVAL_WINDOW
    const share = () => held || this.#parts.onReadable?.(scope, path, arrival)
    const arrival: Arrival = new Arrival({
      size,
      upstreamAt: Number.isNaN(modifiedMs) ? '' : new Date(modifiedMs).toISOString(),
      tag,
      body: file.body(reply),
      part: (range) => file.part(range),
      isHeldUp: () => file.isHeldUp,
      onAwaited: (isAwaited) => file.setAwaited(isAwaited),
      take: async (body, onWriting) => {
        const digest = await this.#parts.take(body, size, (read) => {
          onWriting?.(read)
          if (!isInMemory) share()
        })
        return this.#recordOf(scope, path, digest)
      },
      open: (file) => this.#parts.open(file, scope),
    })
    if (isInMemory) share()
    return arrival
  }

  /** The primary commits the record before it sends the last bytes. */
  async #recordOf(scope: string, path: string, digest: Digest): Promise<FileRecord> {
    const file = await this.#recorded(scope, path, digest)
    if (digest === file.digest) return file
    throw new RegistryError('corrupt', `${path} arrived with other bytes than its record says`)
  }

  async #recorded(scope: string, path: string, digest: Digest | undefined): Promise<FileRecord> {
    const file = await this.#parts.recorded(scope, path, RECORD_MS, digest)
    if (file) return file
    throw new RegistryError('unavailable', `The record of ${path} has not reached this node yet`, { retryAfter: 2 })
  }

  async #reached(position: Position): Promise<void> {
    if (await this.#parts.reached(position, RECORD_MS)) return
    throw new RegistryError('unavailable', 'What the upstream offers has not reached this node yet', { retryAfter: 2 })
  }

  async #get(target: string, signal?: AbortSignal): Promise<LinkReply> {
    const reply = await this.#parts.link.request('GET', `/fleet/v1/${target}`, signal && { signal })
    if (reply.status < 400 || reply.status === 404) return reply
    throw refusal(reply, await limited(reply.body, MAX_ANSWER))
  }
}

function demand(mustRevalidate: boolean | undefined): { anew?: string } {
  return mustRevalidate ? { anew: '' } : {}
}

function textsOf(ask: ArrivingAsk): Record<string, string> {
  return Object.fromEntries(
    Object.entries(ask).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])),
  )
}

/** Digest of the file in the primary's record; older primaries do not send it. */
function digestIn({ headers }: LinkReply): Digest | undefined {
  const [, digest] = /^"([0-9a-f]{64})"$/.exec(String(headers.etag ?? '')) ?? []
  return digest as Digest | undefined
}
