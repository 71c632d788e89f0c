/**
 * Finds the members of archives that contain other archives: the ar archive of a Debian package, the tar archive of a gem, and the payload
 * behind the headers of an RPM package. Only headers are read.
 */
import { BLOCK, brokenArchive, isZero, parseHeader } from '../archive/tar-header.js'
import { headerSize, INTRO_BYTES } from '../rpm/header.js'
import { type ByteSpan, beginning, partOf } from './span.js'

export interface ArchiveMember {
  name: string
  content: ByteSpan
}

const AR_MAGIC = '!<arch>\n'
const AR_HEADER = 60
const RPM_MAGIC = 0xedabeedb
const RPM_LEAD = 96
/** Packages have three or four members. Further ones are not listed. */
const MAX_MEMBERS = 16

/** `sample`: the first bytes of the span. undefined: the span is not an archive of archives. */
export async function membersOf(
  span: ByteSpan,
  sample: Buffer,
  name: string,
  signal: AbortSignal,
): Promise<ArchiveMember[] | undefined> {
  if (sample.toString('latin1', 0, AR_MAGIC.length) === AR_MAGIC) return arMembers(span, signal)
  if (sample.length >= 4 && sample.readUInt32BE(0) === RPM_MAGIC) return [await rpmPayload(span, signal)]
  return name.endsWith('.gem') ? tarMembers(span, signal) : undefined
}

async function arMembers(span: ByteSpan, signal: AbortSignal): Promise<ArchiveMember[]> {
  return headersOf(span, AR_MAGIC.length, AR_HEADER, signal, (header) => {
    const text = header.toString('latin1')
    const size = /^(\d{1,10}) *`\n$/.exec(text.slice(48))?.[1]
    if (size === undefined) throw brokenArchive('has a member whose header is broken')
    return { name: text.slice(0, 16).trimEnd().replace(/\/$/, ''), size: Number(size), alignment: 2 }
  })
}

async function tarMembers(span: ByteSpan, signal: AbortSignal): Promise<ArchiveMember[]> {
  return headersOf(span, 0, BLOCK, signal, (header) =>
    isZero(header) ? undefined : { ...parseHeader(header), alignment: BLOCK },
  )
}

interface MemberHeader {
  name: string
  size: number
  alignment: number
}

/** `parse`: undefined at the end of the archive. */
async function headersOf(
  span: ByteSpan,
  first: number,
  headerBytes: number,
  signal: AbortSignal,
  parse: (header: Buffer) => MemberHeader | undefined,
): Promise<ArchiveMember[]> {
  const members: ArchiveMember[] = []
  for (let at = first; members.length < MAX_MEMBERS;) {
    const header = await beginning(partOf(span, at, headerBytes), headerBytes, signal)
    const member = header.length < headerBytes ? undefined : parse(header)
    if (!member) break
    const { name, size, alignment } = member
    members.push({ name, content: partOf(span, at + headerBytes, size) })
    at += headerBytes + Math.ceil(size / alignment) * alignment
  }
  return members
}

async function rpmPayload(span: ByteSpan, signal: AbortSignal): Promise<ArchiveMember> {
  let at = RPM_LEAD
  for (const alignment of [8, 1]) {
    const intro = await beginning(partOf(span, at, INTRO_BYTES), INTRO_BYTES, signal)
    if (intro.length < INTRO_BYTES) throw brokenArchive('ends within its header')
    at += INTRO_BYTES + Math.ceil(headerSize(intro).all / alignment) * alignment
  }
  return { name: '', content: partOf(span, at, Number.MAX_SAFE_INTEGER) }
}
