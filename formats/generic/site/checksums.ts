/** Compares a file that has arrived with every checksum that its site publishes. A site that publishes none contradicts nothing. */
import { createHash } from 'node:crypto'
import type { ArrivedSiteFile } from '../../../protocol/format/download-site.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PublishedSum } from './preset.js'

const ALGORITHMS: Record<number, PublishedSum['algorithm']> = { 32: 'md5', 40: 'sha1', 64: 'sha256', 128: 'sha512' }
/** As `sha256sum` writes it, where the name may be missing, and as BSD's `sha256` does. */
const GNU_LINE = /^([0-9a-f]{32,128})(?:[ \t]+\*?(?:\.\/)?(\S.*))?$/i
const BSD_LINE = /^\w{3,8} ?\((.+)\) ?= ([0-9a-f]{32,128})$/i

export function sumOf(hex: string | undefined): PublishedSum | undefined {
  const algorithm = ALGORITHMS[hex?.length ?? 0]
  return hex === undefined || algorithm === undefined ? undefined : { algorithm, hex: hex.toLowerCase() }
}

/** `isOwn`: the document is about this file alone, so its only line counts under any name. */
export function sumInText(text: string, name: string, isOwn: boolean): PublishedSum | undefined {
  const lines = text.split('\n').flatMap((line) => line.trim() || [])
  for (const line of lines) {
    const [gnu, bsd] = [GNU_LINE.exec(line), BSD_LINE.exec(line)]
    const [hex, named] = gnu ? [gnu[1], gnu[2]] : [bsd?.[2], bsd?.[1]]
    if (named === name || (isOwn && lines.length === 1)) return sumOf(hex)
  }
  return undefined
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
