/**
 * Answers with a rendered index: from the cache, or by rendering it once for all who wait. An index is cached in the encoding that the
 * client has asked for. Principals who read different members of a virtual repository share it if the same members provide its package.
 * The cache outlives the process (kept-indexes.ts), so a key must mean the same after a restart.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Repository } from '../../format/repository.js'
import type { RenderedIndex } from '../../format/route.js'
import { wantsGzip } from '../../http/compress.js'
import type { IndexCache } from '../../http/index-cache.js'
import { type PreparedReply, prepareReply } from '../../http/prepared.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import { sha256 } from '../../runtime/sha256.js'
import { isPending, PENDING_HEADER } from '../../stores/metadata/lease.js'

type Render = () => Promise<RenderedIndex | undefined>

export interface IndexQuestion {
  indexes: IndexCache
  /** From `IndexCache.era`. */
  era: string
  repository: Repository
  request: HttpRequest
  /** Whether shared caches may keep the reply. */
  isPublic: boolean
  /** The repository's URL, which the index may contain. */
  base: string
  name: string
  variant: string
  reference: string | undefined
  stamp: string
}

const settingsDigests = new WeakMap<RepositoryRecord, string>()

export class IndexLookup {
  /** The key of the index, unless it depends on more than the package. */
  readonly sharedKey: string
  readonly isGzipWanted: boolean
  readonly #question: IndexQuestion
  /** The key without the era and the stamp. */
  readonly #name: string

  constructor(question: IndexQuestion) {
    const { era, repository, request, isPublic, base, name, variant, stamp } = question
    this.#question = question
    this.isGzipWanted = wantsGzip(request)
    const form = `${isPublic ? 'public' : ''} ${this.isGzipWanted ? 'gzip' : ''}`
    this.#name = [settingsDigest(repository.record), variant, name, base, form].join('\0')
    this.sharedKey = [era, this.#name, stamp].join('\0')
  }

  /** Whether the handler has read nothing but the package so far. */
  get isShared(): boolean {
    return this.#question.repository.virtual?.hasReadOnly(this.#question.name) !== false
  }

  /** Does not wait. */
  shared(): PreparedReply | undefined {
    return this.isShared ? this.#question.indexes.get(this.sharedKey) : undefined
  }

  /** A reply that is not prepared has a stream, since it is too large for the cache. */
  async find(render: Render): Promise<PreparedReply | Reply> {
    const { indexes, repository } = this.#question
    const readableMembers = repository.virtual?.readableMembers
    const ownKey = readableMembers === undefined ? undefined : `${this.sharedKey}\0${readableMembers}`
    const kept = ownKey === undefined ? undefined : indexes.get(ownKey)
    if (kept) return kept
    const { isShared } = this
    let own: PreparedReply | Reply | undefined
    const found = await indexes.once(isShared ? this.sharedKey : (ownKey ?? this.sharedKey), async () => {
      own = await this.#prepare(render)
      if (!('reply' in own)) return undefined
      if (isShared && this.isShared) indexes.supersede(this.#name, this.sharedKey)
      if (this.isShared === isShared) return own
      // Rendering has read other packages, which those who wait may not be allowed to see.
      if (ownKey !== undefined) indexes.set(ownKey, own)
      return undefined
    })
    return found ?? own ?? this.#prepare(render)
  }

  async #prepare(render: Render): Promise<PreparedReply | Reply> {
    const { indexes, repository, isPublic, name, reference, stamp } = this.#question
    // With a reference, looking up a blocked version has already thrown the reason.
    const rendered = await (reference === undefined ? this.#orRefused(render) : render())
    if (!rendered) throw new RegistryError('missing', `There is no ${name} in ${repository.key}`)
    const headers = {
      'content-type': rendered.contentType,
      ...(rendered.modified === '' ? {} : { 'last-modified': new Date(rendered.modified).toUTCString() }),
      'cache-control': isPublic ? 'public, no-cache' : 'private, no-cache',
      ...(isPending(stamp) ? PENDING_HEADER : {}),
      ...rendered.headers,
    }
    return prepareReply(
      { headers, body: rendered.body, file: rendered.file, key: `${this.#name}\0${stamp}` },
      { isGzipWanted: this.isGzipWanted, limitBytes: indexes.maxEntryBytes },
    )
  }

  /** A package whose versions are all blocked looks as if it did not exist. In that case the client is told the reason instead. */
  async #orRefused(render: Render): Promise<RenderedIndex | undefined> {
    try {
      const rendered = await render()
      if (!rendered) await this.#refuseHidden()
      return rendered
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'missing') await this.#refuseHidden()
      throw error
    }
  }

  async #refuseHidden(): Promise<void> {
    const { repository, name } = this.#question
    if ((await repository.package(name))?.versions !== 0) return
    // Reading the first version throws the reason for which it is blocked.
    for await (const _ of repository.versions(name)) return
  }
}

/** Identifies a repository and its settings, which a handler may read. Stamps cover the rules, for the packages that they concern. */
function settingsDigest(record: RepositoryRecord): string {
  const digest = settingsDigests.get(record) ?? sha256(JSON.stringify({ ...record, rules: undefined })).slice(0, 32)
  settingsDigests.set(record, digest)
  return digest
}
