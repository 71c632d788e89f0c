/** What a primary remembers about documents of upstreams, in memory. */
import type { Documents, UpstreamDocument } from '../../primary/packages/upstream/documents.js'

export class MemoryDocuments implements Documents {
  readonly #documents = new Map<string, UpstreamDocument>()

  async get(scope: string, name: string): Promise<UpstreamDocument | undefined> {
    return this.#documents.get(`${scope}\0${name}`)
  }

  async put(scope: string, name: string, document: UpstreamDocument): Promise<void> {
    this.#documents.set(`${scope}\0${name}`, document)
  }

  async forget(scope: string): Promise<void> {
    for (const key of this.#documents.keys()) if (key.startsWith(`${scope}\0`)) this.#documents.delete(key)
  }
}
