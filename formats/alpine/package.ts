/** Reads a package while it streams. Its own signature is not verified, because clients trust the checksum in the signed index instead. */
import { createHash } from 'node:crypto'
import { hashed } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { invalidPackage, type PackageInfo, parsePackageInfo } from './pkginfo.js'
import { SignedArchive } from './signed-archive.js'

const VERSION_3 = 'unsupported_package'
const CONTROL_BYTES = 2 * 1024 * 1024
const LIMITS: TgzLimits = {
  inflate: { bytes: 128 * 1024 ** 3, ratio: 200, ratioFrom: 256 * 1024 * 1024 },
  // Each file has an extended header with its checksum. A package runs as root anyway, so its links may lead anywhere.
  tar: { entries: 2_000_000, name: 4096, isOnlyRead: true },
}

/** Call `begin`, then read `content`. Both throw `invalid`. Always call `close` at the end. */
export class ApkReader {
  readonly #archive: SignedArchive
  #beginning: readonly Buffer[] = []
  #dataHash = ''

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#archive = new SignedArchive(refusingOtherKinds(body), LIMITS)
  }

  async begin(): Promise<PackageInfo> {
    const { streams, content, files } = await this.#archive.begin(CONTROL_BYTES)
    const text = files.get('.PKGINFO')?.toString('utf8')
    if (text === undefined) throw invalidPackage('has no .PKGINFO')
    if ([...files.keys()].some((path) => !path.startsWith('.') || path.includes('/')))
      throw invalidPackage(
        'has its control files and its data in one gzip stream; build it with abuild, melange or nfpm',
      )
    const info = parsePackageInfo(text, `Q1${createHash('sha1').update(content).digest('base64')}`)
    this.#beginning = streams
    this.#dataHash = info.dataHash
    return info
  }

  /** Yields all bytes of the file, and ends normally only if they are a whole package. Without `isUnpacked`, the data is only hashed. */
  async *content({ isUnpacked = true } = {}): AsyncGenerator<Uint8Array, void, undefined> {
    if (this.#dataHash === '') throw invalidPackage('has no datahash in its .PKGINFO')
    yield* this.#beginning
    const sha256 = createHash('sha256')
    yield* hashed(isUnpacked ? this.#archive.data() : this.#archive.rest(), sha256)
    await this.#archive.end()
    if (sha256.digest('hex') !== this.#dataHash) throw invalidPackage('has other data than its datahash says')
  }

  close(): Promise<void> {
    return this.#archive.close()
  }
}

/** Throws `invalid` for a damaged package. Those of version 3, and the data of very old ones, are not examined. */
export async function checkWhole(body: AsyncIterable<Uint8Array>): Promise<void> {
  const reader = new ApkReader(body)
  try {
    if ((await reader.begin()).dataHash !== '') for await (const _ of reader.content({ isUnpacked: false }));
  } catch (error) {
    if (!(error instanceof RegistryError && error.code === VERSION_3)) throw error
  } finally {
    await reader.close()
  }
}

/** Two other kinds of file have the same ending, and deserve a better message than that of a damaged archive. */
async function* refusingOtherKinds(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let magic: string | undefined
  for await (const chunk of body) {
    magic ??= String.fromCharCode(...chunk.subarray(0, 3))
    if (magic === 'ADB')
      throw invalidPackage('has the format of "apk mkpkg" (version 3); only version 2 is supported', VERSION_3)
    if (magic.startsWith('PK')) throw invalidPackage('is a zip file; Android apps belong in a generic repository')
    yield chunk
  }
}
