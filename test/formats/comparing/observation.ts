/** What a user can see of a client's work: exit codes, warnings and files. The registry's address is masked in all of them. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { lstat, readdir, readFile, readlink } from 'node:fs/promises'
import { join } from 'node:path'

export interface Observation {
  runs: ObservedRun[]
  /** The files by their paths. */
  files: Map<string, ObservedFile>
}

export interface ObservedRun {
  command: string
  code: number | null
  /** The warnings and errors in alphabetical order, since clients work in parallel. A listing's lines follow in their own order. */
  lines: string[]
  /** The whole output, which only explains a failure. */
  output: string
}

export interface ObservedFile {
  kind: 'file' | 'program' | 'link' | 'folder'
  digest: string
  /** Only small files of text have it, so that a difference can be shown. */
  text?: string
}

export type MaskAddresses = (text: string) => string

const WARNING = /warn|error|fail|fatal|deprecat|yank|retract|abandon|notice|caution|unable|cannot|could not|^\s*[EW]:/i
const LARGEST_TEXT = 16 * 1024 * 1024
/** Larger texts are compared by their digests alone, unless they contain an address. */
const LARGEST_SHOWN = 64 * 1024

export function warningsIn(output: string): string[] {
  const lines = output.split(/[\r\n]+/).filter((line) => WARNING.test(line))
  return [...new Set(lines.map((line) => line.trim()))].sort()
}

export async function filesBelow(
  project: string,
  paths: readonly string[],
  mask: MaskAddresses,
): Promise<Map<string, ObservedFile>> {
  const files = new Map<string, ObservedFile>()
  const visit = async (path: string): Promise<void> => {
    const file = await observe(join(project, path), mask)
    if (file) files.set(mask(path), file)
    if (file?.kind === 'folder') for (const name of await readdir(join(project, path))) await visit(`${path}/${name}`)
  }
  for (const path of paths) await visit(path)
  return files
}

async function observe(path: string, mask: MaskAddresses): Promise<ObservedFile | undefined> {
  const stats = await lstat(path).catch(() => undefined)
  if (!stats) return undefined
  if (stats.isDirectory()) return { kind: 'folder', digest: '' }
  if (stats.isSymbolicLink()) return { kind: 'link', digest: mask(await readlink(path)) }
  const kind = stats.mode & 0o100 ? 'program' : 'file'
  const hash = createHash('sha256')
  if (stats.size > LARGEST_TEXT) {
    for await (const chunk of createReadStream(path)) hash.update(chunk)
    return { kind, digest: hash.digest('hex') }
  }
  const bytes = await readFile(path)
  // Latin-1 keeps every byte.
  const raw = bytes.toString('latin1')
  const masked = mask(raw)
  const isShown = !bytes.includes(0) && (masked !== raw || bytes.length <= LARGEST_SHOWN || /lock|sum$/i.test(path))
  const digest = hash.update(masked, 'latin1').digest('hex')
  return { kind, digest, ...(isShown && { text: Buffer.from(masked, 'latin1').toString() }) }
}
