/**
 * Reads from a file of an upstream what its listing does not tell, such as the licence of a wheel. The format says where to look
 * (`UpstreamProtocol.factsIn`), and may need other files for that, as Maven needs POMs. Some formats have published files read in the
 * same way (`Grammar.entriesMayLackLicence`). Each machine reads for itself, and records nothing.
 */

import type { RecordedFile } from '../../contract/records/files.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { ArchiveReader } from '../../format/archives.js'
import type { VersionFacts } from '../../format/facts.js'
import type { Format } from '../../format/format.js'
import type { SingleRepository } from '../../format/repository.js'
import type { UpstreamProtocol } from '../../format/upstream.js'
import { abortable } from '../../runtime/abortable.js'
import type { Bytes } from '../../runtime/bytes.js'
import { collect } from '../../runtime/chunks.js'
import { deadline } from '../../runtime/deadline.js'
import { RegistryError } from '../../runtime/errors.js'
import { lru } from '../../runtime/lru.js'

/** The files of one repository. */
export interface UpstreamFileSource {
  record: RepositoryRecord
  upstream: UpstreamProtocol
  open: (file: RecordedFile) => Promise<Bytes>
  /** Finds another file of the repository, and may fetch it. undefined: there is none. */
  find: (path: string) => Promise<RecordedFile | undefined>
}

/** Reads the licence that a published file names; '': none. */
export type PublishedLicenceReader = (repository: SingleRepository, file: RecordedFile) => Promise<string>

/** Also ends the wait of two POMs that name each other as their parents. */
const READ_MS = 30_000
const MOST_BYTES = 4 * 1024 * 1024
const REMEMBERED = 100_000
/** A file without a licence is read again after this time, because its POM may have appeared. */
const UNKNOWN_MS = 600_000

/**
 * undefined: the listing tells the facts, or the file only accompanies a package. A malformed file has no facts at all, so nobody takes it
 * for a good one. Throws `unavailable` if a file that is needed cannot be had.
 */
export async function readFileFacts(
  contents: ArchiveReader,
  { record, upstream, open, find }: UpstreamFileSource,
  file: RecordedFile,
): Promise<VersionFacts | undefined> {
  if (!upstream.factsIn) return undefined
  const signal = deadline(READ_MS)
  const name = file.path.split('/').at(-1) ?? ''
  const archive = { digest: file.digest, name, client: `guards of ${record.key}`, open: () => open(file) }
  const facts = upstream.factsIn({
    path: file.path,
    signal,
    open: archive.open,
    entry: async (wanted) => {
      const found = (await contents.list(archive, signal))?.entries.find(({ path }) => wanted.test(path))
      return found && (await contents.read(archive, found.path, MOST_BYTES, signal))?.bytes
    },
    read: async (path) => {
      const found = path === file.path ? file : await find(path)
      return found && collect((await open(found)).read(), MOST_BYTES)
    },
  })
  return abortable(facts, signal).catch((error: unknown) => {
    if (signal.aborted) throw new RegistryError('unavailable', `What describes ${file.path} did not arrive in time`)
    if (error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')) return {}
    throw error
  })
}

/** Remembers the licences of files for the whole process, so that a change of rules reads no file again. */
export class FileLicences {
  readonly #contents: ArchiveReader
  readonly #known = lru<string>(REMEMBERED)

  constructor(contents: ArchiveReader) {
    this.#contents = contents
  }

  /** '': the file names no licence. */
  async of(source: UpstreamFileSource, file: RecordedFile): Promise<string> {
    const key = `${source.record.scope} ${file.digest} ${file.path}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const licence = (await readFileFacts(this.#contents, source, file))?.licence?.slice(0, 1000) ?? ''
    // The publisher of a file may send what describes it a moment later.
    if (licence === '' && source.record.type !== 'remote') return licence
    this.#known.set(key, licence, { ttl: licence === '' ? UNKNOWN_MS : 0 })
    return licence
  }

  /** undefined: the entries of the format have every licence that the files name. */
  ofPublished({ upstream, grammar }: Pick<Format, 'upstream' | 'grammar'> = {}): PublishedLicenceReader | undefined {
    if (!upstream?.factsIn || !grammar?.entriesMayLackLicence) return undefined
    return (repository, file) => {
      const open = (one: RecordedFile) => repository.open(one)
      return this.of({ record: repository.record, upstream, open, find: (path) => repository.file(path) }, file)
    }
  }
}
