/**
 * Inspects a .gem file while it streams into the store: a tar archive with the specification, the files, and checksums of both. Whatever
 * RubyGems could not unpack, or could understand differently, aborts the transfer, so that nothing is stored.
 */

import { createHash, type Hash } from 'node:crypto'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { type InflateLimits, Inflater } from '../archive/gunzip.js'
import { type TarFile, TarReader } from '../archive/tar.js'
import { quoted } from '../text/quoted.js'
import type { GemSpec } from './gemspec.js'
import { readSpecYaml, SPEC_BYTES } from './gemspec.reader.js'

const [SPEC, FILES, CHECKSUMS] = ['metadata.gz', 'data.tar.gz', 'checksums.yaml.gz']
const MEMBERS = new Set([SPEC, FILES, CHECKSUMS].flatMap((name) => [name, `${name}.sig`]))
const OUTSIDE = { entries: MEMBERS.size, name: 100 }
const INSIDE = { entries: 200_000, name: 4096, links: 'inside' as const }
/** Nobody publishes more than 8 GiB, or large files that compress a hundredfold. */
const CONTENT: InflateLimits = { bytes: 8 * 1024 ** 3, ratio: 100, ratioFrom: 16 * 1024 * 1024 }
const DOCUMENT: InflateLimits = { bytes: SPEC_BYTES, ratio: 1000, ratioFrom: 1024 * 1024 }
const CHECKSUMS_LIMITS: InflateLimits = { ...DOCUMENT, bytes: 64 * 1024 }
const MAX_PACKED = 2 * 1024 * 1024

export class GemReader {
  readonly #documents = new Map<string, Buffer>()
  readonly #hashes = new Map<string, Record<'SHA256' | 'SHA512', Hash>>()
  readonly #begun: (spec: GemSpec) => void
  readonly #client: ReadingClient
  #spec: GemSpec | undefined

  /** `begun`: called with the specification, which comes first in gems that `gem build` made. What it throws aborts the transfer. */
  constructor(begun: (spec: GemSpec) => void, client: ReadingClient) {
    this.#client = client
    this.#begun = begun
  }

  /** Yields the same bytes. The stream only ends normally when the gem is complete and valid. Throws `invalid`. */
  async *watch(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    const content: Uint8Array[] = []
    const gem = new TarReader(
      {
        file: (file) => this.#member(file),
        content: ({ path }, bytes) => void this.#documents.set(path, bytes),
        part: ({ path }, bytes) => {
          for (const hash of Object.values(this.#hashes.get(path) ?? {})) hash.update(bytes)
          if (path === FILES) content.push(bytes)
        },
        link: () => {
          throw invalid('has a link in place of a file')
        },
      },
      OUTSIDE,
    )
    const files = new TarReader({ file: () => undefined, content: () => undefined }, INSIDE)
    const inflater = new Inflater((bytes) => files.write(bytes), CONTENT)
    try {
      for await (const chunk of body) {
        gem.write(chunk)
        await this.#readSpec()
        for (const part of content.splice(0)) await inflater.write(part)
        yield chunk
      }
      gem.end()
      await this.#conclude()
      await inflater.end()
      files.end()
    } finally {
      inflater.close()
    }
  }

  /** Available after `watch` has finished. */
  get spec(): GemSpec {
    if (!this.#spec) throw new Error('the gem was not read to its end')
    return this.#spec
  }

  #member({ path, size }: TarFile): number | undefined {
    if (!MEMBERS.has(path)) throw invalid(`holds ${quoted(path)}, which is not part of a gem`)
    if (this.#hashes.has(path)) throw invalid(`has more than one ${path}`)
    this.#hashes.set(path, { SHA256: createHash('sha256'), SHA512: createHash('sha512') })
    if (path !== SPEC && path !== CHECKSUMS) return undefined
    if (size > MAX_PACKED) throw invalid(`has a ${path} that is too large: more than ${MAX_PACKED} bytes`)
    return size
  }

  async #readSpec(): Promise<void> {
    const packed = this.#spec ? undefined : this.#documents.get(SPEC)
    if (!packed) return
    this.#spec = await readSpecYaml(await inflated(packed), undefined, this.#client)
    this.#begun(this.#spec)
  }

  async #conclude(): Promise<void> {
    if (!this.#spec || !this.#hashes.has(FILES)) throw invalid(`has no ${this.#spec ? FILES : SPEC}`)
    const checksums = this.#documents.get(CHECKSUMS)
    if (checksums) this.#compare((await inflated(checksums, CHECKSUMS_LIMITS)).toString())
  }

  /** RubyGems refuses to install a gem whose checksums are wrong. */
  #compare(checksums: string): void {
    for (const [, algorithm, lines = ''] of checksums.matchAll(/^(SHA256|SHA512):\n((?: .*\n)*)/gm))
      for (const [, path = '', sum] of lines.matchAll(/^ +(\S+): ["']?([0-9a-f]{64,128})["']?$/gm)) {
        const hash = this.#hashes.get(path)?.[algorithm as 'SHA256' | 'SHA512']
        if (hash && hash.copy().digest('hex') !== sum) throw invalid(`has a wrong checksum of its ${path}`)
      }
  }
}

async function inflated(packed: Buffer, limits = DOCUMENT): Promise<Buffer> {
  const parts: Buffer[] = []
  const inflater = new Inflater((bytes) => void parts.push(Buffer.from(bytes)), limits)
  try {
    await inflater.write(packed)
    await inflater.end()
  } finally {
    inflater.close()
  }
  return Buffer.concat(parts)
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The gem ${how}`, { code: 'invalid_gem' })
}
