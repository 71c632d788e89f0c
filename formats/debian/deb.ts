/**
 * Inspects a .deb file while it streams into the store (deb(5)): an ar archive with the members debian-binary, control.tar and data.tar. The
 * control file is read, the data is not unpacked. Any violation aborts the transfer, so that nothing is stored.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { type ArMember, ArReader } from '../archive/ar.js'
import { Inflater } from '../archive/gunzip.js'
import { type TarFile, TarReader } from '../archive/tar.js'
import { unpackXz } from '../archive/xz.js'
import { unpackZstd } from '../archive/zstd.js'
import { type DebControl, parseControl } from './control.js'

/** In bytes. The largest control.tar in Debian has 2 MB, and 11 MB when unpacked: it lists the checksums of 100,000 files. */
const PACKED_LIMIT = 8 * 1024 * 1024
/** Everything up to the end of control.tar is kept in memory, including members that are not read. */
const BEGINNING_LIMIT = PACKED_LIMIT + 1024 * 1024
const SLICE_BYTES = 256 * 1024
const UNPACKED_LIMIT = 32 * 1024 * 1024
const CONTROL_LIMIT = 1024 * 1024
const TAR_LIMITS = { entries: 10_000, name: 4096 }
const CONTROL = /^control\.tar(|\.gz|\.xz|\.zst)$/
const DATA = /^data\.tar(?:|\.gz|\.bz2|\.lzma|\.xz|\.zst)$/

/** Call `begin` first and then `content`, and always `close` at the end. */
export class DebReader {
  readonly #body: AsyncIterator<Uint8Array>
  readonly #archive = new ArReader({
    member: (member) => this.#member(member),
    content: (member, bytes) => this.#content(member, bytes),
  })
  /** Members in their order, except for those that may stand anywhere. */
  readonly #members: string[] = []
  #packed: { suffix: string; bytes: Buffer } | undefined
  /** What was read for the control file. */
  #read: Buffer[] = []

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#body = body[Symbol.asyncIterator]()
  }

  /** Reads no more than the control file. Throws `invalid`. */
  async begin(): Promise<DebControl> {
    for (let size = 0; !this.#packed;) {
      if (size > BEGINNING_LIMIT) throw pastLimit('The package', BEGINNING_LIMIT, 'leading bytes')
      const chunk = await this.#next()
      if (!chunk) throw invalid('has no control.tar')
      this.#read.push(Buffer.from(chunk))
      size += chunk.length
    }
    const control = await controlFile(this.#packed)
    if (pace.isDue) await pace.rest()
    return parseControl(control)
  }

  /** Yields the whole package. Ends normally only when the package is complete. Throws `invalid`. */
  async *content(): AsyncGenerator<Uint8Array, void, undefined> {
    const read = this.#read
    this.#read = []
    yield* read
    for (let chunk = await this.#next(); chunk; chunk = await this.#next()) yield chunk
    if (this.#members.length < 3) throw invalid('has no data.tar')
  }

  async close(): Promise<void> {
    await this.#body.return?.()
  }

  async #next(): Promise<Uint8Array | undefined> {
    if (pace.isDue) await pace.rest()
    const { done, value } = await this.#body.next()
    if (done) this.#archive.end()
    else this.#archive.write(value)
    return done ? undefined : value
  }

  /** Returns whether the content is wanted. */
  #member({ name, size }: ArMember): boolean {
    // Signatures and other additions have names that begin with an underscore.
    if (name.startsWith('_') && this.#members.length > 0) return false
    const expected = [/^debian-binary$/, CONTROL, DATA][this.#members.length]
    if (!expected?.test(name)) throw invalid(`has a member ${JSON.stringify(name)} that does not belong there`)
    this.#members.push(name)
    if (DATA.test(name)) return false
    if (size > PACKED_LIMIT) throw invalid(`has a ${name} of more than ${PACKED_LIMIT} bytes`)
    return true
  }

  #content({ name }: ArMember, bytes: Buffer): void {
    const [, suffix] = CONTROL.exec(name) ?? []
    if (suffix !== undefined) this.#packed = { suffix, bytes }
    else if (!/^2\.\d+\n/.test(bytes.toString('latin1', 0, 100))) throw invalid('does not have the format 2.0')
  }
}

async function controlFile({ suffix, bytes }: { suffix: string; bytes: Buffer }): Promise<Buffer> {
  const found: Buffer[] = []
  const isControl = (path: string) => /^(?:\.\/)*control$/.test(path)
  const tar = new TarReader(
    {
      file: ({ path, size }: TarFile) => {
        if (!isControl(path)) return undefined
        if (size > CONTROL_LIMIT) throw invalid(`has a control file of more than ${CONTROL_LIMIT} bytes`)
        return size
      },
      content: (_, content) => void found.push(content),
      link: (path) => {
        if (isControl(path)) throw invalid('has a control file that is a link')
      },
    },
    TAR_LIMITS,
  )
  if (pace.isDue) await pace.rest()
  await unpack(bytes, suffix, (part) => tar.write(part))
  tar.end()
  const [control, ...others] = found
  if (!control || others.length > 0) throw invalid(`has ${control ? 'more than one' : 'no'} control file`)
  return control
}

async function unpack(bytes: Buffer, suffix: string, sink: (part: Uint8Array) => void): Promise<void> {
  const inSlices = async (content: Uint8Array) => {
    for (let at = 0; at < content.length; at += SLICE_BYTES) {
      if (pace.isDue) await pace.rest()
      sink(content.subarray(at, at + SLICE_BYTES))
    }
  }
  if (suffix === '') await inSlices(bytes)
  else if (suffix === '.xz') for await (const part of unpackXz(bytes, UNPACKED_LIMIT)) await inSlices(part)
  else if (suffix === '.zst') await inSlices(await unpackZstd(bytes, UNPACKED_LIMIT))
  else await gunzip(bytes, sink)
}

async function gunzip(bytes: Buffer, sink: (part: Uint8Array) => void): Promise<void> {
  const inflater = new Inflater(sink, { bytes: UNPACKED_LIMIT, ratio: 1000, ratioFrom: UNPACKED_LIMIT })
  try {
    await inflater.write(bytes)
    await inflater.end()
  } finally {
    inflater.close()
  }
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The package ${how}`, { code: 'invalid_package' })
}
