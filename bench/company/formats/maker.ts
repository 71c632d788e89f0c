/** What the generator knows about a format: the bytes of a version, the steps that publishing them leaves in the log, and their addresses. */
import { createHash } from 'node:crypto'
import type { Step } from '../../../protocol/records/changes.js'
import type { HashName, StoredBlob } from '../../../protocol/records/files.js'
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

export function readmeOf({ name }: PlannedPackage): string {
  return `# ${name}\n\n${DESCRIPTION}.\n\n## Usage\n\nInstall it from the company's registry, and call it from your build.\n`
}

export function sourceUrlOf({ name }: PlannedPackage): string {
  return `https://git.example.com/tools/${name.replace(':', '/')}`
}
