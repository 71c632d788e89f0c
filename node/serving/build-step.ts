/**
 * What the temporary node of `cairn run` does for the record of its build: it notes the files that clients download, and marks the
 * requests that it forwards, so that the primary can tell this step's publishes from others.
 */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { BUILD_STEP_HEADER } from '../../protocol/contract/wire/build-step.js'
import type { RepositoryMember } from '../../protocol/format/repository.js'
import { type HttpRequest, withRequestView } from '../../protocol/http/request.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

export interface DownloadedFile {
  repository: string
  path: string
  /** undefined: the file was still arriving from an upstream. */
  sha256: string | undefined
}

/** More than a record takes, so that the primary can say that some were left out. */
const MOST_FILES = 25_000

export class BuildStepWatch {
  readonly id: string
  readonly #files = new Map<string, Promise<DownloadedFile>>()

  constructor(id: string) {
    this.id = id
  }

  mark(request: HttpRequest): HttpRequest {
    const headers = new Map([...request.headers, [BUILD_STEP_HEADER, this.id]])
    return Object.assign(withRequestView(request), { headers })
  }

  /** The digest is looked up at once, since the build itself may replace the file. */
  note(metadata: Pick<Metadata, 'file'>, { key }: RepositoryRecord, path: string, members: RepositoryMember[]): void {
    if (this.#files.has(`${key}/${path}`) || this.#files.size >= MOST_FILES) return
    const holders = ['local', 'remote'].flatMap((type) => members.filter(({ record }) => record.type === type))
    const held = Promise.all(holders.map(({ record }) => metadata.file(record.scope, path).catch(() => undefined)))
    const file = held.then((files) => ({ repository: key, path, sha256: files.find(Boolean)?.digest }))
    this.#files.set(`${key}/${path}`, file)
  }

  downloads(): Promise<DownloadedFile[]> {
    return Promise.all(this.#files.values())
  }
}
