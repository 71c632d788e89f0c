/**
 * The container of packages and indexes: one tar archive, cut into gzip streams. Optional streams with signatures come first. They sign the
 * compressed bytes of the next stream, which has the control files or the index. A package has one more stream with its data.
 */
import type { PemSignedDocument } from '../../protocol/format/index-set.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { GzipMembers } from '../archive/gzip-members.js'
import { type TarFile, TarReader } from '../archive/tar.js'
import { brokenArchive } from '../archive/tar-header.js'

export interface SignedStream extends PemSignedDocument {
  /** The compressed streams that have been read. The last one is `content`. */
  streams: Buffer[]
  /** The files of the signed stream. Only .PKGINFO has its bytes. */
  files: ReadonlyMap<string, Buffer>
}

type RsaSignature = PemSignedDocument['signatures'][number]

const HASHES = new Map<string, RsaSignature['hash']>([
  ['RSA', 'sha1'],
  ['RSA256', 'sha256'],
  ['RSA512', 'sha512'],
])
const MOST_FILES = 32
const SIGNATURE_BYTES = 4096
const PKGINFO_BYTES = 256 * 1024

/** Call `begin`, for a package `data`, then `end`. They throw `invalid`. Always call `close` at the end. */
export class SignedArchive {
  readonly #members: GzipMembers
  readonly #tar: TarReader
  #filesSeen = 0
  /** The files of the current stream; undefined in the data stream. */
  #files: Map<string, Buffer> | undefined

  constructor(body: AsyncIterable<Uint8Array>, { inflate, tar }: TgzLimits) {
    this.#members = new GzipMembers(body, inflate)
    this.#tar = new TarReader(
      { file: (file) => this.#wanted(file), content: ({ path }, bytes) => void this.#files?.set(path, bytes) },
      tar,
    )
  }

  /** Reads up to the end of the signed stream, and keeps at most `limit` compressed bytes in memory. */
  async begin(limit: number): Promise<SignedStream> {
    const streams: Buffer[] = []
    const signatures: RsaSignature[] = []
    const tooLong = (): Error => brokenArchive(`begins with more than ${limit} bytes of signatures and control files`)
    for (let left = limit; ;) {
      const files = new Map<string, Buffer>()
      this.#files = files
      const content = await collect(this.#stream(), left, tooLong)
      left -= content.length
      streams.push(content)
      if (![...files.keys()].some(isSignature)) return { streams, content, signatures, files }
      for (const [path, bytes] of files) {
        if (!isSignature(path)) throw brokenArchive('has other files in the gzip stream of its signatures')
        const hash = HASHES.get(path.split('.')[2] ?? '')
        if (hash) signatures.push({ hash, bytes })
      }
    }
  }

  /** Yields the compressed bytes of the data stream. */
  data(): AsyncIterable<Uint8Array> {
    this.#files = undefined
    return this.#stream()
  }

  /** Like `data`, but does not look into the stream. */
  rest(): AsyncIterable<Uint8Array> {
    return this.#members.rest()
  }

  async end(): Promise<void> {
    if (await this.#members.hasMore()) throw brokenArchive('goes on behind its end')
  }

  close(): Promise<void> {
    return this.#members.close()
  }

  async *#stream(): AsyncGenerator<Uint8Array, void, undefined> {
    yield* this.#members.next((content) => this.#tar.write(content))
    // No entry may reach from one stream into the next.
    this.#tar.end()
  }

  #wanted({ path, size }: TarFile): number | undefined {
    if (!this.#files) return undefined
    if (++this.#filesSeen > MOST_FILES)
      throw brokenArchive(`begins with more than ${MOST_FILES} signatures and control files`)
    if (this.#files.has(path)) throw brokenArchive('names an entry twice')
    if (path !== '.PKGINFO') return isSignature(path) ? SIGNATURE_BYTES : 0
    if (size > PKGINFO_BYTES) throw brokenArchive(`has a .PKGINFO of more than ${PKGINFO_BYTES} bytes`)
    return size
  }
}

function isSignature(path: string): boolean {
  return path.startsWith('.SIGN.')
}
