/**
 * The OpenPGP signatures inside a package. One over the main header counts only if that header has the digest of the payload. Older
 * packages have one over both.
 */

import { createHash } from 'node:crypto'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import {
  type OpenPgpSignature,
  type SignatureSource,
  type SignatureSupport,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { headerSize, INTRO_BYTES, invalidRpm, RpmHeader } from './header.js'
import { payloadDigest } from './headers.reader.js'
import { ALIGNMENT, LEAD, LEAD_BYTES } from './reader.js'

/** Tags of the signature header: for RSA and for other keys, and the list of rpm 6. */
const OVER_HEADER = [268, 267]
const OVER_BOTH = [1002, 1005]
const OPENPGP = 278

export const signatures: SignatureSupport = {
  schemes: ['openpgp'],
  howToSign: 'sign it with "rpmsign --addsign"',
  find: async (version, source) => {
    const packages: RecordedFile[] = []
    for (const file of storedFilesWhere(version, () => true)) if (await isPackage(file, source)) packages.push(file)
    return packages.map((file) => ({ file, documents: () => [{ file, read: () => signaturesIn(file, source) }] }))
  },
}

/** An upstream may give a package any path, and has other files, such as keys. */
async function isPackage(file: RecordedFile, source: SignatureSource): Promise<boolean> {
  if (file.path.endsWith('.rpm')) return true
  return file.size > LEAD_BYTES && LEAD.equals(await collect(source.bytes(file, { start: 0, end: LEAD.length })))
}

async function signaturesIn(file: RecordedFile, source: SignatureSource): Promise<OpenPgpSignature[]> {
  const signing = await headerAt(file, source, LEAD_BYTES)
  const start = Math.ceil(signing.end / ALIGNMENT) * ALIGNMENT
  const main = await headerAt(file, source, start)
  const over = (end: number) => (packets: Buffer) => {
    const content = () => source.bytes(file, { start, end })
    return { scheme: 'openpgp', packets, type: 'binary', content } as const
  }
  const packetsIn = (tags: number[]) => tags.flatMap((tag) => signing.header.bytes(tag) ?? [])
  const listed = signing.header.texts(OPENPGP).map((text) => Buffer.from(text, 'base64'))
  const overHeader = [...listed, ...packetsIn(OVER_HEADER)].map(over(main.end))
  const overBoth = packetsIn(OVER_BOTH).map(over(file.size))
  if (overHeader.length === 0) return overBoth
  const promised = payloadDigest(main.header)
  if (promised === undefined && overBoth.length > 0) return overBoth
  if (promised === undefined) throw invalidRpm('has a signed header without a SHA-256 of its payload')
  const hash = createHash('sha256')
  if (main.end < file.size)
    for await (const chunk of source.bytes(file, { start: main.end, end: file.size })) hash.update(chunk)
  if (hash.digest('hex') !== promised) throw invalidRpm('has a payload with another digest than its signed header says')
  return [...overHeader, ...overBoth]
}

async function headerAt(
  file: RecordedFile,
  source: SignatureSource,
  at: number,
): Promise<{ header: RpmHeader; end: number }> {
  const read = (start: number, length: number) => {
    if (start + length > file.size) throw invalidRpm('ends within its header')
    return collect(source.bytes(file, { start, end: start + length }))
  }
  const size = headerSize(await read(at, INTRO_BYTES))
  return { header: new RpmHeader(await read(at + INTRO_BYTES, size.all), size), end: at + INTRO_BYTES + size.all }
}
