/**
 * Snapshots share what is remembered about their source's upstream, above all the URLs of files. A snapshot gets its own copy of a document
 * just before the source forgets one of these URLs.
 */
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Documents, UpstreamDocument } from '../upstream/documents.js'

export class SharedDocuments implements Documents {
  readonly #stored: Documents
  readonly #metadata: Pick<Metadata, 'scope' | 'repositories'>

  constructor(stored: Documents, metadata: Pick<Metadata, 'scope' | 'repositories'>) {
    this.#stored = stored
    this.#metadata = metadata
  }

  async get(scope: string, name: string): Promise<UpstreamDocument | undefined> {
    const own = await this.#stored.get(scope, name)
    const source = this.#metadata.scope(scope)?.snapshot?.source
    return own ?? (source && this.#stored.get(source.scope, name))
  }

  async put(scope: string, name: string, document: UpstreamDocument): Promise<void> {
    const sharing = this.#metadata.repositories().filter(({ snapshot }) => snapshot?.source.scope === scope)
    const before = sharing.length > 0 ? await this.#stored.get(scope, name) : undefined
    if (before && losesUrls(before, document))
      for (const one of sharing)
        if (!(await this.#stored.get(one.scope, name))) await this.#stored.put(one.scope, name, before)
    await this.#stored.put(scope, name, document)
  }
}

function losesUrls(before: UpstreamDocument, after: UpstreamDocument): boolean {
  return Object.keys(before.urls).some((path) => before.upstream !== after.upstream || !Object.hasOwn(after.urls, path))
}
