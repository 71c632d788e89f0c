/**
 * The addresses of files that an upstream has just named in its answer to a question (`UpstreamAnswer.announce`). They may be secret and
 * may expire, so they stay in memory for a short time, and each is used once.
 */
import { LRUCache } from 'lru-cache'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { LocatedFile } from '../../../protocol/format/upstream.js'

const KEPT_MS = 5 * 60_000
const MOST_CHARACTERS = 4 * 1024 * 1024

export class AnnouncedFiles {
  readonly #files = new LRUCache<string, LocatedFile>({
    maxSize: MOST_CHARACTERS,
    sizeCalculation: (file, key) => key.length + JSON.stringify(file).length,
    ttl: KEPT_MS,
  })

  note(repository: RepositoryRecord, path: string, file: LocatedFile): void {
    this.#files.set(keyOf(repository, path), file)
  }

  take(repository: RepositoryRecord, path: string): LocatedFile | undefined {
    const key = keyOf(repository, path)
    const file = this.#files.get(key)
    this.#files.delete(key)
    return file
  }
}

function keyOf({ scope, upstream }: RepositoryRecord, path: string): string {
  return `${scope}\0${upstream}\0${path}`
}
