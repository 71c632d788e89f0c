/** Compares a file that has arrived with every checksum that its site publishes. A site that publishes none contradicts nothing. */
import { createHash } from 'node:crypto'
import { TextDecoder } from 'node:util'
import type { ArrivedSiteFile } from '../../../protocol/format/download-site.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PublishedSum } from './preset.js'

const ALGORITHMS: Record<number, PublishedSum['algorithm']> = { 32: 'md5', 40: 'sha1', 64: 'sha256', 128: 'sha512' }
/** As `sha256sum` writes it, where the name may be missing, and as BSD's `sha256` does. */
const GNU_LINE = /^([0-9a-f]{32,128})(?:[ \t]+\*?(?:\.\/)?(\S.*))?$/i
const BSD_LINE = /^\w{3,8} ?\((.+)\) ?= ([0-9a-f]{32,128})$/i
/** A list has a checksum within this many bytes. Some sites answer any name in a folder with a page, or with the file itself. */
const HEAD_BYTES = 64 * 1024
const MOST_LIST_BYTES = 256 * 1024 * 1024

export function sumOf(hex: string | undefined): PublishedSum | undefined {
  const algorithm = ALGORITHMS[hex?.length ?? 0]
  return hex === undefined || algorithm === undefined ? undefined : { algorithm, hex: hex.toLowerCase() }
}

/** Windows PowerShell writes UTF-16, whose byte order mark begins with a byte that UTF-8 lacks. */
function decoderFor(beginning: Uint8Array): TextDecoder {
  return new TextDecoder(beginning[0] === 0xff ? 'utf-16le' : 'utf-8')
}

/** Reads a document that is about this file alone. */
export function sumInOwnDocument(document: Uint8Array, name: string): PublishedSum | undefined {
  return sumInText(decoderFor(document).decode(document), name, true)
}

/** `isOwn`: the document is about this file alone, so its only line counts under any name. */
export function sumInText(text: string, name: string, isOwn: boolean): PublishedSum | undefined {
  const lines = text.split(/[\r\n]/).flatMap((line) => line.trim() || [])
  const found = lines.map(parseLine).find(({ named }) => named === name || (isOwn && lines.length === 1))
  return sumOf(found?.hex)
}

/** Reads a list of many files up to the line of this one. Throws `upstream` for a list that has no end. `title`: the list's own name. */
export async function sumInList(
  list: AsyncIterable<Uint8Array>,
  name: string,
  title: string,
): Promise<PublishedSum | undefined> {
  let decoder: TextDecoder | undefined
  let [bytes, rest, isList] = [0, '', false]
  for await (const chunk of list) {
    decoder ??= decoderFor(chunk)
    const text = rest + decoder.decode(chunk, { stream: true }).replaceAll('\r', '\n')
    if (bytes === 0 && /^\s*</.test(text)) return undefined
    const end = text.lastIndexOf('\n') + 1
    const lines = text.slice(0, end)
    const sum = lines.includes(name) ? sumInText(lines, name, false) : undefined
    if (sum) return sum
    isList ||= lines.split('\n').some((line) => parseLine(line.trim()).hex !== undefined)
    rest = text.slice(end, end + HEAD_BYTES)
    bytes += chunk.length
    if (!isList && bytes > HEAD_BYTES) return undefined
    if (bytes > MOST_LIST_BYTES)
      throw new RegistryError('upstream', `The upstream's ${title} is too long to look up the checksum of ${name}`, {
        code: 'checksums_too_long',
      })
  }
  return sumInText(rest, name, false)
}

function parseLine(line: string): { hex: string | undefined; named: string | undefined } {
  const gnu = GNU_LINE.exec(line)
  const bsd = gnu ? undefined : BSD_LINE.exec(line)
  return { hex: gnu?.[1] ?? bsd?.[2], named: gnu?.[2] ?? bsd?.[1] }
}

/** Throws `upstream` if the bytes have another sum. `where` names the place at which the site has published it. */
export async function requireSum(
  file: ArrivedSiteFile,
  { algorithm, hex }: PublishedSum,
  where: string,
): Promise<void> {
  if (hex === (algorithm === 'sha256' ? file.digest : await hashOf(file, algorithm))) return
  throw new RegistryError('upstream', `What the upstream sent as ${file.path} has not the ${algorithm} in ${where}`, {
    code: 'upstream_mismatch',
  })
}

async function hashOf(file: ArrivedSiteFile, algorithm: string): Promise<string> {
  const hash = createHash(algorithm)
  for await (const chunk of (await file.open()).read()) hash.update(chunk)
  return hash.digest('hex')
}
