/** Reads the two headers at the beginning of an RPM package behind the door (protocol/runtime/reading). */
import { createHash } from 'node:crypto'
import { MAX_BODY_BYTES } from '../../protocol/contract/log/entry.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { headerSize, INTRO_BYTES, invalidRpm, RpmHeader } from './header.js'
import { describePackage, type RpmPackage } from './package.js'

const SignatureTag = { LongSize: 270, Sha256: 273, Size: 1000 } as const
const Tag = { PayloadDigest: 5092, PayloadDigestAlgorithm: 5093 } as const
const SHA256 = 8

export interface Promised {
  /** Bytes of the main header and the payload together; undefined if the package does not say. */
  size: number | undefined
  /** SHA-256 of the payload, in hexadecimal. */
  payload: string | undefined
  headerBytes: number
}

/** The lists of a package leave the lane only as text, because half a million objects take long to copy. */
export interface ReadPackage
  extends Pick<RpmPackage, 'name' | 'epoch' | 'version' | 'release' | 'arch' | 'licence' | 'sourceRpm'> {
  /** The whole `RpmPackage` as JSON. */
  entry: string
}

/** In bytes: the lead and both headers together. */
export const HEADERS_BYTES = 36 * 1024 * 1024

/** The offsets of the signature header and of the main header, which ends with the input. */
interface HeaderPlaces {
  signature: number
  main: number
}

export const readHeaders = reader({
  module: new URL('./headers.reader.js', import.meta.url),
  what: 'The header of the package',
  mostBytes: HEADERS_BYTES,
  read(bytes: Buffer, places: HeaderPlaces): { about: ReadPackage; promised: Promised } {
    const [signature, main] = [headerIn(bytes.subarray(places.signature)), headerIn(bytes.subarray(places.main))]
    const digest = signature.text(SignatureTag.Sha256)
    if (digest !== '' && digest !== createHash('sha256').update(bytes.subarray(places.main)).digest('hex'))
      throw invalidRpm('has a header with another digest than it says')
    const promised = {
      size: signature.number(SignatureTag.LongSize) ?? signature.number(SignatureTag.Size),
      payload: payloadDigest(main),
      headerBytes: bytes.length - places.main,
    }
    const described = describePackage(main, signature, { start: places.main, end: bytes.length })
    const entry = JSON.stringify(described)
    // Many tags can point to the same long text.
    if (entry.length > MAX_BODY_BYTES) throw pastLimit('The package', MAX_BODY_BYTES, 'metadata bytes')
    const { name, epoch, version, release, arch, licence, sourceRpm } = described
    return { about: { name, epoch, version, release, arch, licence, sourceRpm, entry }, promised }
  },
})

function headerIn(bytes: Buffer): RpmHeader {
  const size = headerSize(bytes)
  return new RpmHeader(bytes.subarray(INTRO_BYTES, INTRO_BYTES + size.all), size)
}

export function payloadDigest(header: RpmHeader): string | undefined {
  const isSha256 = (header.number(Tag.PayloadDigestAlgorithm) ?? SHA256) === SHA256
  return isSha256 ? header.text(Tag.PayloadDigest) || undefined : undefined
}
