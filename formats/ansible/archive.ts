/**
 * Reads the archive of a collection while it arrives. It checks that FILES.json is the one which MANIFEST.json names, since signatures and
 * `collection verify` rely on that. The client itself compares the other files with FILES.json when it installs them.
 */
import { createHash } from 'node:crypto'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { SOURCES, type TgzLimits, watchTgz } from '../archive/gunzip.js'
import type { TarFile, TarVisitor } from '../archive/tar.js'
import type { CollectionEntry } from './entry.js'
import { invalidCollection, MANIFEST, MANIFEST_BYTES, parseManifest } from './manifest.js'
import { RUNTIME, RUNTIME_BYTES, requiredAnsibleIn } from './runtime-file.js'

export interface DescribedCollection {
  name: string
  version: string
  entry: CollectionEntry
}

const FILES = 'FILES.json'
/** A collection has no top folder, so its links may lead to any place in the archive. */
const LIMITS: TgzLimits = { ...SOURCES, tar: { ...SOURCES.tar, links: 'inside' } }

export class CollectionArchive {
  readonly #seen = new Set<string>()
  readonly #contents = new Map<string, Buffer>()
  readonly #filesHash = createHash('sha256')

  /** Yields the same bytes. Throws `invalid` and `too_large`. */
  watch(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    const visitor: TarVisitor = {
      file: (file) => this.#wantedOf(file),
      content: ({ path }, bytes) => void this.#contents.set(path, bytes),
      part: ({ path }, bytes) => void (path === FILES && this.#filesHash.update(bytes)),
      link: (path) => {
        if ([MANIFEST, FILES].includes(normalized(path)))
          throw invalidCollection(`${normalized(path)} must be a file, not a link`)
      },
    }
    return watchTgz(body, visitor, LIMITS)
  }

  /** Call this once, after the whole archive has passed. Throws `invalid`. */
  describe(): DescribedCollection {
    const manifest = this.#contents.get(MANIFEST)
    if (!manifest || !this.#contents.has(FILES))
      throw invalidCollection(
        `The archive has no ${manifest ? FILES : MANIFEST} at its top; make it with "ansible-galaxy collection build"`,
      )
    const { name, version, metadata, filesSha256 } = parseManifest(manifest)
    if (filesSha256 !== this.#filesHash.digest('hex'))
      throw invalidCollection(`${FILES} does not have the checksum that ${MANIFEST} names; build the collection again`)
    const runtime = this.#contents.get(RUNTIME)
    const requires_ansible = runtime ? requiredAnsibleIn(runtime) : null
    return { name, version, entry: { metadata, requires_ansible, signatures: [] } }
  }

  #wantedOf({ path, size }: TarFile): number | undefined {
    const name = normalized(path)
    if (![MANIFEST, FILES, RUNTIME].includes(name)) return undefined
    if (this.#seen.has(name)) throw invalidCollection(`The archive has ${name} twice`)
    this.#seen.add(name)
    if (name === MANIFEST && size > MANIFEST_BYTES) throw pastLimit(MANIFEST, MANIFEST_BYTES, 'bytes')
    return name === FILES ? 0 : name === MANIFEST ? MANIFEST_BYTES : RUNTIME_BYTES
  }
}

/** The client finds an entry only under its exact name, but another spelling would overwrite the same file. */
function normalized(path: string): string {
  return path
    .split('/')
    .filter((step) => step !== '' && step !== '.')
    .join('/')
}
