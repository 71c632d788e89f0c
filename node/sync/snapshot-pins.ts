/** Keeps the rows of the snapshots that this node holds in its cache, so that it can serve them while it is cut off. */

import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

export class SnapshotPins {
  readonly #metadata: Pick<Metadata, 'snapshots'>
  readonly #pins: { pin(digest: Digest): void; unpin(digest: Digest): void } | undefined
  /** The keys are scopes. */
  #pinned = new Map<string, Digest>()

  constructor(
    metadata: Pick<Metadata, 'snapshots'>,
    pins: { pin(digest: Digest): void; unpin(digest: Digest): void } | undefined,
  ) {
    this.#metadata = metadata
    this.#pins = pins
  }

  has(scope: string, digest: Digest): boolean {
    return this.#pinned.get(scope) === digest
  }

  /** Pins the blobs of the present snapshots and no others. Returns those that are new. */
  update(): { scope: string; file: RecordedFile }[] {
    const before = this.#pinned
    const present = this.#metadata.snapshots.all().map(({ record: { scope, key, snapshot } }) => ({
      scope,
      file: { ...snapshot.rows, path: `the rows of ${key}` },
    }))
    this.#pinned = new Map(present.map(({ scope, file }) => [scope, file.digest]))
    for (const digest of this.#pinned.values()) this.#pins?.pin(digest)
    for (const digest of before.values()) this.#pins?.unpin(digest)
    return present.filter(({ scope }) => !before.has(scope))
  }
}
