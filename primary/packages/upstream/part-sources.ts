/**
 * Finds where an upstream has a part of a version (`ReferenceProtocol.sourceOf`). The version that was recorded last counts, since an
 * upstream may have dropped earlier ones. A client asks for thousands of parts, and an entry can have megabytes, so the order of the versions
 * is remembered, and the search ends at the first one that has the part.
 */

import type { FileSource, ReferenceProtocol } from '../../../protocol/format/upstream.js'
import { Memo } from '../../../protocol/runtime/memo.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

type RecordedVersions = Pick<Metadata, 'stamp' | 'version' | 'versions'>

/** In bytes. */
const VERSION_BYTES = 100

export class PartSources {
  readonly #metadata: RecordedVersions
  readonly #newestFirst = new Memo<string[]>(({ length }) => VERSION_BYTES * length)

  constructor(metadata: RecordedVersions) {
    this.#metadata = metadata
  }

  async find(lookup: ReferenceProtocol, scope: string, name: string, part: string): Promise<FileSource | undefined> {
    for (const version of await this.#versionsOf(scope, name)) {
      if (pace.isDue) await pace.rest()
      const record = await this.#metadata.version(scope, name, version)
      const source = record && lookup.sourceOf?.(part, record)
      if (source) return source
    }
    return undefined
  }

  async #versionsOf(scope: string, name: string): Promise<string[]> {
    const key = `${scope}\0${name}\0${await this.#metadata.stamp(scope, name)}`
    const known = this.#newestFirst.get(key)
    if (known) return known
    const versions: string[] = []
    for await (const { version } of this.#metadata.versions(scope, name)) versions.push(version)
    this.#newestFirst.set(key, versions.reverse())
    return versions
  }
}
