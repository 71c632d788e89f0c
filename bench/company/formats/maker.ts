/** What the generator knows about a format: the bytes of a version, the steps that publishing them leaves in the log, and their addresses. */
import { createHash } from 'node:crypto'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { HashName, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { PlannedPackage, PlannedVersion } from '../plan.js'

export type StoreBytes = (bytes: Buffer, hashes: readonly HashName[]) => Promise<StoredBlob>

export interface VersionMaker {
  /** Stores the files of a version, and returns the steps in the order in which a real client causes them. */
  publish(planned: PlannedVersion, store: StoreBytes): Promise<Step[]>
  /** The path of the document in which clients find the versions of a package. */
  documentPath(planned: PlannedPackage): string
  /** The path of a version's tarball, jar, wheel or manifest. */
  filePath(planned: PlannedPackage, version: string): string
}

export const DESCRIPTION =
  'Reads, checks and rewrites configuration files, with types for editors and a command for scripts'

/** Hexadecimal text that differs for each version. It compresses to half of its length. */
export function filler({ package: { name }, version }: PlannedVersion, characters: number): string {
  return createHash('shake128', { outputLength: characters / 2 })
    .update(`${name} ${version}`)
    .digest('hex')
}

/** A long README compresses to about a fifth, as the documents of real packages do. */
export function readmeOf({ name, readmeCharacters = 0 }: PlannedPackage): string {
  let text = `# ${name}\n\n${DESCRIPTION}.\n\n## Usage\n\nInstall it from the company's registry, and call it from your build.\n`
  const options = createHash('shake128', { outputLength: Math.ceil(readmeCharacters / 4) })
    .update(name)
    .digest('hex')
  for (let at = 0; text.length < readmeCharacters; at += 40)
    text += `- \`${options.slice(at, at + 40)}\`: ${DESCRIPTION.slice(0, 72)}\n`
  return text
}

export function sourceUrlOf({ name }: PlannedPackage): string {
  return `https://git.example.com/tools/${name.replace(':', '/')}`
}
