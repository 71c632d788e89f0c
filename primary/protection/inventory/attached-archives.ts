/**
 * Notices an archive behind a program or a script, as in a self-extracting installer. Such an archive is a gap, because the file has
 * passed by the time it is noticed.
 */
import { ChunkSearch } from '../../../formats/text/chunk-search.js'
import type { InstalledItems, InstalledProgram, ProgramScanner, ReportGap } from '../../../protocol/format/installed.js'

const PAYLOADS = [
  // An archive or a program begins on a new line behind the text of an installer.
  ...['\n\x1f\x8b\x08', '\n\xfd7zXZ\0', '\n\x28\xb5\x2f\xfd', '\nBZh91AY&SY', '\nPK\x03\x04', '\n\x7fELF'],
  // These are gzip, xz and zip in base64.
  ...['\nH4sI', '\n/Td6WFoA', '\nUEsDB'],
  // These are in the headers of tar archives and of Apptainer's images.
  ...['\0ustar', '\0SIF_MAGIC\0'],
].map((bytes) => Buffer.from(bytes, 'latin1'))
/** The end of a zip archive may be followed by a comment, or by the signature of the program. */
const TAIL_BYTES = 64 * 1024
const END_RECORD_BYTES = 22

export const attachedArchives: InstalledProgram = {
  scan: (beginning, size) => new AttachmentScanner(isScript(beginning), size),
}

export function isScript(beginning: Buffer): boolean {
  return beginning.toString('latin1', 0, 2) === '#!'
}

/** Whether a part of a script has the beginning of an archive. */
export function hasPayload(bytes: Buffer): boolean {
  return PAYLOADS.some((payload) => bytes.includes(payload))
}

class AttachmentScanner implements ProgramScanner {
  /** Only scripts are searched, since programs that read archives have the same bytes among their data. */
  readonly #payload: ChunkSearch<true> | undefined
  readonly #tail: Buffer[] = []
  #left: number
  #endsWithZip = false

  constructor(isScripted: boolean, size: number) {
    this.#payload = isScripted ? new ChunkSearch((bytes) => hasPayload(bytes) || undefined) : undefined
    this.#left = size
  }

  write(chunk: Buffer): void {
    this.#payload?.write(chunk)
    this.#left -= chunk.length
    if (this.#left < TAIL_BYTES) this.#tail.push(Buffer.from(chunk.subarray(this.#left - TAIL_BYTES)))
    if (this.#left === 0) this.#endsWithZip = hasZipDirectory(Buffer.concat(this.#tail.splice(0)))
  }

  end(report: ReportGap): InstalledItems {
    if (this.#endsWithZip || this.#payload?.found) report('has an archive attached, which is not read')
    return []
  }
}

/** The record at the end of a zip archive comes right behind the directory, and counts the same entries twice. */
function hasZipDirectory(tail: Buffer): boolean {
  const at = tail.lastIndexOf('PK\x05\x06\0\0\0\0', undefined, 'latin1')
  if (at < 0 || at + END_RECORD_BYTES > tail.length) return false
  const entries = tail.readUInt16LE(at + 8)
  const directory = tail.subarray(Math.max(0, at - tail.readUInt32LE(at + 12) - 128), at)
  // On Windows, pip makes each command from a launcher and an archive with this one file.
  const isLauncher = entries === 1 && directory.includes('__main__.py')
  return entries > 0 && entries === tail.readUInt16LE(at + 10) && directory.includes('PK\x01\x02') && !isLauncher
}
