/** Reads the manifest of an export line by line, and checks its signature. */
import { createHash } from 'node:crypto'
import { parseVerifierKey, verifierKey } from '../../contract/log/checkpoint.js'
import { LogKeys } from '../../contract/log/keys.js'
import { isSigned } from '../../contract/trust/signed.js'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import { splitAt } from '../../runtime/split.js'
import { type ExportHead, type ExportLine, type ExportSignature, lineShape, SIGNATURE_CONTEXT } from './manifest.js'

const MAX_LINE_BYTES = 64 * 1024 * 1024

export interface ReadLine {
  line: ExportLine
  /** With the line break. */
  bytes: Buffer
}

export interface ExportSummary {
  head: ExportHead
  signature: ExportSignature
  versions: number
  files: number
  bytes: number
}

/** Throws `corrupt` for a malformed line, and at the end if the manifest is incomplete or has another digest than its last line says. */
export async function* readManifest(text: AsyncIterable<Uint8Array>): AsyncGenerator<ReadLine, void, undefined> {
  const hash = createHash('sha256')
  let number = 0
  let isSealed = false
  for await (const bytes of splitAt(text, '\n', MAX_LINE_BYTES)) {
    const { data: line } = lineShape.safeParse(jsonIn(bytes.toString('utf8')))
    number++
    if (!line || isSealed || (line.kind === 'export') !== (number === 1))
      throw damaged(`is damaged in line ${number}, or comes from a newer Cairn`)
    if (line.kind === 'signature') {
      if (line.text !== JSON.stringify({ sha256: hash.digest('hex'), withheld: line.withheld }))
        throw damaged('was changed after it was signed')
      // Nothing signs this line itself, so it may have only one spelling.
      if (bytes.toString('utf8') !== `${JSON.stringify(line)}\n`) throw damaged('was changed after it was signed')
      isSealed = true
    } else hash.update(bytes)
    yield { line, bytes }
  }
  if (!isSealed) throw damaged('is incomplete')
}

/** Reads the whole manifest. Throws `corrupt`. */
export async function summarize(lines: AsyncIterable<ReadLine>): Promise<ExportSummary> {
  const counts = { versions: 0, files: 0, bytes: 0 }
  let head: ExportHead | undefined
  let signature: ExportSignature | undefined
  for await (const { line } of lines) {
    if (line.kind === 'export') head = line
    if (line.kind === 'signature') signature = line
    if (line.kind !== 'version') continue
    counts.versions++
    counts.files += line.files.length
    for (const { size } of line.files) counts.bytes += size
  }
  if (!head || !signature) throw damaged('is incomplete')
  return { head, signature, ...counts }
}

/** Throws `corrupt` unless the trusted key signed the export, or the newest key that has replaced it. */
export function requireSignedBy(trusted: string, { head, signature }: ExportSummary): void {
  const { fleet, publicKey } = parseVerifierKey(trusted)
  if (fleet !== head.fleet) throw damaged('comes from another registry than the trusted key')
  const { newest } = new LogKeys(fleet, publicKey, signature.successions)
  if (signature.key !== verifierKey(fleet, newest) || !isSigned(SIGNATURE_CONTEXT, signature, newest))
    throw damaged('is not signed by the trusted key')
}

function damaged(how: string): RegistryError {
  return new RegistryError('corrupt', `The export's manifest ${how}`, { code: 'export_invalid' })
}
