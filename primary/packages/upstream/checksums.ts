/** Verifies the length and the checksums of a body while it is read. A wrong body fails at its end, so none of it is stored. */
import { createHash } from 'node:crypto'
import type { PromisedHashes } from '../../../protocol/contract/records/files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const NAMES = ['sha512', 'sha256', 'sha1', 'md5'] as const
const HEX_LENGTH = { sha512: 128, sha256: 64, sha1: 40, md5: 32 }

/** A text file beside a file, with its hash. */
export interface ChecksumFile {
  hash: keyof PromisedHashes
  /** undefined: there is no such file. */
  document: Promise<Uint8Array | undefined>
}

export interface ExpectedBody {
  path: string
  size: number | undefined
  promised: PromisedHashes
  beside?: ChecksumFile | undefined
  /** The same as in `FileSource`. It needs `size`. */
  gitId?: string | undefined
}

/** Throws `upstream` at the end of a body that is not as expected. */
export async function* verifiedBody(
  body: AsyncIterable<Uint8Array>,
  { path, size, promised, beside, gitId }: ExpectedBody,
): AsyncGenerator<Uint8Array, void, undefined> {
  const looked = NAMES.filter((name) => promised[name] !== undefined || beside?.hash === name)
  const hashes = looked.map((name) => ({ name, hash: createHash(name) }))
  const git = gitId === undefined ? undefined : createHash('sha1').update(`blob ${size}\0`)
  let bytes = 0
  for await (const chunk of body) {
    bytes += chunk.length
    if (size !== undefined && bytes > size) break
    for (const { hash } of hashes) hash.update(chunk)
    git?.update(chunk)
    yield chunk
  }
  if (size !== undefined && bytes !== size) throw wrong(path, 'length')
  if (git?.digest('hex') !== gitId) throw wrong(path, 'Git id')
  const all = await sumsOf(promised, beside)
  for (const { name, hash } of hashes)
    if (all[name] !== undefined && hash.digest('hex') !== all[name]) throw wrong(path, name)
}

export async function hasChecksum({ promised, beside, gitId }: ExpectedBody): Promise<boolean> {
  return gitId !== undefined || Object.values(await sumsOf(promised, beside)).some(Boolean)
}

async function sumsOf(promised: PromisedHashes, beside: ChecksumFile | undefined): Promise<PromisedHashes> {
  return beside ? { [beside.hash]: hexIn(await beside.document, beside.hash), ...promised } : promised
}

/** The first hexadecimal number of the right length; checksum files differ in what else they hold. */
function hexIn(document: Uint8Array | undefined, hash: keyof PromisedHashes): string | undefined {
  const hex = new RegExp(`(?<![0-9a-f])[0-9a-f]{${HEX_LENGTH[hash]}}(?![0-9a-f])`, 'i')
  return hex.exec(Buffer.from(document ?? []).toString('latin1'))?.[0].toLowerCase()
}

/** Checksums in a reply's headers: X-Checksum-*, which several registries send. */
export function checksumsIn(headers: ReadonlyMap<string, string>): PromisedHashes {
  const promised: PromisedHashes = {}
  for (const name of NAMES) {
    const hex = headers.get(`x-checksum-${name}`)?.toLowerCase()
    if (hex !== undefined && hex.length === HEX_LENGTH[name] && /^[0-9a-f]+$/.test(hex)) promised[name] = hex
  }
  return promised
}

function wrong(path: string, what: string): RegistryError {
  return new RegistryError('upstream', `What the upstream sent as ${path} has not the ${what} that it should have`, {
    code: 'upstream_mismatch',
  })
}
